/**
 * Decides whether a running pod's CPU and memory can be resized in place. The actual resources come from the
 * pod's status, not its spec.
 *
 * A pod keeps the revision annotation that it was created with. A resized pod counts as up to date if nothing
 * else has changed, so its StatefulSet records the pod's original resources.
 */
import type { V1ResourceRequirements } from "@kubernetes/client-node";
import { ANNOTATION } from "../../api/kinds/labels";
import { isInPlace, isSameSize, memoryIn, type Resources } from "../../api/plan/resize";
import type { Pod, StatefulSet } from "../../kube/objects";

/** Stored as JSON in an annotation of the StatefulSet. */
export interface ResizeNote {
  /** The pod's UID. */
  readonly pod: string;
  /** The resources that the container was created with. */
  readonly made: Resources;
  /** The target revision. */
  readonly revision: string;
  /** When the resize or its current step started (RFC 3339). */
  readonly since: string;
  /** Why the resize failed. The pod is restarted instead. */
  readonly failed?: string;
  /** The resize is complete. Later changes by others, such as a VerticalPodAutoscaler, are left alone. */
  readonly done?: true;
}

/** A resize from `has` to `to` that is due or in progress. */
export interface Sizing {
  readonly has: Resources;
  readonly to: V1ResourceRequirements;
  /** The pod's spec already requests the new size. */
  readonly isAsked: boolean;
  /** The pod's resize condition. */
  readonly said: { readonly reason: string; readonly message: string } | undefined;
  readonly note: ResizeNote | undefined;
  readonly made: Resources;
}

export interface PodSizing {
  /** Overrides the pod's revision annotation. */
  readonly revision?: string;
  readonly sizing?: Sizing;
  /** Why the pod must be restarted instead. */
  readonly resizeFailed?: string;
}

interface SizingInput {
  readonly pod: Pod | undefined;
  readonly existing: StatefulSet | undefined;
  /** The desired revision. */
  readonly revision: string;
  readonly wanted: V1ResourceRequirements;
  /** Computes the revision that the spec would have with these resources. */
  revisionWith(resources: Resources): string;
}

const CONTAINER = "mysql";

/** Returns undefined if the pod is not running or Kubernetes does not report its resources. */
export function sizeOf({ status }: Pick<Pod, "status">): Resources | undefined {
  return status?.containerStatuses?.find(({ name }) => name === CONTAINER)?.resources;
}

export const askedSize = ({ spec }: Pick<Pod, "spec">): Resources | undefined =>
  spec?.containers?.find(({ name }) => name === CONTAINER)?.resources;

/** Ignores a record that belongs to an earlier pod. */
export function noteOf(existing: StatefulSet | undefined, uid: string | undefined): ResizeNote | undefined {
  try {
    const note = JSON.parse(existing?.metadata.annotations?.[ANNOTATION.resize] ?? "{}") as ResizeNote;
    return uid !== undefined && note.pod === uid ? note : undefined;
  } catch {
    return undefined;
  }
}

export function sizingOf(input: SizingInput): PodSizing {
  const { pod, existing, revision } = input;
  const own = pod && revisionOn(pod);
  if (!pod || own === undefined) return {};
  const note = noteOf(existing, pod.metadata.uid);
  return own === revision && !note ? {} : sizingBy(input, { pod, own, note });
}

interface Found {
  readonly pod: Pod;
  /** The revision that the pod was created with. */
  readonly own: string;
  readonly note: ResizeNote | undefined;
}

function sizingBy(input: SizingInput, { pod, own, note }: Found): PodSizing {
  const { revision } = input;
  const asked = askedSize(pod);
  const made = note?.made ?? asked;
  const to = made && wantedSize(input, made, own);
  if (!asked || !to) return {};
  if (note?.done === true && note.revision === revision) return { revision };
  const has = withDisk(sizeOf(pod), asked);
  // A resized pod must not be restarted just because its kubelet briefly reports no resources.
  if (!has) return note ? { revision } : {};
  const sizing = { has, to, made, isAsked: isSameSize(asked, to), said: saidOf(pod), note };
  if (isDone(sizing)) return { revision, ...(note && { sizing }) };
  return { revision: outdated(own, revision), ...waysOf(sizing, revision) };
}

const DISK = "ephemeral-storage";

/** Ephemeral storage cannot be resized and may be missing from the status, so it is taken from the spec. */
function withDisk(has: Resources | undefined, { requests, limits }: Resources): Resources | undefined {
  if (!has) return undefined;
  return {
    requests: { ...has.requests, [DISK]: requests?.[DISK] },
    limits: { ...has.limits, [DISK]: limits?.[DISK] },
  };
}

export const isDone = ({ has, to, isAsked }: Sizing): boolean => isAsked && isSameSize(has, to);

const revisionOn = ({ metadata }: Pod): string | undefined => metadata.annotations?.[ANNOTATION.revision];

/** Resizes in place, unless Kubernetes does not support the change or an attempt has failed. */
function waysOf(sizing: Sizing, revision: string): Pick<PodSizing, "sizing" | "resizeFailed"> {
  const { has, to, note } = sizing;
  if (note?.revision === revision && note.failed !== undefined) return { resizeFailed: note.failed };
  return isInPlace(has, to) ? { sizing } : {};
}

/**
 * A resized pod that must return to its original size already has the desired revision, so a suffix is added.
 */
const outdated = (own: string, revision: string): string => (own === revision ? `${own} resized` : own);

/**
 * Lists the specs that could have produced these resources, given that a LimitRange may have added limits.
 */
const specsOf = ({ requests, limits }: Resources): readonly Resources[] => [
  { requests, ...(limits && { limits }) },
  { requests },
  { requests, limits: {} },
];

/**
 * Returns the desired resources, including limits added by a LimitRange, or undefined if anything other than
 * resources has changed.
 */
function wantedSize(
  { wanted, revisionWith }: SizingInput,
  made: Resources,
  own: string,
): V1ResourceRequirements | undefined {
  const before = specsOf(made).find((resources) => revisionWith(resources) === own);
  if (!before) return undefined;
  const given = Object.keys(before.limits ?? {}).length === 0 ? made.limits : undefined;
  const limits = { ...given, ...wanted.limits } as Record<string, string>;
  return { ...wanted, ...(Object.keys(limits).length > 0 && { limits }) };
}

/** Since Kubernetes 1.33, these pod conditions indicate an incomplete resize. */
const CONDITIONS = ["PodResizePending", "PodResizeInProgress"];

function saidOf({ status }: Pod): Sizing["said"] {
  const found = status?.conditions?.find(
    (condition) => CONDITIONS.includes(condition.type) && condition.status === "True",
  );
  return found && { reason: found.reason ?? "", message: found.message ?? "" };
}

/** Returns the memory that mysqld can rely on. For a container that is shrinking, this is the future size. */
export function memoryFor(sizing: Sizing | undefined, presentBytes: number): number {
  const then = sizing && memoryIn(sizing.to);
  return then === undefined ? presentBytes : Math.min(then, presentBytes);
}
