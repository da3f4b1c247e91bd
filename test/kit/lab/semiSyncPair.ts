/** A writable primary and one replica that must acknowledge every commit, for fencing and semi-sync tests. */
import type { Connection } from "mysql2/promise";
import type { MysqldLab, LabMember } from "./mysqldLab";
import { waitUntil } from "../waits";
import { startFirstTerm, type LabFollowAction } from "./firstTerm";

export interface SemiSyncPair {
  readonly leader: LabMember;
  readonly replica: LabMember;
  /** The `follow` action that the replica ran, with acknowledgements enabled. */
  readonly followAction: LabFollowAction;
}

/** Starts both members in an empty lab and creates the table `app.t (id)`. */
export async function startSemiSyncPair(lab: MysqldLab): Promise<SemiSyncPair> {
  // A slow machine must not get mysqld killed. Without the write probe, only a nudge releases a commit.
  const limits = {
    fenceTimeoutMs: 20_000,
    readOnlyTimeoutMs: 20_000,
    stallTimeoutMs: 1_500,
    probeIntervalMs: 600_000,
  };
  const leader = await lab.memberWithData(1, { graceMs: 600_000, limits });
  const replica = await lab.memberWithData(2);
  const followAction = await startFirstTerm(leader, [replica]);
  await leader.mysql.setWatchdogArmed(true);
  await leader.sql("CREATE TABLE app.t (id INT PRIMARY KEY)");
  return { leader, replica, followAction };
}

export interface BlockedCommits {
  /** The result of each client's commit: "OK" or "error". */
  readonly results: readonly string[];
  /** Resolves when every client has a result. */
  readonly done: Promise<unknown>;
}

/** Stops the replica's receiver and resolves once each client has a commit waiting for acknowledgement. */
export async function startBlockedCommits(
  { leader, replica }: SemiSyncPair,
  clients: Connection[],
): Promise<BlockedCommits> {
  await replica.run(1, { name: "stopReceiver" });
  const results: string[] = [];
  const done = Promise.all(
    clients.map((client, at) =>
      client.query(`INSERT INTO app.t VALUES (${at + 1})`).then(
        () => results.push("OK"),
        () => results.push("error"),
      ),
    ),
  );
  await waitUntil("waiting commits", async () => {
    const list = await leader.sql("SHOW PROCESSLIST");
    const states = list.filter((row) => /semi-sync ACK|handler commit/.test(String(row["State"])));
    return states.length >= clients.length;
  });
  return { results, done };
}
