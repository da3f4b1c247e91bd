/** Reads a cluster's claims and disk usage, and plans the size of each volume. */
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { listDeclaredMembers, type DeclaredMember } from "../../../api/kinds/members";
import { resourceNames } from "../../../api/kinds/names";
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import { hasWaiver as isWaived } from "../../../api/kinds/waivers";
import { parseQuantity } from "../../../api/kinds/quantity";
import { listExtraVolumes } from "../../../api/plan/extraVolumes";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { getAgentAddress } from "../../../lib/agentClient/client";
import type { Pod, StatefulSet } from "../../../lib/kube/objects";
import { resolveClusterForGroup, type DefaultedCluster } from "../../core/cluster/cluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { getTargetStorageClass, getChangedStorageClass } from "./move";
import { planVolumeShrink, type VolumeShrinkPlan } from "./shrink";
import {
  parseSizeAnnotation,
  getUsedDiskBytes,
  parseVolumeClaim,
  type VolumeClaim,
  type ObservedVolume,
} from "./volume";
import {
  parseVolumeSizePolicy,
  planVolumeSize,
  type VolumeSizePlan,
  type VolumeSizePolicy,
} from "./desiredSize";
import { getStatefulSetRef, POD_TYPE, PVC_TYPE } from "../../core/cluster/objects";

type MemberStatuses = ReadonlyMap<string, MemberStatus>;

function indexMemberStatuses(instances: NonNullable<ObservedClusterState["instances"]>): MemberStatuses {
  return new Map(instances.flatMap(({ name, member }) => (member ? [[name, member] as const] : [])));
}

/** Queries the agents directly when the members reconciler has not run. Unresponsive members are omitted. */
async function queryMembers(context: ReconcileContext): Promise<MemberStatuses> {
  const { kube, agents, namespace, name, observed, cluster } = context;
  const { credentials } = observed;
  if (!credentials) return new Map();
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const pods = await kube.list<Pod>({ ...POD_TYPE, namespace, labels });
  const queryMember = async (member: DeclaredMember): Promise<[string, MemberStatus][]> => {
    const pod = pods.find(({ metadata }) => metadata.name === resourceNames.pod(member.name));
    const ip = pod?.status?.podIP;
    const address = getAgentAddress(context, { name: member.name, ...(ip !== undefined && { pod: { ip } }) });
    const status = address && (await agents.status(address, credentials).catch(() => undefined));
    return status ? [[member.name, status]] : [];
  };
  return new Map((await Promise.all(listDeclaredMembers(cluster).map(queryMember))).flat());
}

interface VolumeObservation {
  readonly sizePlans: readonly VolumeSizePlan[];
  /** The instances whose claim is being deleted so that it can be replaced. */
  readonly replacedVolumes: readonly string[];
}

export async function observeVolumes(context: ReconcileContext): Promise<VolumeObservation> {
  if (context.isNew || usesEphemeralStorage(context.cluster.spec))
    return { sizePlans: [], replacedVolumes: [] };
  const { instances } = context.observed;
  const statuses = instances === undefined ? await queryMembers(context) : indexMemberStatuses(instances);
  const { kube, namespace, name, cluster } = context;
  const claims = await kube.list<VolumeClaim>({ ...PVC_TYPE, namespace, labels: { [LABEL.cluster]: name } });
  const dataBytes = estimateCloneBytes(statuses.get(context.members.leader?.name ?? ""));
  const isAllowed = isWaived(cluster, "shrink");
  const observations = listDeclaredMembers(cluster).map(
    async ({ name: instance, group, kind, ordinal }): Promise<VolumeObservation> => {
      const ofInstance = resourceNames.dataVolume(instance);
      // A restored claim may lack the label.
      const listed = claims.find(({ metadata }) => metadata.name === ofInstance);
      const claim = listed ?? (await kube.get<VolumeClaim>({ ...PVC_TYPE, namespace, name: ofInstance }));
      const member = statuses.get(instance);
      const volume =
        claim && parseVolumeClaim(claim, { instance, group, ...(member?.disk && { disk: member.disk }) });
      const own = resolveClusterForGroup(cluster, group, ordinal);
      if (volume === undefined)
        return { sizePlans: [], replacedVolumes: isBeingReplaced(claim, own) ? [instance] : [] };
      const movesTo = kind === "witness" ? undefined : getTargetStorageClass(own, volume);
      const isCopying = kind !== "witness" && member?.ready === false;
      // A volume that will be replaced is not expanded to the spec's size, because its replacement will have
      // that size.
      const willBeReplaced = movesTo !== undefined || (await isClassChangePending(context, own, volume));
      const rule = resolveSizePolicy(own, { isWitness: kind === "witness", willBeReplaced });
      const plan = planVolumeSize(volume, rule, isCopying ? dataBytes : 0);
      const shrink =
        kind === "witness" ? undefined : planVolumeShrink(volume, { ...rule, isAllowed, dataBytes });

      return {
        sizePlans: [addReplacement({ ...plan, changesClass: willBeReplaced }, movesTo, shrink)],
        replacedVolumes: [],
      };
    },
  );
  const all = await Promise.all(observations);
  return {
    sizePlans: [...all.flatMap(({ sizePlans }) => sizePlans), ...planExtraVolumes(cluster, claims)],
    replacedVolumes: all.flatMap(({ replacedVolumes }) => replacedVolumes),
  };
}

