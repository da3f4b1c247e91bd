/**
 * Finds out why Kubernetes does not create a member's pod: a quota, a LimitRange, a policy or a webhook. Only
 * the StatefulSet controller sees that error, and it reports it only in events.
 */
import type { Context } from "../run/context";
import { readEvents, type ToldEvent } from "../../kube/events";
import type { StatefulSet } from "../../kube/objects";
import { refusalOfPod, type Refusal } from "../../kube/errors";

/** The StatefulSet controller may not have processed a younger StatefulSet yet. */
const LOOKED_AT_MS = 2_000;

/** `sets` are the StatefulSets whose pods are missing. The result is keyed by their names. */
export async function readRefusals(
  { kube, namespace, now }: Pick<Context, "kube" | "namespace" | "now">,
  sets: readonly StatefulSet[],
): Promise<ReadonlyMap<string, Refusal>> {
  const old = sets.filter(({ metadata }) => {
    return now.getTime() - Date.parse(metadata.creationTimestamp ?? "") >= LOOKED_AT_MS;
  });
  if (old.length === 0) return new Map();
  const fields = { "involvedObject.kind": "StatefulSet" };
  const told = await readEvents(kube, namespace, fields);
  return new Map(
    old.flatMap(({ metadata: { name, uid } }) => {
      const refusal = refusalIn(told.filter(({ involvedObject }) => involvedObject?.uid === uid));
      return refusal ? [[name, refusal] as const] : [];
    }),
  );
}

/** Returns the error of the latest attempt, or undefined if that attempt created the pod. */
export function refusalIn(told: readonly ToldEvent[]): Refusal | undefined {
  const lastly = (is: (one: ToldEvent) => boolean) => Math.max(0, ...told.filter(is).map(timeOf));
  // Kubernetes uses the same reason when it creates the pod's volume claim.
  const madeAt = lastly(
    ({ reason, message }) => reason === "SuccessfulCreate" && /^create Pod/.test(message ?? ""),
  );
  const [last] = told
    .filter((one) => one.reason === "FailedCreate" && timeOf(one) > madeAt)
    .sort((a, b) => timeOf(b) - timeOf(a));
  return last?.message === undefined
    ? undefined
    : refusalOfPod(last.message.replace(/^.*? failed error: /s, ""));
}

const timeOf = ({ lastTimestamp, metadata }: ToldEvent): number =>
  Date.parse(lastTimestamp ?? metadata.creationTimestamp ?? "") || 0;
