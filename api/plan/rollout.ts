/**
 * Rolling restarts (architecture.md, Rolling changes): decides whether a pod is outdated, in which order pods
 * restart, and when the switchover happens. Admission and the controller share these functions (plan.ts).
 */
import { toCanonicalSpecJson } from "./diff";
import { listOptionsNeedingRestart, type MyCnfOptions } from "./effectiveOptions";
import { selectExtraVolumeMounts } from "./extraVolumes";
import { canResizeInPlace, type ContainerResources } from "./resize";
import type { DefaultedMySQLClusterSpec } from "../kinds/mysqlcluster";
import { getMysqlSeriesName } from "../mysql/versions";

/** Fields of the spec that are part of the pod template. */
export const POD_RESTART_FIELDS = [
  "version",
  "image",
  "imagePullPolicy",
  "imagePullSecrets",
  "resources",
  "pod",
] as const satisfies readonly (keyof DefaultedMySQLClusterSpec)[];

export type PodTemplateFields = Pick<DefaultedMySQLClusterSpec, (typeof POD_RESTART_FIELDS)[number]> &
  Partial<Pick<DefaultedMySQLClusterSpec, "storage" | "encryption" | "keyProvider">>;

/** Reduces the version to its series, because the image determines the patch release (images.ts). */
export function selectPodTemplateFields(spec: PodTemplateFields): Readonly<Record<string, unknown>> {
  const own = Object.fromEntries(POD_RESTART_FIELDS.map((field) => [field, spec[field]]));
  return {
    ...own,
    version: getMysqlSeriesName(spec.version),
    ...selectExtraVolumeMounts(spec.storage),
    ...selectKeyFileFields(spec),
  };
}

/** Omits a key in a Secret, which cannot change, so that pods created before key files existed still match. */
function selectKeyFileFields({ encryption, keyProvider = {} }: PodTemplateFields): object {
  const file = encryption?.keyring.file;
  const { serviceAccountName: _notForMembers, ...provider } = keyProvider;
  return file === undefined ? {} : { encryption: { keyring: { file } }, keyProvider: provider };
}

/** Serialises the user-controlled parts of a pod. `image` is the resolved MySQL image. */
export function serializePodTemplateFields(parts: PodTemplateFields, image: string): string {
  // An encrypted pod without this volume writes rows to its data volume in plain text, so it has to restart.
  const volumes = parts.encryption && { hasTemporaryVolume: true };
  return toCanonicalSpecJson({ ...selectPodTemplateFields(parts), ...volumes, image }) ?? "";
}

export interface PodConfiguration {
  /**
   * The result of `serializePodTemplateFields`, or its hash. Absent on pods from releases that did not record
   * it, which count as up to date.
   */
  readonly template?: string;
  /** The options that mysqld first started with. Absent on a witness. */
  readonly options?: MyCnfOptions;
  /** Absent unless Kubernetes is known to support in-place resizing. */
  readonly resizeInfo?: PodResizeInfo;
}

/** A pod's CPU and memory, separated from the rest of its configuration. */
export interface PodResizeInfo {
  readonly resources: ContainerResources;
  /** The result of `serializeTemplateWithoutResources`, or its hash. */
  readonly baseTemplate: string;
  /** Minor version of Kubernetes, if known. */
  readonly kubernetesMinor?: number;
}

export const serializeTemplateWithoutResources = (parts: PodTemplateFields, image: string): string =>
  serializePodTemplateFields({ ...parts, resources: { requests: {} } } as PodTemplateFields, image);

/** Returns true if only CPU and memory differ, and Kubernetes can change them in place. */
export function needsOnlyInPlaceResize(current: PodConfiguration, desired: PodConfiguration): boolean {
  if (current.template === desired.template || !current.resizeInfo || !desired.resizeInfo) return false;
  const { baseTemplate, resources, kubernetesMinor } = desired.resizeInfo;
  return (
    current.resizeInfo.baseTemplate === baseTemplate &&
    canResizeInPlace(current.resizeInfo.resources, resources, kubernetesMinor)
  );
}

export interface PodRestartReason {
  readonly hasTemplateChanged: boolean;
  /** Names of changed options that take effect only at startup. */
  readonly changedOptions: readonly string[];
}

/** Returns the changes that a running pod cannot apply online, or undefined if there are none. */
export function findPodRestartReason(
  current: PodConfiguration,
  desired: PodConfiguration,
): PodRestartReason | undefined {
  const changedOptions =
    current.options && desired.options ? listOptionsNeedingRestart(current.options, desired.options) : [];
  const templateDiffers = current.template !== undefined && current.template !== desired.template;
  // A pod that restarts anyway gets its new resources with the restart.
  const hasTemplateChanged =
    templateDiffers && (changedOptions.length > 0 || !needsOnlyInPlaceResize(current, desired));
  return hasTemplateChanged || changedOptions.length > 0 ? { hasTemplateChanged, changedOptions } : undefined;
}

export interface RestartableMember {
  readonly name: string;
  readonly kind: "voter" | "witness" | "learner";
}

/**
 * The order is: learners, which do not affect the quorum, the witness, replicas by descending ordinal, and
 * the primary. `members` must be in the order of the spec.
 */
export function sortInRestartOrder<T extends RestartableMember>(
  members: readonly T[],
  primary?: string,
): readonly T[] {
  const rank = ({ name, kind }: RestartableMember): number =>
    name === primary ? 3 : { learner: 0, witness: 1, voter: 2 }[kind];
  return members
    .map((member, at) => ({ member, at }))
    .sort((a, b) => rank(a.member) - rank(b.member) || b.at - a.at)
    .map(({ member }) => member);
}

export interface RollingRestartStep<T extends RestartableMember> {
  readonly action: "restart" | "switchover";
  /** The member to restart, or to switch over from. */
  readonly member: T;
}

/**
 * Returns every step of a rolling restart. The controller executes the first step that is due and then plans
 * again. `members` lists every member of the cluster.
 */
export function planRollingRestart<T extends RestartableMember>(
  outdated: readonly T[],
  { members, primary }: { readonly members: readonly RestartableMember[]; readonly primary?: string },
): readonly RollingRestartStep<T>[] {
  const isReplaceable = members.some(({ kind, name }) => kind === "voter" && name !== primary);
  return sortInRestartOrder(outdated, primary).flatMap((member): RollingRestartStep<T>[] => {
    const restart = { action: "restart", member } as const;
    return member.name === primary && isReplaceable ? [{ action: "switchover", member }, restart] : [restart];
  });
}

/**
 * Groups members into the waves in which they stop: learners, then the other voters, then the primary. The
 * member with the latest transactions is therefore the last to close its volume.
 */
export function planShutdownWaves<T extends RestartableMember>(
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
