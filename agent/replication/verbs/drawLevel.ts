/**
 * Lets a replica catch up before a switchover, while clients can still write. Later, clients would have to
 * wait for the backlog or compete with it for CPU.
 */
import type { GtidText } from "../../../api/mysql/gtid";
import { READ_SETS, setsOf } from "../../mysqld/server";
import { untilExecuted } from "../../mysqld/sql";
import type { VerbContext } from "./context";

/** Half of the time that the primary allows for each step (agent/raft/prepareSwitchover.ts). */
const LIMIT_MS = 350;
/** An applier that executes everything received within this time has caught up. */
const LEVEL_MS = 20;

/**
 * Resolves when the applier has caught up or the time is up. It begins by waiting for `first`, which may not
 * have arrived yet.
 */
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
