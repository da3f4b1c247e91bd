/** The inputs and results that the preflight checks share, and the resource arithmetic of pods. Pure. */
import type { V1Container, V1PodSpec } from "@kubernetes/client-node";
import { canonicaliseQuantity, parseQuantityNanos } from "../../../../api/kinds/quantity";
import type { Pod } from "../../../../lib/kube/objects";

export type PodWithSpec = Pod & { readonly spec: V1PodSpec };

export interface Replacement {
  /** The running pod. */
  readonly current: PodWithSpec;
  /** The pod that Kubernetes would create in its place. */
  readonly next: PodWithSpec;
}

/** Why a replacement pod would not run. */
export interface PreflightBlocker {
  /** The path below `spec`, or below the pool, witness or override that sets it. */
  readonly field: string;
  readonly cause: string;
  /** An imperative clause that offers an alternative to reverting the change. */
  readonly remedy: string;
}

/** The running pod must be kept for now. */
export interface PreflightHold {
  readonly waitsFor: string;
  /** The message for the Stalled condition. Absent while the check is still running. */
  readonly problem?: string;
  /** The field and the remedy of the obstacle. */
  readonly field?: string;
  readonly remedy?: string;
}

export const listContainers = ({ containers, initContainers = [] }: V1PodSpec): V1Container[] => [
  ...containers,
  ...initContainers,
];

export const toNanos = (quantity: string | undefined): bigint => parseQuantityNanos(quantity ?? 0) ?? 0n;

export const formatNanos = (nanos: bigint): string => (nanos > 0n ? canonicaliseQuantity(`${nanos}n`) : "0");

/** Returns what the scheduler and quotas count for a pod, in billionths of the resource's unit. */
export function sumResource(spec: V1PodSpec, part: "requests" | "limits", resource: string): bigint {
  const amountOf = ({ resources }: V1Container): bigint =>
    toNanos(resources?.[part]?.[resource] ?? resources?.limits?.[resource]);
  let running = 0n;
  let startupPeak = 0n;
  for (const container of spec.initContainers ?? []) {
    const total = running + amountOf(container);
    if (total > startupPeak) startupPeak = total;
    if (container.restartPolicy === "Always") running = total;
  }
  for (const container of spec.containers) running += amountOf(container);
  return (running > startupPeak ? running : startupPeak) + toNanos(spec.overhead?.[resource]);
}

/** Returns the spec with the resources that the node has granted, which differ while a resize is pending. */
export function getAllocatedSpec({ spec, status }: PodWithSpec): V1PodSpec {
  const containers = spec.containers.map((container) => {
    const actual = status?.containerStatuses?.find(({ name }) => name === container.name)?.resources;
    const requests = { ...container.resources?.requests, ...actual?.requests };
    const limits = { ...container.resources?.limits, ...actual?.limits };
    return { ...container, resources: { requests, limits } };
  });
  return { ...spec, containers };
}

export const findPendingResize = ({ status }: Pod) =>
  status?.conditions?.find(
    (condition) => condition.type === "PodResizePending" && condition.status === "True",
  );
