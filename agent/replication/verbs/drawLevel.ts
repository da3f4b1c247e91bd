/**
 * Before a planned hand-over replicas apply what they are behind, while clients still write. Later these
 * would wait for it, or for the CPU that it takes.
 */
import type { GtidText } from "../../../api/mysql/gtid";
import { READ_SETS, setsOf } from "../../mysqld/server";
import { untilExecuted } from "../../mysqld/sql";
import type { VerbContext } from "./context";

/** Half of the time that the leader gives to each step (agent/raft/turnAhead.ts). */
const LIMIT_MS = 350;
/** An applier that takes no longer for all that has been received is level. */
const LEVEL_MS = 20;

/** Ends when it is level, or the time is up. `first`: waited for before that, since it has yet to arrive. */
export async function drawLevel({ batch }: Pick<VerbContext, "batch">, first: GtidText = ""): Promise<void> {
  const endsAt = performance.now() + LIMIT_MS;
  const receivedAfter = async (gtids: GtidText): Promise<GtidText> => {
    const seconds = Math.max(1, Math.ceil(endsAt - performance.now())) / 1_000;
    const [, ...sets] = await batch([untilExecuted(gtids, seconds), ...READ_SETS]);
    return setsOf(sets).retrieved;
  };
  let received = await receivedAfter(first);
  for (let from = performance.now(); from < endsAt; from = performance.now()) {
    received = await receivedAfter(received);
    if (performance.now() - from < LEVEL_MS) return;
  }
}
