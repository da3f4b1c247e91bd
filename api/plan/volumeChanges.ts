import { listDeclaredMembers, type PodTemplateGroup } from "../kinds/members";
import type { MySQLCluster } from "../kinds/mysqlcluster";
import { resourceNames } from "../kinds/names";
import { parseQuantity } from "../kinds/quantity";
import type { PlanClusterState, PlanMemberState } from "./state";

/** Expands the volumes of one group that currently have the same size. */
export interface VolumeExpansionStep {
  readonly action: "grow";
  readonly members: readonly string[];
  readonly group: PodTemplateGroup;
  /** Name in `spec.storage.extra`. Absent for data volumes. */
  readonly volume?: string;
  readonly fromBytes: number;
  readonly toBytes: number;
}

interface MemberChange {
  readonly observed: PlanMemberState;
  readonly desired: PlanMemberState;
}

export const changesStorageClass = ({ observed, desired }: MemberChange): boolean =>
  desired.storageClass !== undefined &&
  ![observed.storageClass, observed.actualStorageClass].includes(desired.storageClass);

/** Fraction of a smaller replacement volume that the data may use. At 80% it would count as filling up. */
export const MAX_USAGE_AFTER_SHRINK = 0.75;

/** The new size must be below both the previously requested size and the volume's actual size. */
export const needsSmallerVolume = ({ observed, desired }: MemberChange): boolean =>
  desired.mayShrink === true &&
  isLess(desired.requestedBytes, observed.requestedBytes) &&
  isLess(desired.requestedBytes, observed.volumeBytes);

const isLess = (a: number | undefined, b: number | undefined): boolean =>
  a !== undefined && b !== undefined && a < b;

export const allowVolumeShrink = (state: PlanClusterState): PlanClusterState => ({
  ...state,
  ...(state.members && { members: state.members.map((member) => ({ ...member, mayShrink: true as const })) }),
});

/** Plans expansion for the members that remain. A volume that is larger than requested is left alone. */
export function planVolumeExpansion(changes: readonly MemberChange[]): VolumeExpansionStep[] {
  const steps = new Map<string, VolumeExpansionStep>();
  for (const { name, volume, group, fromBytes, toBytes } of changes.flatMap(listSizeChanges)) {
    if (fromBytes === undefined || toBytes === undefined || toBytes <= fromBytes) continue;
    const key = `${group} ${volume ?? ""} ${fromBytes}`;
    const members = [...(steps.get(key)?.members ?? []), name];
    const owner = { group, ...(volume !== undefined && { volume }) };
    steps.set(key, { action: "grow", members, ...owner, fromBytes, toBytes });
  }
  return [...steps.values()];
}

interface VolumeSizeChange extends Pick<VolumeExpansionStep, "group" | "volume"> {
  readonly name: string;
  readonly fromBytes?: number | undefined;
  readonly toBytes?: number | undefined;
}

function listSizeChanges(member: MemberChange): readonly VolumeSizeChange[] {
  const { observed, desired } = member;
  const owner = { name: desired.name, group: desired.group };
  const extra = Object.entries(desired.extraVolumeBytes ?? {}).map(([volume, toBytes]) => {
    return { ...owner, volume, fromBytes: observed.extraVolumeBytes?.[volume], toBytes };
  });
  // A replacement data volume is created with the right size.
  const data = changesStorageClass(member)
    ? []
    : [{ ...owner, fromBytes: observed.volumeBytes, toBytes: desired.volumeBytes }];
  return [...data, ...extra];
}

type Status = MySQLCluster["status"];
type VolumeStatus = NonNullable<NonNullable<Status>["volumes"]>[number];

export const listDataVolumeStatuses = (status: Status): readonly VolumeStatus[] =>
  (status?.volumes ?? []).filter(({ name, instance }) => name === resourceNames.dataVolume(instance));

type ClusterView = Pick<MySQLCluster, "metadata" | "spec" | "status">;

/** Returns the actual sizes in bytes of a group's data volumes, or nothing if the status lists none. */
export function listGroupVolumeSizes(cluster: ClusterView, group: PodTemplateGroup): readonly number[] {
  const own = new Set(
    listDeclaredMembers(cluster).flatMap((member) => (member.group === group ? [member.name] : [])),
  );
  const known = listDataVolumeStatuses(cluster.status).filter(({ instance }) => own.has(instance));
  return known.map(({ has }) => parseQuantity(has));
}

/** Adds the actual size and StorageClass of each volume, which may differ from the previous spec. */
export function withActualVolumes(state: PlanClusterState, status: MySQLCluster["status"]): PlanClusterState {
  const volumes = new Map(listDataVolumeStatuses(status).map((volume) => [volume.instance, volume]));
  const members = state.members?.map((member): PlanMemberState => {
    const { has, storageClass } = volumes.get(member.name) ?? {};
    return {
      ...member,
      ...(has !== undefined && { volumeBytes: parseQuantity(has) }),
      ...(storageClass !== undefined && { actualStorageClass: storageClass }),
    };
  });
  return { ...state, ...(members && { members }) };
}
