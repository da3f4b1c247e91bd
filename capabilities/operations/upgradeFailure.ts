/** Detects an instance that fails to start on the new version. Pure. */
import { describeInstanceState, type ObservedInstance } from "../core/cluster/instance";

/** Allows for a brief registry outage or a retried start. */
const STARTUP_GRACE_MS = 60_000;

/**
 * Names the instance and quotes the error from Kubernetes or MySQL. Returns undefined if it is ready or still
 * starting.
 */
export function describeUpgradeStartFailure(instance: ObservedInstance, now: Date): string | undefined {
  const { name, pod, member } = instance;
  const ageMs = now.getTime() - Date.parse(pod?.createdAt ?? "");
  if (!pod || pod.terminating || !(ageMs >= STARTUP_GRACE_MS)) return undefined;
  const startError = member?.ready === false && member.mysqld !== "running" ? member.cause : undefined;
  if (startError !== undefined) return `${name} failed to start: ${startError.replace(/\.$/, "")}`;
  const isStuck = pod.problem !== undefined && pod.problem.reason !== "Unschedulable" && member === undefined;
  return isStuck
    ? `${name} failed to start: ${describeInstanceState(instance).replace(/\.$/, "")}`
    : undefined;
}
