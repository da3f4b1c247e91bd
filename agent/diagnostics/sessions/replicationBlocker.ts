/** Names the session that blocks replication on the leader of a replica cluster. */
import type { RootBlocker, Session } from "../../../api/wire/sessions";
import { APPLIER_USER } from "../../replicaCluster/blockingSessions";
import { describeRootBlocker } from "./blocker";
import { readSessions } from "./list";

/** Returns undefined if the applier's threads only wait for each other. @param sessions in tree order */
export function findReplicationBlocker(sessions: readonly Session[]): RootBlocker | undefined {
  const waits: { readonly root: Session; readonly waiter: Session }[] = [];
  let root: Session | undefined;
  for (const session of sessions) {
    if (session.depth === 0) root = session;
    else if (root && session.isProtected) waits.push({ root, waiter: session });
  }
  // MySQL names no holder for a table flush, or without the Performance Schema.
  if (waits.length === 0) return { waiting: 1, description: "a lock whose holder is unknown" };
  const found = waits.find((wait) => wait.root.user !== APPLIER_USER);
  return found && describeRootBlocker(found.root, found.waiter, waits.length);
}

/** @throws the server's error */
export const readReplicationBlocker = async (
  ...source: Parameters<typeof readSessions>
): Promise<RootBlocker | undefined> => findReplicationBlocker((await readSessions(...source)).sessions);
