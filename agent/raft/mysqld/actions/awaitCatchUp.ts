/**
 * Lets a replica catch up before a switchover, while clients can still write. Later, clients would have to
 * wait for the backlog or compete with it for CPU.
 */
import type { GtidText } from "../../../../api/mysql/gtid";
import { GTID_SETS_QUERIES, parseReplicaGtidSets } from "../../../mysqld/server";
import { buildWaitForGtidsQuery } from "../../../mysqld/sql";
import type { MysqldActionContext } from "./context";

/** Half of the time that the primary allows for each step (agent/raft/core/prepareSwitchover.ts). */
const TIMEOUT_MS = 350;
/** An applier that executes everything received within this time has caught up. */
const CAUGHT_UP_MS = 20;

/**
 * Resolves when the applier has caught up or the time is up. It begins by waiting for `first`, which may not
 * have arrived yet.
 */
export async function awaitApplierCatchUp(
  { batch }: Pick<MysqldActionContext, "batch">,
  first: GtidText = "",
): Promise<void> {
  const endsAt = performance.now() + TIMEOUT_MS;
  const waitAndReadReceived = async (gtids: GtidText): Promise<GtidText> => {
    const seconds = Math.max(1, Math.ceil(endsAt - performance.now())) / 1_000;
    const [, ...sets] = await batch([buildWaitForGtidsQuery(gtids, seconds), ...GTID_SETS_QUERIES]);
    return parseReplicaGtidSets(sets).retrieved;
  };
  let received = await waitAndReadReceived(first);
  for (let from = performance.now(); from < endsAt; from = performance.now()) {
    received = await waitAndReadReceived(received);
    if (performance.now() - from < CAUGHT_UP_MS) return;
  }
}
