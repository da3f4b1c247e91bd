/** Reads a cluster's claims and disk usage, and plans the size of each volume. */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { membersOf, type SpecMember } from "../../api/kinds/members";
import { names } from "../../api/kinds/names";
import { isInPods } from "../../api/kinds/podData";
import { isAllowed as isWaived } from "../../api/kinds/waivers";
import { parseQuantity } from "../../api/kinds/quantity";
import { extraVolumes } from "../../api/plan/extraVolumes";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { addressOf } from "../../agentClient/agents";
import type { Pod, StatefulSet } from "../../kube/objects";
import { groupCluster, type Cluster } from "../cluster/cluster";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { classFor, otherClass } from "./move";
import { shrinkOf, type Shrink } from "./shrink";
import { notedBytes, usedBytes, volumeOf, type Claim, type Volume } from "./volume";
import { ruleOf, wishOf, type Wish } from "./wish";

export const CLAIM = { apiVersion: "v1", kind: "PersistentVolumeClaim" } as const;

type Answers = ReadonlyMap<string, MemberStatus>;

function answersOf(instances: NonNullable<Observed["instances"]>): Answers {
  return new Map(instances.flatMap(({ name, member }) => (member ? [[name, member] as const] : [])));
}

/** Queries the agents directly when the members reconciler has not run. Unresponsive members are omitted. */
async function askMembers(context: Context): Promise<Answers> {
  const { kube, agents, namespace, name, observed, cluster } = context;
  const { credentials } = observed;
  if (!credentials) return new Map();
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const pods = await kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  const ask = async (member: SpecMember): Promise<[string, MemberStatus][]> => {
    const pod = pods.find(({ metadata }) => metadata.name === names.pod(member.name));
    const ip = pod?.status?.podIP;
    const address = addressOf(context, { name: member.name, ...(ip !== undefined && { pod: { ip } }) });
    const said = address && (await agents.status(address, credentials).catch(() => undefined));
    return said ? [[member.name, said]] : [];
  };
  return new Map((await Promise.all(membersOf(cluster).map(ask))).flat());
}

interface Look {
  readonly wishes: readonly Wish[];
  /** The instances whose claim is being deleted so that it can be replaced. */
  readonly exchanged: readonly string[];
}

export async function lookAtVolumes(context: Context): Promise<Look> {
  if (isInPods(context.cluster.spec)) return { wishes: [], exchanged: [] };
  const { instances } = context.observed;
  const answers = instances === undefined ? await askMembers(context) : answersOf(instances);
  const { kube, namespace, name, cluster } = context;
  const claims = await kube.list<Claim>({ ...CLAIM, namespace, labels: { [LABEL.cluster]: name } });
  const dataBytes = dataOf(answers.get(context.members.leader?.name ?? ""));
  const isAllowed = isWaived(cluster, "shrink");
  const looks = membersOf(cluster).map(async ({ name: instance, group, kind, ordinal }): Promise<Look> => {
    const ofInstance = names.dataVolume(instance);
    // A restored claim may lack the label.
    const listed = claims.find(({ metadata }) => metadata.name === ofInstance);
    const claim = listed ?? (await kube.get<Claim>({ ...CLAIM, namespace, name: ofInstance }));
    const member = answers.get(instance);
    const volume = claim && volumeOf(claim, { instance, group, ...(member?.disk && { disk: member.disk }) });
    const own = groupCluster(cluster, group, ordinal);
    if (volume === undefined) return { wishes: [], exchanged: isExchanged(claim, own) ? [instance] : [] };
    const movesTo = kind === "witness" ? undefined : classFor(own, volume);
    const isCopying = kind !== "witness" && member?.ready === false;
    // A volume that will be replaced is not expanded to the spec's size, because its replacement will have
    // that size.
    const isLeft = movesTo !== undefined || (await isToMove(context, own, volume));
    const rule = { ...ruleOf(own.spec.storage), ...(isLeft && { sizeBytes: 0 }) };
    const wish = wishOf(volume, rule, isCopying ? dataBytes : 0);
    const shrink = kind === "witness" ? undefined : shrinkOf(volume, { ...rule, isAllowed, dataBytes });
    return { wishes: [exchanging(wish, movesTo, shrink)], exchanged: [] };
  });
  const all = await Promise.all(looks);
  return {
    wishes: [...all.flatMap(({ wishes }) => wishes), ...extraWishes(cluster, claims)],
    exchanged: all.flatMap(({ exchanged }) => exchanged),
  };
}

/**
 * A due or running expansion takes precedence over shrinking, because the free space is unknown until it
 * finishes.
 */
function exchanging(found: Wish, movesTo: string | undefined, shrink: Shrink | undefined): Wish {
  const wish = { ...found, ...(movesTo !== undefined && { movesTo }) };
  if (shrink === undefined || wish.isDue || wish.waitsFor !== undefined) return wish;
  const { toBytes, waitsFor } = shrink;
  return waitsFor === undefined
    ? { ...wish, wantedBytes: toBytes, shrinks: true }
    : { ...wish, isStuck: true, shrinks: true, waitsFor };
}

/** The usage of extra volumes is not measured, so only the spec expands them. Pure. */
function extraWishes(cluster: Cluster, claims: readonly Claim[]): readonly Wish[] {
  const members = membersOf(cluster).filter(({ kind }) => kind !== "witness");
  return members.flatMap(({ name: instance, group, ordinal }) =>
    extraVolumes(groupCluster(cluster, group, ordinal).spec.storage).flatMap(({ name: extra, size }) => {
      const claim = claims.find(({ metadata }) => metadata.name === names.extraVolume(instance, extra));
      const volume = claim && volumeOf(claim, { instance, group, extra });
      return volume ? [wishOf(volume, { sizeBytes: parseQuantity(size) })] : [];
    }),
  );
}

/** Returns whether the StatefulSet still has to be recreated for a newly requested StorageClass. */
async function isToMove({ kube, namespace }: Context, own: Cluster, volume: Volume): Promise<boolean> {
  const { storageClass } = own.spec.storage;
  if (storageClass === undefined || storageClass === volume.storageClass) return false;
  const ref = { apiVersion: "apps/v1", kind: "StatefulSet", namespace, name: volume.instance };
  const set = await kube.get<StatefulSet>(ref);
  return set !== undefined && otherClass(set, own) !== undefined;
}

function isExchanged(claim: Claim | undefined, { spec }: Cluster): boolean {
  const { deletionTimestamp, annotations } = claim?.metadata ?? {};
  const asked = notedBytes(annotations?.[ANNOTATION.specSize]) ?? 0;
  const isOther = annotations?.[ANNOTATION.movesTo] !== undefined || asked > parseQuantity(spec.storage.size);
  return deletionTimestamp !== undefined && isOther;
}

/**
 * Returns the space that a clone needs: the primary's data without any pre-restore data. Undefined if
 * unknown.
 */
function dataOf({ disk }: Partial<MemberStatus> = {}): number | undefined {
  return disk?.ownBytes === undefined
    ? undefined
    : Math.min(usedBytes(disk), disk.ownBytes) - (disk.formerBytes ?? 0);
}
