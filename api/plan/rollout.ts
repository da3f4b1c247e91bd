/**
 * Rolling restarts (architecture.md, Rolling changes): decides whether a pod is outdated, in which order pods
 * restart, and when the switchover happens. Admission and the controller share these functions (plan.ts).
 */
import { canonicalText } from "./diff";
import { restartNeeded, type Options } from "./effectiveOptions";
import { mountedParts } from "./extraVolumes";
import { isInPlace, type Resources } from "./resize";
import type { DefaultedMySQLClusterSpec } from "../kinds/mysqlcluster";
import { seriesOf } from "../mysql/versions";

/** Fields of the spec that are part of the pod template. */
export const RESTART_FIELDS = [
  "version",
  "image",
  "imagePullPolicy",
  "imagePullSecrets",
  "resources",
  "pod",
] as const satisfies readonly (keyof DefaultedMySQLClusterSpec)[];

export type PodParts = Pick<DefaultedMySQLClusterSpec, (typeof RESTART_FIELDS)[number]> &
  Partial<Pick<DefaultedMySQLClusterSpec, "storage" | "failover">>;

/** Reduces the version to its series, because the image determines the patch release (images.ts). */
export function podParts(spec: PodParts): Readonly<Record<string, unknown>> {
  const own = Object.fromEntries(RESTART_FIELDS.map((field) => [field, spec[field]]));
  return { ...own, version: seriesOf(spec.version), ...mountedParts(spec.storage), ...flushedParts(spec) };
}

/** Omits the default durability, so that pods created before the field existed still match. */
const flushedParts = ({ failover }: PodParts): { readonly failover?: object } =>
  failover?.durability === "disk" ? { failover: { durability: "disk" } } : {};

/** Serialises the user-controlled parts of a pod. `image` is the resolved MySQL image. */
export function templateText(parts: PodParts, image: string): string {
  return canonicalText({ ...podParts(parts), image }) ?? "";
}

/** The configuration that a pod was created with, or should have. */
export interface Made {
  /**
   * The result of `serializePodTemplateFields`, or its hash. Absent on pods from releases that did not record
   * it, which count as up to date.
   */
  readonly template?: string;
  /** The options that mysqld first started with. Absent on a witness. */
  readonly options?: Options;
  /** Absent unless Kubernetes is known to support in-place resizing. */
  readonly size?: Size;
}

/** A pod's CPU and memory, separated from the rest of its configuration. */
export interface Size {
  readonly resources: Resources;
  /** The result of `serializeTemplateWithoutResources`, or its hash. */
  readonly rest: string;
  /** Minor version of Kubernetes, if known. */
  readonly minor?: number;
}

export const restText = (parts: PodParts, image: string): string =>
  templateText({ ...parts, resources: { requests: {} } } as PodParts, image);

/** Returns true if only CPU and memory differ, and Kubernetes can change them in place. */
export function isResized(was: Made, wanted: Made): boolean {
  if (was.template === wanted.template || !was.size || !wanted.size) return false;
  const { rest, resources, minor } = wanted.size;
  return was.size.rest === rest && isInPlace(was.size.resources, resources, minor);
}

export interface RestartNeed {
  readonly template: boolean;
  /** Names of changed options that take effect only at startup. */
  readonly options: readonly string[];
}

/** Returns the changes that a running pod cannot apply online, or undefined if there are none. */
export function restartNeed(was: Made, wanted: Made): RestartNeed | undefined {
  const options = was.options && wanted.options ? restartNeeded(was.options, wanted.options) : [];
  const isOther = was.template !== undefined && was.template !== wanted.template;
  // A pod that restarts anyway gets its new resources with the restart.
  const template = isOther && (options.length > 0 || !isResized(was, wanted));
  return template || options.length > 0 ? { template, options } : undefined;
}

export interface Restartable {
  readonly name: string;
  readonly kind: "voter" | "witness" | "learner";
}

/**
 * The order is: learners, which do not affect the quorum, the witness, replicas by descending ordinal, and
 * the primary. `members` must be in the order of the spec.
 */
export function restartOrder<T extends Restartable>(members: readonly T[], primary?: string): readonly T[] {
  const rank = ({ name, kind }: Restartable): number =>
    name === primary ? 3 : { learner: 0, witness: 1, voter: 2 }[kind];
  return members
    .map((member, at) => ({ member, at }))
    .sort((a, b) => rank(a.member) - rank(b.member) || b.at - a.at)
    .map(({ member }) => member);
}

export interface RestartStep<T extends Restartable> {
  readonly do: "restart" | "switchover";
  /** The member to restart, or to switch over from. */
  readonly member: T;
}

/**
 * Returns every step of a rolling restart. The controller executes the first step that is due and then plans
 * again. `all` lists every member of the cluster.
 */
export function restartSteps<T extends Restartable>(
  old: readonly T[],
  { all, primary }: { readonly all: readonly Restartable[]; readonly primary?: string },
): readonly RestartStep<T>[] {
  const isReplaceable = all.some(({ kind, name }) => kind === "voter" && name !== primary);
  return restartOrder(old, primary).flatMap((member): RestartStep<T>[] => {
    const restart = { do: "restart", member } as const;
    return member.name === primary && isReplaceable ? [{ do: "switchover", member }, restart] : [restart];
  });
}

/**
 * Groups members into the waves in which they stop: learners, then the other voters, then the primary. The
 * member with the latest transactions is therefore the last to close its volume.
 */
export function stopWaves<T extends Restartable>(
  members: readonly T[],
  leader?: string,
): readonly (readonly T[])[] {
  const waves = [
    members.filter(({ kind }) => kind === "learner"),
    members.filter(({ kind, name }) => kind !== "learner" && name !== leader),
    members.filter(({ kind, name }) => kind !== "learner" && name === leader),
  ];
  return waves.filter((wave) => wave.length > 0);
}