/** The size of a witness's volume applies only to a new claim. */
const resolveSizePolicy = (
  { spec }: DefaultedCluster,
  { isWitness, willBeReplaced }: { readonly isWitness: boolean; readonly willBeReplaced: boolean },
): VolumeSizePolicy => ({
  ...parseVolumeSizePolicy(spec.storage),
  ...((isWitness || willBeReplaced) && { sizeBytes: 0 }),
});

/**
 * A due or running expansion takes precedence over shrinking, because the free space is unknown until it
 * finishes.
 */
function addReplacement(
  found: VolumeSizePlan,
  targetStorageClass: string | undefined,
  shrink: VolumeShrinkPlan | undefined,
): VolumeSizePlan {
  const plan = { ...found, ...(targetStorageClass !== undefined && { targetStorageClass }) };
  if (shrink === undefined || plan.isDue || plan.waitsFor !== undefined) return plan;
  const { toBytes, waitsFor } = shrink;
  return waitsFor === undefined
    ? { ...plan, desiredBytes: toBytes, shrinks: true }
    : { ...plan, isStuck: true, shrinks: true, waitsFor };
}

/** The usage of extra volumes is not measured, so only the spec expands them. Pure. */
function planExtraVolumes(
  cluster: DefaultedCluster,
  claims: readonly VolumeClaim[],
): readonly VolumeSizePlan[] {
  const members = listDeclaredMembers(cluster).filter(({ kind }) => kind !== "witness");
  return members.flatMap(({ name: instance, group, ordinal }) =>
    listExtraVolumes(resolveClusterForGroup(cluster, group, ordinal).spec.storage).flatMap(
      ({ name: extraVolumeName, size }) => {
        const claim = claims.find(
          ({ metadata }) => metadata.name === resourceNames.extraVolume(instance, extraVolumeName),
        );
        const volume = claim && parseVolumeClaim(claim, { instance, group, extraVolumeName });
        return volume ? [planVolumeSize(volume, { sizeBytes: parseQuantity(size) })] : [];
      },
    ),
  );
}

/** Returns whether the StatefulSet still has to be recreated for a newly requested StorageClass. */
async function isClassChangePending(
  { kube, namespace }: ReconcileContext,
  own: DefaultedCluster,
  volume: ObservedVolume,
): Promise<boolean> {
  const { storageClass } = own.spec.storage;
  if (storageClass === undefined || storageClass === volume.storageClass) return false;
  const set = await kube.get<StatefulSet>(getStatefulSetRef(namespace, volume.instance));
  return set !== undefined && getChangedStorageClass(set, own) !== undefined;
}

function isBeingReplaced(claim: VolumeClaim | undefined, { spec }: DefaultedCluster): boolean {
  const { deletionTimestamp, annotations } = claim?.metadata ?? {};
  const specBytes = parseSizeAnnotation(annotations?.[ANNOTATION.specSize]) ?? 0;
  const isOther =
    annotations?.[ANNOTATION.movesTo] !== undefined || specBytes > parseQuantity(spec.storage.size);
  return deletionTimestamp !== undefined && isOther;
}

/**
 * Returns the space that a clone needs: the primary's data without any pre-restore data. Undefined if
 * unknown.
 */
function estimateCloneBytes({ disk }: Partial<MemberStatus> = {}): number | undefined {
  return disk?.ownBytes === undefined
    ? undefined
    : Math.min(getUsedDiskBytes(disk), disk.ownBytes) - (disk.formerBytes ?? 0);
}
