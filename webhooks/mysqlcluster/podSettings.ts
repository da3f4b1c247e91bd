/** Lists every block of pod settings in a spec, with its effective values. */
import { INSTANCES_GROUP, WITNESS_GROUP, type PodTemplateGroup } from "../../api/kinds/members";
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
  readonly group?: PodTemplateGroup;
  readonly fieldPath: FieldPath;
  readonly settings: UserPodSettings;
  /** The effective settings, including those inherited from `spec.pod`. */
  readonly effectiveSettings: UserPodSettings;
  /** The block configures a Job, which runs to completion and serves no clients. */
  readonly isJob: boolean;
  readonly reservedNames: ReservedPodNames;
  /** Names of the volumes from `spec.storage.extra`. */
  readonly extraVolumes: readonly string[];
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
    group: PodTemplateGroup,
    settings: UserPodSettings | undefined,
    fieldPath: FieldPath,
  ): PodSettingsBlock[] =>
    settings === undefined
      ? []
      : [
          {
            group,
            fieldPath,
            settings,
            effectiveSettings: { ...pod, ...settings },
            isJob: false,
            reservedNames: RESERVED_IN_MEMBER_PODS,
            extraVolumes: group === WITNESS_GROUP ? [] : all,
          },
        ];
  const standalone = (
    settings: UserPodSettings | undefined,
    block: Pick<PodSettingsBlock, "fieldPath" | "isJob" | "reservedNames">,
  ): PodSettingsBlock[] =>
    settings === undefined ? [] : [{ ...block, settings, effectiveSettings: settings, extraVolumes: [] }];
  return [
    ...member(INSTANCES_GROUP, pod, ["spec", "pod"]),
    ...member(WITNESS_GROUP, witness?.pod, ["spec", "witness", "pod"]),
    ...readReplicas.flatMap((pool, i) => member(pool.name, pool.pod, ["spec", "readReplicas", i, "pod"])),
    ...overrides.flatMap((one, i) => member(INSTANCES_GROUP, one.pod, ["spec", "overrides", i, "pod"])),
    ...standalone(backup?.job?.pod, {
      fieldPath: ["spec", "backup", "job", "pod"],
      isJob: true,
      reservedNames: RESERVED_IN_JOB_PODS,
    }),
    ...standalone(keyProvider, {
      fieldPath: ["spec", "keyProvider"],
      isJob: false,
      reservedNames: RESERVED_IN_KEY_READING_PODS,
    }),
  ];
}
