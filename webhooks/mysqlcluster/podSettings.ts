/** Lists every block of pod settings in a spec, with its effective values. */
import { INSTANCES_GROUP, WITNESS_GROUP, type MemberGroupName } from "../../api/kinds/members";
import { applyClusterDefaults, type MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { FieldPath } from "../../api/kinds/problem";
import {
  RESERVED_IN_JOB_PODS,
  RESERVED_IN_KEY_READING_PODS,
  RESERVED_IN_MEMBER_PODS,
  type ReservedPodNames,
} from "./reservedPodNames";

/** These types declare only the Kubernetes fields that the rules read. */
export interface UserContainer {
  readonly name: string;
  readonly image?: unknown;
  readonly restartPolicy?: unknown;
  readonly readinessProbe?: unknown;
  readonly ports?: readonly { readonly containerPort?: number }[] | null;
  readonly volumeMounts?: readonly UserVolumeMount[] | null;
}
export interface UserVolumeMount {
  readonly name?: string;
  readonly mountPath?: string;
  readonly readOnly?: boolean;
}
export interface UserVolume {
  readonly name: string;
  readonly hostPath?: { readonly path?: string } | null;
  readonly persistentVolumeClaim?: { readonly claimName?: string } | null;
}

export type UserPodSettings = NonNullable<MySQLClusterSpec["pod"]>;

export interface PodSettingsBlock {
  /** The member group. Absent for a Job and for the key provider. */
  readonly group?: MemberGroupName;
  readonly at: FieldPath;
  /** The settings in this block. */
  readonly own: UserPodSettings;
  /** The effective settings, including those inherited from `spec.pod`. */
  readonly whole: UserPodSettings;
  /** The block configures a Job, which runs to completion and serves no clients. */
  readonly isJob: boolean;
  readonly reserved: ReservedPodNames;
  /** Names of the volumes from `spec.storage.extra`. */
  readonly extra: readonly string[];
}

export function listPodSettingsBlocks(spec: MySQLClusterSpec): readonly PodSettingsBlock[] {
  const {
    pod,
    witness,
    readReplicas = [],
    overrides = [],
    backup,
    storage,
    keyProvider,
  } = applyClusterDefaults(spec);
  const all = (storage.extra ?? []).map(({ name }) => name);
  const member = (
    group: MemberGroupName,
    own: UserPodSettings | undefined,
    at: FieldPath,
  ): PodSettingsBlock[] =>
    own === undefined
      ? []
      : [
          {
            group,
            at,
            own,
            whole: { ...pod, ...own },
            isJob: false,
            reserved: RESERVED_IN_MEMBER_PODS,
            extra: group === WITNESS_GROUP ? [] : all,
          },
        ];
  const standalone = (
    own: UserPodSettings | undefined,
    block: Pick<PodSettingsBlock, "at" | "isJob" | "reserved">,
  ): PodSettingsBlock[] => (own === undefined ? [] : [{ ...block, own, whole: own, extra: [] }]);
  return [
    ...member(INSTANCES_GROUP, pod, ["spec", "pod"]),
    ...member(WITNESS_GROUP, witness?.pod, ["spec", "witness", "pod"]),
    ...readReplicas.flatMap((pool, i) => member(pool.name, pool.pod, ["spec", "readReplicas", i, "pod"])),
    ...overrides.flatMap((one, i) => member(INSTANCES_GROUP, one.pod, ["spec", "overrides", i, "pod"])),
    ...standalone(backup?.job?.pod, {
      at: ["spec", "backup", "job", "pod"],
      isJob: true,
      reserved: RESERVED_IN_JOB_PODS,
    }),
    ...standalone(keyProvider, {
      at: ["spec", "keyProvider"],
      isJob: false,
      reserved: RESERVED_IN_KEY_READING_PODS,
    }),
  ];
}
