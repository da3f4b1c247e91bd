/**
 * Promotion of a cluster that replicates from an external server. The user makes that server read-only. The
 * primary detects this, applies the remaining transactions and opens for writes (agent/site/outside.ts). A
 * forced promotion does not wait, provided that the external server is not seen to be writable.
 */
import { errorText } from "../../api/kinds/errorText";
import { outsideName } from "../../api/kinds/outside";
import { countGtid, formatGtidSet, parseGtidSet, subtractGtid } from "../../api/mysql/gtid";
import { WANTED_MS, type SiteAnswer, type SiteRequest } from "../../api/wire/site";
import { formatCount } from "../../lib/formatCount";
import { clusterRef, ownLeader } from "../run/otherCluster";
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
import { lossOf } from "./lostSite";
import type { RecordStatus, StepNow } from "./record";

const CUT = "cut over";
/** How long a check waits for the transactions that the source had when the check began. */
const CATCH_UP_MS = 5_000;
/** The longest GTID set that is printed in full. */
const GTIDS_SHOWN_MAX = 200;

type Effect = "check" | "wait" | "force" | "stop" | "finish";

const step = (phase: StepNow["phase"], loss?: string): readonly StepNow[] => [
  { name: CUT, phase, message: loss },
];
/**
 * The possible data loss of a forced promotion, which cannot be determined once the cluster accepts writes.
 */
const recordedLoss = (situation: Situation): string | undefined => recorded(situation, CUT)?.message;
const sourceOf = (situation: Situation): string => beforeOf(situation, "outside") ?? "";
const takesWrites = ({ members }: Situation): boolean => members.leader?.site?.phase === "writes";

export const isCutOver = ({ before }: RecordStatus): boolean => before?.["outside"] !== undefined;

export const cutOver: Procedure<object, Effect> = {
  begin({ cluster, members }) {
    if (members.leader?.site === undefined)
      return { waitsFor: "the initial copy to finish and a primary to be elected" };
    return { steps: step("Pending"), before: { outside: outsideName(cluster.spec.replicaOf) } };
  },
  next(situation) {
    const { checkOnly, mode } = situation.operation.spec.promote ?? {};
    if (checkOnly === true) return { steps: step("Running"), effect: "check" };
    if (takesWrites(situation)) return done(situation);
    return { steps: step("Running", recordedLoss(situation)), effect: mode === "forced" ? "force" : "wait" };
  },
  isWhole: ({ steps = [] }) => steps.every(({ phase }) => phase === "Pending"),
  cancel: (situation) =>
    takesWrites(situation) ? cutOver.next(situation) : { steps: step("Running"), effect: "stop" },
  // The operation ends only after the primary is told to stop, because it may be opening for writes right
  // now.
  giveUp: () => ({ end: undefined, effect: "stop" }),
  async act(context, situation, effect) {
    if (effect === "finish")
      return void (await context.kube.patch(clusterRef(context), { spec: { replicaOf: null } }));
    const { leader } = situation.members;
    const own = leader && ownLeader(context, leader.name);
    const unanswered = (why: string): Decision<Effect> =>
      effect === "stop"
        ? { steps: step("Failed"), end: unsure(situation, why) }
        : waits(why, recordedLoss(situation));
    if (!own) return unanswered("this cluster to have a primary");
    return carryOut(effect, { situation, order: (request) => own.order(request) }).catch((error: unknown) =>
      unanswered(`the primary to accept the request: ${errorText(error)}`),
    );
  },
};

const waits = (waitsFor: string, loss?: string): Decision<Effect> => ({
  steps: step("Running", loss),
  waitsFor,
});

function done(situation: Situation): Decision<Effect> {
  const { name } = situation.cluster.metadata;
  const loss = recordedLoss(situation);
  const lost = loss === undefined ? "" : ` Possible data loss: ${loss}`;
  const end = succeeded(
    `Promoted ${name}: it now accepts writes and no longer replicates from ${sourceOf(situation)}. Keep that server read-only. To be able to fail back, make it replicate from this cluster now (docs/migration.md).${lost}`,
  );
  return { steps: step("Succeeded", loss), effect: "finish", end };
}

interface Acting {
  readonly situation: Situation;
  order(request: SiteRequest): Promise<SiteAnswer>;
}

async function carryOut(effect: Exclude<Effect, "finish">, acting: Acting): Promise<Decision<Effect>> {
  const { situation, order } = acting;
  if (effect === "check") return check(acting);
  if (effect === "force") return force(acting);
  const { status, outside, missing } = await order({
    do: "cutOver",
    forMs: effect === "wait" ? WANTED_MS : 0,
  });
  if (status.phase !== "follows") return waits("the primary to open for writes");
  if (effect === "stop") return { steps: step("Skipped"), end: givenUp(situation) };
  if (status.problem !== undefined) return waits(`replication to resume: ${status.problem}`);
  if (outside?.open !== undefined) return waits(outside.open);
  return waits(
    missing > 0
      ? `at least ${formatCount(missing, "remaining transaction")} to be applied`
      : `${sourceOf(situation)} to stop committing transactions`,
  );
}

