/**
 * DDL on a donor waits until the clone has left its page stage. A backup must
 * not delay a change of primary in that way.
 */
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { getReplicationAccount } from "../../../../agent/mysqld/sql";
import { getLastGtidNumber, parseGtidSet } from "../../../../api/mysql/gtid";
import { waitUntil } from "../../../kit/waits";
import { LAB_SECRETS, MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { startSemiSyncPair, type SemiSyncPair } from "../../../kit/lab/semiSyncPair";
import { ThrottledRelay } from "../../../kit/faults/throttledRelay";
import { createWideTable } from "../../../kit/lab/wideTable";
import { quoteString } from "../../../../api/mysql/quote";

const MIB = 2 ** 20;
const ACTION_TIMEOUT_MS = 15_000;

let lab: MysqldLab;
let pair: SemiSyncPair;
let recipient: LabMember;
let endClone: (() => Promise<void>) | undefined;
let clones = 0;

beforeAll(async () => {
  lab = await MysqldLab.open();
  pair = await startSemiSyncPair(lab);
  recipient = await lab.memberWithData(3);
  await recipient.startMysqld(1);
  await recipient.sql("SET GLOBAL super_read_only=OFF, GLOBAL clone_max_concurrency=1");
  await createWideTable(pair.leader);
}, 300_000);
afterEach(() => endClone?.());
afterAll(() => lab.close());

const listCloneSessions = (donor: LabMember): Promise<Record<string, unknown>[]> =>
  donor.sql("SELECT id FROM performance_schema.processlist WHERE command = 'clone'");

async function waitForStage(stage: string): Promise<void> {
  const sql = `SELECT 1 FROM performance_schema.clone_progress JOIN performance_schema.clone_status s USING (id)
    WHERE stage = '${stage}' AND clone_progress.state = 'In Progress' AND s.state = 'In Progress'`;
  await waitUntil(stage, async () => (await recipient.sql(sql)).length > 0, 60_000);
}

/** Starts a clone as a backup does, and slows it down once it is copying changed pages. */
async function startCloneInPageStage(donor: LabMember): Promise<void> {
  const relay = await ThrottledRelay.open({
    destination: lab.address(donor.id),
    sourceAddress: recipient.host,
  });
  const { host, port } = relay.address;
  const { username, password } = getReplicationAccount(LAB_SECRETS);
  const target = join(lab.directory, `copy${(clones += 1)}`);
  relay.bytesPerSecond = MIB;
  await recipient.sql(`SET GLOBAL clone_valid_donor_list='${host}:${port}'`);
  const ended = recipient
    .sql(
      `CLONE INSTANCE FROM ${username}@'${host}':${port} IDENTIFIED BY ${quoteString(password)} DATA DIRECTORY='${target}' REQUIRE SSL`,
    )
    .catch(() => undefined);
  endClone = async () => {
    relay.bytesPerSecond = Infinity;
    await ended;
    relay.close();
  };
  await waitForStage("FILE COPY");
  const writer = await pair.leader.connect(LAB_SECRETS.system, true);
  await writer.query("SET binlog_row_image=MINIMAL");
  await writer.query("UPDATE app.wide SET n = n + 1");
  writer.destroy();
  await donor.sql(`DO WAIT_FOR_EXECUTED_GTID_SET('${await pair.leader.executedGtids()}')`);
  await donor.sql("FLUSH TABLES app.wide FOR EXPORT");
  relay.bytesPerSecond = 32 * MIB;
  await waitForStage("PAGE COPY");
  relay.bytesPerSecond = MIB / 16;
}

/** Rebuilds a table on the primary, and resolves when the statement is stuck on the donor. */
async function startBlockedDdl(donor: LabMember): Promise<void> {
  const client = await pair.leader.connect(LAB_SECRETS.app);
  void client.query("ALTER TABLE app.t FORCE").catch(() => undefined);
  const isBlocked = async (): Promise<boolean> =>
    (await donor.sql("SHOW PROCESSLIST")).some((row) => String(row["State"]).startsWith("Waiting for clone"));
  await waitUntil("the blocked statement", isBlocked, 10_000);
}

test("a clone survives an election during which no DDL runs", async () => {
  const { replica, followAction } = pair;
  await startCloneInPageStage(replica);
  await replica.run(1, { name: "stopReceiver" });
  await replica.run(1, { name: "drain" });
  await replica.run(1, followAction);
  expect(await listCloneSessions(replica)).not.toEqual([]);
});

test("an elected replica applies DDL that was waiting for a clone", async () => {
  const { leader, replica } = pair;
  await startCloneInPageStage(replica);
  await startBlockedDdl(replica);
  await replica.run(1, { name: "stopReceiver" });
  await replica.run(1, { name: "drain" }, ACTION_TIMEOUT_MS);
  expect(await replica.executedGtids()).toBe(await leader.executedGtids());
});

test("a replica follows the new primary although its applier was waiting for a clone", async () => {
  const { replica, followAction } = pair;
  await replica.run(1, followAction);
  await startCloneInPageStage(replica);
  await startBlockedDdl(replica);
  await replica.run(1, { name: "stopReceiver" });
  expect(await replica.run(1, followAction, ACTION_TIMEOUT_MS)).toMatchObject({ type: "followed" });
});

test("a switchover between clusters does not wait for a clone that blocks the last transaction", async () => {
  const { leader } = pair;
  await startCloneInPageStage(leader);
  await startBlockedDdl(leader);
  const uuid = await leader.uuid();
  const gtids = `${uuid}:${getLastGtidNumber(parseGtidSet(await leader.executedGtids()), uuid) + 1}`;
  await leader.mysql.handleSiteRequest({ do: "await", gtids, forMs: ACTION_TIMEOUT_MS });
  expect(await leader.sql(`SELECT GTID_SUBSET('${gtids}', @@gtid_executed) done`)).toEqual([{ done: 1 }]);
});

test("a primary whose DDL waits for a clone is quiesced for a switchover without being killed", async () => {
  const { leader } = pair;
  await startCloneInPageStage(leader);
  await startBlockedDdl(leader);
  expect(await leader.run(1, { name: "quiesce" }, ACTION_TIMEOUT_MS)).toMatchObject({ type: "quiesced" });
});
