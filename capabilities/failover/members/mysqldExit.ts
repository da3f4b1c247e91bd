/** Reports unexpected exits of mysqld, from what its agent and Kubernetes know about them. */
import type { ClusterEvent } from "../../../api/kinds/events";
import { isHiddenValue } from "../../../api/mysql/hiddenValue";
import { MEMORY_LIMIT_INPUTS, recommendMemoryOptions } from "../../../api/plan/connectionMemoryLimit";
import { OUT_OF_MEMORY_EXIT } from "../../../api/wire/startFailure";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { ClusterStatusChange } from "../../core/reconciler/reconciler";
import {
  joinInstanceNames,
  stalledCondition,
  type ClusterStatus,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

type LastExit = NonNullable<ClusterStatus["members"]>[number]["lastEnd"];

/** Kubernetes limits an event's message to 1,024 characters. */
const MAX_EVENT_MESSAGE_LENGTH = 1_000;
/** A supervisor records an exit that it did not witness within this time of its container's start. */
const SUPERVISOR_START_MS = 10_000;
const MEMORY_REMEDY = "Raise spec.resources.limits.memory, or reduce the buffer sizes in spec.config.";

/** The exit stays in the status while the agent is away, so that it does not look new when the agent returns. */
export function getLastMysqldExit(instance: ObservedInstance, { cluster }: ClusterStatusContext): LastExit {
  const known = cluster.status?.members?.find(({ name }) => name === instance.name)?.lastEnd;
  const found = omitIrrelevantSuspect(findLastExit(instance));
  if (known?.at === undefined || found?.at === undefined) return found ?? known;
  if (found.at === known.at) return known.reason === undefined ? found : known;
  return Date.parse(found.at) < Date.parse(known.at) ? known : found;
}

/** A client's memory usage explains only an OOM kill. */
const omitIrrelevantSuspect = (exit: LastExit): LastExit =>
  exit?.suspect && exit.reason !== "OutOfMemory" ? { ...exit, suspect: undefined } : exit;

/** If the kernel kills the whole container, as it does with cgroup v2, only Kubernetes knows the cause. */
function findLastExit({ pod, member }: ObservedInstance): LastExit {
  const reported = member?.lastEnd;
  if (pod?.oomKill === undefined) return reported;
  const { at, restartedAt } = pod.oomKill;
  // The supervisor has been asked by the time that its member is ready.
  if (reported === undefined || Date.parse(reported.at) < Date.parse(at))
    return member?.ready === true ? { at, errors: [], ...OUT_OF_MEMORY_EXIT } : reported;
  const isLaterExit =
    restartedAt !== undefined && Date.parse(reported.at) > Date.parse(restartedAt) + SUPERVISOR_START_MS;
  return isLaterExit ? reported : { ...reported, ...OUT_OF_MEMORY_EXIT };
}

/** Reports Stalled while a lack of memory keeps an instance from starting. */
export function buildOutOfMemoryConditions({ members }: ClusterStatusContext): readonly ConditionFinding[] {
  const starved = members.all.filter(({ pod, member }) =>
    member
      ? !member.ready && member.causeReason === "OutOfMemory"
      : pod?.oomKill !== undefined && pod.oomKill.restartedAt === undefined,
  );
  if (starved.length === 0) return [];
  const message = `mysqld on ${joinInstanceNames(starved)} ${OUT_OF_MEMORY_EXIT.how}. ${MEMORY_REMEDY}`;
  return [stalledCondition("OutOfMemory", message)];
}

/** The event includes mysqld's last errors, because the log may disappear with the container. */
export function buildMysqldExitEvents({ before, after, observed }: ClusterStatusChange): ClusterEvent[] {
  return (after.members ?? []).flatMap(({ name, lastEnd }) => {
    const former = before?.members?.find((one) => one.name === name);
    // Without a previous status for the member, the exit may be an old one.
    if (former === undefined || lastEnd === undefined || former.lastEnd?.at === lastEnd.at) return [];
    const instance = observed.instances?.find((one) => one.name === name);
    if (predatesInstance(lastEnd, instance)) return [];
    const { how = "", errors = [], reason } = lastEnd;
    const logged =
      errors.length === 0 ? "It logged no errors just before." : `Last errors: ${errors.join(" | ")}`;
    const detail = reason === "OutOfMemory" ? explainOomKill(lastEnd, instance) : logged;
    const message = `mysqld on ${name} ${how}. ${detail}`;
    return [{ reason: "MysqldEnded", message: message.slice(0, MAX_EVENT_MESSAGE_LENGTH) }];
  });
}

/** A volume that was kept after a scale-in remembers an exit that has already been reported. */
const predatesInstance = (
  { at = "" }: NonNullable<LastExit>,
  instance: ObservedInstance | undefined,
): boolean => Date.parse(at) < Date.parse(instance?.storedStatefulSet?.metadata.creationTimestamp ?? "");

function explainOomKill({ suspect }: NonNullable<LastExit>, instance: ObservedInstance | undefined): string {
  if (suspect === undefined) return MEMORY_REMEDY;
  const { account, digest, statement } = suspect;
  const cause =
    digest === undefined
      ? `a session of the account ${account}`
      : `a statement of the account ${account} with the digest ${digest} (${statement?.trim()})`;
  return `The likely cause is ${cause}. ${adviseConnectionMemoryLimit(instance) ?? MEMORY_REMEDY}`;
}

function adviseConnectionMemoryLimit(instance: ObservedInstance | undefined): string | undefined {
  const memoryBytes = instance?.pod?.memoryBytes;
  const options = instance?.target?.options;
  if (memoryBytes === undefined || options === undefined) return undefined;
  if (MEMORY_LIMIT_INPUTS.some((name) => isHiddenValue(options[name] ?? ""))) return undefined;
  const changes = Object.entries(recommendMemoryOptions(memoryBytes, options)).map(
    ([name, value]) => `${name}: ${value}`,
  );
  return changes.length === 0
    ? `connection_memory_limit did not stop it: the limit applies only to new connections, and MySQL does not count all memory. ${MEMORY_REMEDY}`
    : `To make MySQL disconnect such a session instead, add {${changes.join(", ")}} to spec.config. If it needs the memory, raise spec.resources.limits.memory.`;
}
