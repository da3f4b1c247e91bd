/** Lists every block of pod settings in a spec, with its effective values. */
import { VOTERS, WITNESS, type GroupName } from "../../api/kinds/members";
import { withDefaults, type MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { Path } from "../../api/kinds/problem";

/** These types declare only the Kubernetes fields that the rules read. */
export interface Container {
  readonly name: string;
  readonly image?: unknown;
  readonly restartPolicy?: unknown;
  readonly readinessProbe?: unknown;
  readonly ports?: readonly { readonly containerPort?: number }[] | null;
  readonly volumeMounts?: readonly Mount[] | null;
}
export interface Mount {
  readonly name?: string;
  readonly mountPath?: string;
  readonly readOnly?: boolean;
}
export interface Volume {
  readonly name: string;
  readonly hostPath?: { readonly path?: string } | null;
  readonly persistentVolumeClaim?: { readonly claimName?: string } | null;
}

export type Pod = NonNullable<MySQLClusterSpec["pod"]>;

export interface WrittenPod {
  /** The member group. Absent for a Job. */
  readonly group?: GroupName;
  readonly at: Path;
  /** The settings in this block. */
  readonly own: Pod;
  /** The effective settings, including those inherited from `spec.pod`. */
  readonly whole: Pod;
  /** The block configures a Job, which runs to completion and serves no clients. */
  readonly isJob: boolean;
  /** Names of the volumes from `spec.storage.extra`. */
  readonly extra: readonly string[];
}

export function writtenPods(written: MySQLClusterSpec): readonly WrittenPod[] {
  const { pod, witness, readReplicas = [], overrides = [], backup, storage } = withDefaults(written);
  const all = (storage.extra ?? []).map(({ name }) => name);
  const member = (group: GroupName, own: Pod | undefined, at: Path): WrittenPod[] =>
    own === undefined
      ? []
      : [{ group, at, own, whole: { ...pod, ...own }, isJob: false, extra: group === WITNESS ? [] : all }];
  const job = backup?.job?.pod;
  return [
    ...member(VOTERS, pod, ["spec", "pod"]),
    ...member(WITNESS, witness?.pod, ["spec", "witness", "pod"]),
    ...readReplicas.flatMap((pool, i) => member(pool.name, pool.pod, ["spec", "readReplicas", i, "pod"])),
    ...overrides.flatMap((one, i) => member(VOTERS, one.pod, ["spec", "overrides", i, "pod"])),
    ...(job ? [{ at: ["spec", "backup", "job", "pod"], own: job, whole: job, isJob: true, extra: [] }] : []),
  ];
}