function givenUp(situation: Situation): Decision["end"] {
  const { cancel, timeout } = situation.operation.spec;
  const rest = `This cluster is still a replica. If you made ${sourceOf(situation)} read-only, make it writable again.`;
  return cancel === true
    ? cancelled(`Cancelled. ${rest}`)
    : failed(`Timed out after ${timeout}. ${rest}`, "TimedOut");
}

/**
 * Ends the operation without the primary's confirmation, because a queued operation may be needed to restore
 * a primary.
 */
const unsure = (situation: Situation, why: string): Decision["end"] =>
  failed(
    `The promotion was aborted while waiting for ${why}. Wait at least ${WANTED_MS / 1_000} s, and make ${sourceOf(situation)} writable again only if status.replicaOf.state is Following.`,
  );

/** Compares GTID sets, because one reading of the channel's state can look healthy when it is not. */
async function check({ situation, order }: Acting): Promise<Decision<Effect>> {
  const { outside, status: before } = await order({ do: "ask", check: true });
  const { obstacles = [], notes = [], open, gtids = "" } = outside ?? {};
  const { status, gtids: executed } = await order({ do: "await", gtids, forMs: CATCH_UP_MS });
  const problem = status.problem ?? before.problem;
  const all = [
    ...(problem === undefined ? [] : [`Replication is not running: ${problem}.`]),
    ...describeUnread(outside),
    ...describeMissing(gtids, executed),
    ...obstacles,
  ];
  if (all.length > 0) return { steps: step("Skipped"), end: failed(all.join(" "), "Refused") };
  const behind = `It has applied every transaction that ${sourceOf(situation)} had when the check began. To compare all rows with that server, run a verify operation.`;
  const next = open === undefined ? [] : [`A promotion would wait for ${open}.`];
  const result = [`${situation.cluster.metadata.name} can be promoted.`, behind, ...next, ...notes];
  return { steps: step("Skipped"), end: succeeded(result.join(" ")) };
}

/** When no endpoint answers, the source's GTID set is empty, and every cluster would seem to have reached it. */
const describeUnread = (outside: SiteAnswer["outside"]): string[] =>
  outside?.gtids === "" && !outside.isWritable && outside.open !== undefined
    ? [`The source's GTID set is unknown. A promotion would wait for ${outside.open}.`]
    : [];

function describeMissing(source: string, executed: string): string[] {
  const missing = subtractGtid(parseGtidSet(source), parseGtidSet(executed));
  if (missing.size === 0) return [];
  const text = formatGtidSet(missing);
  const shown = text.length > GTIDS_SHOWN_MAX ? `${text.slice(0, GTIDS_SHOWN_MAX)}…` : text;
  return [
    `After ${CATCH_UP_MS / 1_000} s, this cluster is still missing at least ${formatCount(countGtid(missing), "transaction")} from the source (${shown}). Keep the source writable, and check again when the cluster has caught up.`,
  ];
}

async function force({ situation, order }: Acting): Promise<Decision<Effect>> {
  const { members, operation, cluster, now } = situation;
  const source = sourceOf(situation);
  const refused = (why: string): Decision<Effect> => ({
    steps: step("Skipped"),
    end: failed(why, "Refused"),
  });
  const { status, outside, gtids } = await order({ do: "ask", check: false });
  if (status.phase !== "follows" || !members.leader)
    return waits("the primary to open for writes", recordedLoss(situation));
  if (outside?.isWritable === true)
    return refused(
      `${source} is reachable and accepts writes. Use a planned promotion, which loses no data.`,
    );
  const site = { ...status, missingGtids: [status.missingGtids, outside?.gtids].join(",") };
  const loss = lossOf({ ...members.leader, executed: gtids, site }, { answers: [] }, now);
  if (operation.spec.promote?.acceptDataLoss !== true) {
    const how = `Porpoise cannot keep ${source} read-only if it comes back. To proceed, retry with acceptDataLoss: true.`;
    return refused(`${cluster.metadata.name} can be promoted. Possible data loss: ${loss} ${how}`);
  }
  if (recordedLoss(situation) === undefined) return waits("the possible data loss to be recorded", loss);
  const taken = await order({ do: "take", epoch: status.epoch + 1 });
  return waits(
    taken.missing === 0
      ? "the primary to open for writes"
      : `the primary to apply ${formatCount(taken.missing, "received transaction")}`,
    loss,
  );
}
