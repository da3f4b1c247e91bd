/** Determines which volumes must be expanded or replaced. */
import { membersOf, type GroupName } from "../kinds/members";
import type { MySQLCluster } from "../kinds/mysqlcluster";
import { names } from "../kinds/names";
import { parseQuantity } from "../kinds/quantity";
import type { ClusterState, MemberState } from "./state";

/** Expands the volumes of one group that currently have the same size. */
export interface GrowStep {
  readonly do: "grow";
  readonly members: readonly string[];
  readonly group: GroupName;
  /** Name in `spec.storage.extra`. Absent for data volumes. */
  readonly volume?: string;
  readonly fromBytes: number;
  readonly toBytes: number;
}

interface Staying {
  readonly was: MemberState;
  readonly is: MemberState;
}

export const isMoved = ({ was, is }: Staying): boolean =>
  is.storageClass !== undefined && ![was.storageClass, was.presentClass].includes(is.storageClass);

/** Fraction of a smaller replacement volume that the data may use. At 80% it would count as filling up. */
export const SHRUNK_FILL = 0.75;

/** The new size must be below both the previously requested size and the volume's actual size. */
export const isShrunk = ({ was, is }: Staying): boolean =>
  is.mayShrink === true && isLess(is.askedBytes, was.askedBytes) && isLess(is.askedBytes, was.volumeBytes);

const isLess = (a: number | undefined, b: number | undefined): boolean =>
  a !== undefined && b !== undefined && a < b;

export const shrinkable = (state: ClusterState): ClusterState => ({
  ...state,
  ...(state.members && { members: state.members.map((one) => ({ ...one, mayShrink: true as const })) }),
});

/** Plans expansion for the members that remain. A volume that is larger than requested is left alone. */
export function growSteps(staying: readonly Staying[]): GrowStep[] {
  const steps = new Map<string, GrowStep>();
  for (const { name, volume, group, fromBytes, toBytes } of staying.flatMap(sizesOf)) {
    if (fromBytes === undefined || toBytes === undefined || toBytes <= fromBytes) continue;
    const key = `${group} ${volume ?? ""} ${fromBytes}`;
    const members = [...(steps.get(key)?.members ?? []), name];
    const whose = { group, ...(volume !== undefined && { volume }) };
    steps.set(key, { do: "grow", members, ...whose, fromBytes, toBytes });
  }
  return [...steps.values()];
}

interface Sizes extends Pick<GrowStep, "group" | "volume"> {
  readonly name: string;
  readonly fromBytes?: number | undefined;
  readonly toBytes?: number | undefined;
}

function sizesOf(one: Staying): readonly Sizes[] {
  const { was, is } = one;
  const whose = { name: is.name, group: is.group };
  const extra = Object.entries(is.extraBytes ?? {}).map(([volume, toBytes]) => {
    return { ...whose, volume, fromBytes: was.extraBytes?.[volume], toBytes };
  });
  // A replacement data volume is created with the right size.
  const data = isMoved(one) ? [] : [{ ...whose, fromBytes: was.volumeBytes, toBytes: is.volumeBytes }];
  return [...data, ...extra];
}

type Status = MySQLCluster["status"];
type ShownVolume = NonNullable<NonNullable<Status>["volumes"]>[number];

export const dataVolumesIn = (status: Status): readonly ShownVolume[] =>
  (status?.volumes ?? []).filter(({ name, instance }) => name === names.dataVolume(instance));

type Known = Pick<MySQLCluster, "metadata" | "spec" | "status">;

/** Returns the actual sizes in bytes of a group's data volumes, or nothing if the status lists none. */
export function volumesOf(cluster: Known, group: GroupName): readonly number[] {
  const own = new Set(membersOf(cluster).flatMap((one) => (one.group === group ? [one.name] : [])));
  const known = dataVolumesIn(cluster.status).filter(({ instance }) => own.has(instance));
  return known.map(({ has }) => parseQuantity(has));
}

/** Adds the actual size and StorageClass of each volume, which may differ from the previous spec. */
export function withVolumes(state: ClusterState, status: MySQLCluster["status"]): ClusterState {
  const volumes = new Map(dataVolumesIn(status).map((volume) => [volume.instance, volume]));
  const members = state.members?.map((member): MemberState => {
    const { has, storageClass } = volumes.get(member.name) ?? {};
    return {
      ...member,
      ...(has !== undefined && { volumeBytes: parseQuantity(has) }),
      ...(storageClass !== undefined && { presentClass: storageClass }),
    };
  });
  return { ...state, ...(members && { members }) };
}
