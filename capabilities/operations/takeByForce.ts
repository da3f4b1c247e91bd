/**
 * Forced promotion of a replica cluster whose source is lost. The first step reports the possible data loss,
 * and the promotion follows only with `acceptDataLoss: true`. The source is deposed before this cluster opens
 * for writes, so that it stays read-only if it comes back (capabilities/sites/rejoin.ts).
 */
import { accessDenial, switchoverDenial } from "../../api/kinds/access";
import { depositionOf, formatDeposition } from "../../api/kinds/deposed";
import { errorText } from "../../api/kinds/errorText";
import { ANNOTATION } from "../../api/kinds/labels";
import { isByArchive, isFar } from "../../api/kinds/outside";
import { formatTakeover, takeoverOf } from "../../api/kinds/siteRole";
import { formatCount } from "../../lib/formatCount";
import { openMembers } from "../cluster/members/leadership";
import type { Context } from "../run/context";
import { clusterRef, ownLeader, placeIn } from "../run/otherCluster";
import {
  beforeOf,
  cancelled,
  failed,
  recorded,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import { askFarSite, askOther, lossOf, whyNotLost, type OtherNow } from "./lostSite";
import type { RecordStatus, StepNow } from "./record";
import { findThirdWriter } from "./thirdWriter";

const ASK = "ask what may be lost";
const TAKE = "depose the other, and take the writes";

/** A primary commits a heartbeat row every five seconds, even when it is idle. */
const SILENT_MS = 12_000;
/** A source that is still sending transactions after this long is not lost. */
const LISTENING_MS = 60_000;

interface Facts {
  readonly other: OtherNow;
  /** Which third cluster may be the writer, with the remedy. */
  readonly thirdWriter: string | undefined;
}
type Effect = "take" | "change places";
type Now = Situation & Facts;

const steps = (ask: StepNow["phase"], take: StepNow["phase"], loss?: string): readonly StepNow[] => [
  { name: ASK, phase: ask, ...(loss !== undefined && { message: loss }) },
  { name: TAKE, phase: take },
];

export const isForced = ({ steps: known = [] }: RecordStatus): boolean =>
  known.some(({ name }) => name === ASK);

const sourceOf = (situation: Situation): string =>
  beforeOf(situation, "source") ?? situation.cluster.status?.replicaOf?.source ?? "";
const formerWriterOf = (situation: Situation): string => beforeOf(situation, "writer") ?? "";
const epochOf = (situation: Situation): number => Number(beforeOf(situation, "epoch"));
const isBegun = (situation: Situation): boolean => recorded(situation, TAKE)?.phase !== "Pending";

export const takeByForce: Procedure<Facts, Effect> = {
  async read(context, situation) {
    const place = placeIn(sourceOf(situation));
    const other = place
      ? await askOther(context, place)
      : await askFarSite(context, situation.members.leader);
    return { other, thirdWriter: await findThirdWriter(context, other) };
  },
  begin(situation) {
    const { cluster, members, other } = situation;
    const { phase, epoch = 0, writer } = members.leader?.site ?? {};
    const source = sourceOf(situation);
    if (!members.leader) return { waitsFor: "this cluster to have a primary" };
    if ((phase !== "follows" && phase !== "returns") || writer === undefined || source === "")
      return {
        waitsFor: "this cluster to become a replica (it already accepts writes, or has never replicated)",
      };
    const known = [cluster, other.cluster].map((one) => (one && depositionOf(one)?.epoch) ?? 0);
    const theirs = [...other.answers.map(({ site }) => site), other.far?.status].map(
      (site) => site?.epoch ?? 0,
    );
    const next = Math.max(epoch, ...known, ...theirs) + 1;
    return { steps: steps("Pending", "Pending"), before: { source, writer, epoch: String(next) } };
  },
  next: (situation) => (isBegun(situation) ? take(situation) : ask(situation)),
  isWhole: ({ steps: known = [] }) => known.every(({ name, phase }) => name === ASK || phase === "Pending"),
  cancel: (situation) =>
    isBegun(situation)
      ? take(situation)
      : { steps: steps("Skipped", "Skipped"), end: cancelled("Cancelled. No data was discarded.") },
  act: (context, situation, effect) =>
    effect === "take" ? order(context, situation) : changePlaces(context, situation),
};

function ask(situation: Now): Decision<Effect> {
  const { cluster, members, operation, other, now } = situation;
  const { name } = cluster.metadata;
  const source = sourceOf(situation);
  const refused = (why: string, loss?: string): Decision<Effect> => ({
    steps: steps(loss === undefined ? "Skipped" : "Succeeded", "Skipped", loss),
    end: failed(why, "Refused"),
  });
  const obstacle =
    whyNotLost(other, { own: cluster, writer: formerWriterOf(situation) }) ?? situation.thirdWriter;
  if (obstacle !== undefined) return refused(obstacle);
  const { leader } = members;
  if (!leader?.site)
    return { steps: steps("Running", "Pending"), waitsFor: "this cluster to have a primary" };
  // The replication link may reach a source that the controller cannot reach.
  if ((leader.site.silentMs ?? Infinity) < SILENT_MS && openMembers(other.answers).length === 0) {
    // Transactions keep arriving from an archive even after its cluster is lost.
    const isOver =
      !leader.site.archive && now.getTime() - Date.parse(operation.status?.startTime ?? "") > LISTENING_MS;
    return isOver
      ? refused(
          `Transactions are still arriving from ${source}, so it is still running. Stop it before you force a promotion.`,
        )
      : {
          steps: steps("Running", "Pending"),
          waitsFor: `${SILENT_MS / 1_000} s without any transaction from ${source}, to confirm that it is down`,
        };
  }
  const loss = lossOf(leader, other, now);
  if (operation.spec.promote?.acceptDataLoss === true)
    return { steps: steps("Succeeded", "Running", loss), effect: "take" };
  const how = `Bring ${source} back, or retry with acceptDataLoss: true.`;
  return refused(`${name} can be promoted. Possible data loss: ${loss} ${how}`, loss);
}

const lossIn = (situation: Situation): string | undefined => recorded(situation, ASK)?.message;

function take(situation: Now): Decision<Effect> {
  const { phase, taken } = situation.members.leader?.site ?? {};
  const loss = lossIn(situation);
  if (phase !== "writes" || taken?.epoch !== epochOf(situation))
    return { steps: steps("Succeeded", "Running", loss), effect: "take" };
  const { name, namespace } = situation.cluster.metadata;
  const end = succeeded(
    `Promoted ${namespace}/${name}: it now accepts writes. Possible data loss: ${loss ?? ""}`,
  );
  return { steps: steps("Succeeded", "Succeeded", loss), effect: "change places", end };
}

async function order(context: Context, situation: Now): Promise<Decision<Effect>> {
  const { kube, cluster, clusterId: writer, name, namespace } = context;
  const { other, members } = situation;
  const epoch = epochOf(situation);
  const waits = (waitsFor: string): Decision<Effect> => ({
    steps: steps("Succeeded", "Running", lossIn(situation)),
    waitsFor,
  });
  const refused = (why: string): Decision<Effect> => ({
    steps: steps("Succeeded", "Failed", lossIn(situation)),
    end: failed(why, "Refused"),
  });
  if (situation.thirdWriter !== undefined) return refused(situation.thirdWriter);
  if (other.cluster && (depositionOf(other.cluster)?.epoch ?? 0) < epoch) {
    const denial = accessDenial(cluster, "replicate", other.cluster);
    if (denial) return waits(denial.waitsFor);
    const annotations = {
      [ANNOTATION.deposed]: formatDeposition({ epoch, writer, by: `${namespace}/${name}` }),
    };
    // If two replica clusters are promoted at once, only one of these patches succeeds.
    const { resourceVersion } = other.cluster.metadata;
    await kube.patch(clusterRef(other.cluster.metadata), { metadata: { resourceVersion, annotations } });
  }
  const rival = await recordTakeover(context, situation);
  if (rival !== undefined) return refused(rival);
  const leader = members.leader && ownLeader(context, members.leader.name);
  if (!leader) return waits("this cluster to have a primary");
  try {
    const { missing } = await leader.order({ do: "take", epoch });
    return waits(
      missing === 0
        ? "the primary to open for writes"
        : `the primary to apply ${formatCount(missing, "received transaction")}`,
    );
  } catch (error) {
    return waits(`the primary to accept the request: ${errorText(error)}`);
  }
}

/** Returns a refusal if another cluster is taking over from the same source. */
async function recordTakeover(context: Context, situation: Now): Promise<string | undefined> {
  const epoch = epochOf(situation);
  if (!placeIn(sourceOf(situation)) || takeoverOf(context.cluster)?.epoch === epoch) return undefined;
  const record = (value: string | null) =>
    context.kube.patch(clusterRef(context), { metadata: { annotations: { [ANNOTATION.tookOver]: value } } });
  await record(formatTakeover({ former: formerWriterOf(situation), epoch }));
  // Each promotion writes its record before it reads the others', so two cannot miss each other.
  const rival = await findThirdWriter(context, situation.other);
  if (rival !== undefined) await record(null);
  return rival;
}

/**
 * Updates both specs to match the new roles. The former source is patched only if the clusters trust each
 * other, as admission would require.
 */
async function changePlaces({ kube, cluster, name, namespace }: Context, { other }: Now): Promise<undefined> {
  const former = other.cluster;
  if (former && !switchoverDenial(cluster, former))
    await kube.patch(clusterRef(former.metadata), { spec: { replicaOf: { cluster: name, namespace } } });
  // The link to a remote source is kept, to learn which transactions the source discards when it rejoins.
  if (isFar(cluster.spec) && !isByArchive(cluster.spec)) return;
  await kube.patch(clusterRef(cluster.metadata), { spec: { replicaOf: null } });
}
