/**
 * The writes go from one cluster to the other, in steps that each leave nobody with two writers
 * (agent/site/interleavings.test.ts). Whoever carries them out may end at any of them: until the row is
 * written the former writer opens again by itself, and after it the new one does.
 */
import { formatGtidSet, parseGtidSet, subtractGtid, type GtidSet } from "../../api/mysql/gtid";
import { errorText } from "../../api/kinds/errorText";
import type { SiteLeader } from "../run/otherCluster";
import { findDivergence } from "./divergence";

export type HandedOver =
  | { readonly is: "done" }
  /** Nothing was closed: writers would wait for what the other lacks. `nearer`: it lacks less and less. */
  | { readonly is: "behind"; readonly missing: number; readonly nearer: boolean }
  /** As before: the former writer takes writes. `reason`: a sentence. */
  | { readonly is: "putBack"; readonly reason: string }
  /** The other is named, and opens as soon as it has heard of it. */
  | { readonly is: "named"; readonly reason: string };

/** The writer opens again after so long, whatever becomes of the rest. */
const CLOSED_MS = 10_000;
/** Of that, for what the other still lacks. */
const CATCH_UP_MS = 7_000;
/** What the other lacks has to fit in so long: writers wait for it. */
export const PAUSE_MS = 1_000;
/**
 * For one order that notes transactions; writes go on meanwhile, and other clusters wait for the controller.
 */
export const NOTE_MS = 3_000;
/** One that gets nearer may be near enough a moment later. */
const LOOKS = 3;

export async function handOver(
  from: SiteLeader,
  { leader: to, clusterId }: { readonly leader: SiteLeader; readonly clusterId: string },
): Promise<HandedOver> {
  try {
    const behind = await howFarBehind(from, to);
    if (behind !== undefined) return behind;
  } catch (error) {
    return { is: "putBack", reason: errorText(error) };
  }
  let own: string;
  try {
    const { gtids } = await from.order({ do: "close", forMs: CLOSED_MS });
    const { missing, gtids: has } = await to.order({ do: "await", gtids, forMs: CATCH_UP_MS });
    own = formatGtidSet(subtractGtid(parseGtidSet(has), parseGtidSet(gtids)));
    if (missing > 0)
      throw new Error(`it still lacked ${missing} transactions after ${CATCH_UP_MS / 1_000} s`);
  } catch (error) {
    await from.order({ do: "reopen" }).catch(() => undefined); // It does so by itself.
    return { is: "putBack", reason: errorText(error) };
  }
  return name(from, { leader: to, clusterId }, own);
}

async function name(
  from: SiteLeader,
  { leader: to, clusterId }: { readonly leader: SiteLeader; readonly clusterId: string },
  own: string,
): Promise<HandedOver> {
  try {
    const { gtids } = await from.order({ do: "give", to: clusterId, own });
    const { status } = await to.order({ do: "await", gtids, forMs: CATCH_UP_MS });
    return status.phase === "writes" ? { is: "done" } : { is: "named", reason: "it has not opened yet" };
  } catch (error) {
    return { is: "named", reason: errorText(error) };
  }
}

/**
 * While writes go on: how long the other needs for all that there is now is how long writers would wait for
 * it. undefined = less than a moment. @throws Error when it does not follow
 */
async function howFarBehind(from: SiteLeader, to: SiteLeader): Promise<HandedOver | undefined> {
  const lacked: number[] = [];
  for (let look = 0; look < LOOKS; look++) {
    const { gtids } = await from.order({ do: "await", gtids: "", forMs: 0 });
    const {
      status,
      missing,
      purged = "",
      gtids: executed,
    } = await to.order({ do: "await", gtids, forMs: PAUSE_MS });
    if (status.phase !== "follows") throw new Error(`it ${status.phase}, and does not follow`);
    if (missing === 0) {
      const divergence = await findDivergence(executed, from);
      if (divergence !== undefined) throw new Error(`it ${divergence}`);
      return notePurged(from, subtractGtid(parseGtidSet(purged), parseGtidSet(gtids)));
    }
    if (status.problem !== undefined) throw new Error(status.problem);
    lacked.push(missing);
  }
  const [first = 0, last = 0] = [lacked[0], lacked.at(-1)];
  return { is: "behind", missing: last, nearer: last < first };
}

/**
 * What the follower's agents wrote for themselves long ago is in none of its logs any more. Without these
 * GTIDs the former writer could never follow it. @throws Error while some are left
 */
async function notePurged(from: SiteLeader, purged: GtidSet): Promise<undefined> {
  if (purged.size === 0) return;
  const { missing } = await from.order({ do: "note", gtids: formatGtidSet(purged), forMs: NOTE_MS });
  if (missing > 0) throw new Error(`${missing} transactions of its agents are still to be noted here`);
}

/** What the other one does meanwhile, as the rest of a sentence; undefined = it takes the writes. */
export function whyNotOver(outcome: HandedOver): string | undefined {
  if (outcome.is === "done") return undefined;
  if (outcome.is === "named") return `may be the writer by now: ${outcome.reason}`;
  if (outcome.is === "putBack") return `does not take the writes yet: ${outcome.reason}`;
  const { missing, nearer } = outcome;
  const until = `takes the writes when the rest fits in a pause of ${PAUSE_MS / 1_000} s`;
  const trend = nearer ? "gets nearer" : "gets no nearer: let less be written for a while";
  return `lacks ${missing} transactions and ${until}. It ${trend}`;
}
