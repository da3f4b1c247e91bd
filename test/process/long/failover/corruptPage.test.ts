/** Tests how complete agents react when InnoDB reads a damaged page. */
import { readFileSync } from "node:fs";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readCorruptionRecord } from "../../../../agent/mysqld/storage/corruptionRecord";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import {
  DAMAGED_PAGE,
  buildVictimScanSql,
  buildVictimTableSql,
  damagePage,
} from "../../../kit/faults/corruptPage";
import type { LoopbackCluster, LoopbackInstance } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { sleep, waitUntil } from "../../../kit/waits";
import { startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";
import { startWritableCluster, switchOverTo, waitForRoles } from "../../../kit/faults/stalls";
import { NO_DATA_LOSS, checkDataIntegrity, runFaultUnderWrites } from "../../../kit/clients/loopbackWriters";

const TABLE = "app.victim";
/** The tests decide when the page is read. */
const config = { innodb_buffer_pool_load_at_startup: "OFF", innodb_print_all_deadlocks: "ON" };
/** Longer than the agent needs to read the error log and to start a switchover. */
const OBSERVATION_MS = 3_000;

const startCluster = (members: number): Promise<LoopbackCluster> =>
  startWritableCluster({ subnet: 92, members, config, ...RELAXED_FAILOVER_TIMING });
const getDatadir = ({ directory }: LoopbackInstance): string => join(directory, "data/mysql");

async function createTable(cluster: LoopbackCluster): Promise<void> {
  const primary = await cluster.waitForPrimary();
  for (const statement of buildVictimTableSql(TABLE)) await primary.sql(statement);
  for (const member of cluster.instances)
    await waitUntil("the rows", async () => (await member.sql(`SELECT 1 FROM ${TABLE} LIMIT 1`)).length > 0);
}

async function damage(cluster: LoopbackCluster, member: LoopbackInstance): Promise<void> {
  await member.terminate();
  await damagePage(getDatadir(member), TABLE);
  await member.start();
  await cluster.waitForPrimary();
}

async function readSpaceId(member: LoopbackInstance): Promise<number> {
  const [row] = await member.sql(
    "SELECT space id FROM information_schema.innodb_tablespaces WHERE name = 'app/victim'",
  );
  return Number(row?.["id"]);
}

/** Reads the page as a read-ahead does, which mysqld survives. */
async function readPageInBackground(member: LoopbackInstance): Promise<void> {
  const list = `${await readSpaceId(member)},${DAMAGED_PAGE}\n`;
  await writeFile(join(getDatadir(member), "ib_buffer_pool"), list);
  await member.sql("SET GLOBAL innodb_buffer_pool_load_now=ON");
}

/** The report of the deadlock quotes `text` with its line breaks. */
async function provokeDeadlock(member: LoopbackInstance, text: string): Promise<void> {
  const clients = [await member.connect(), await member.connect()];
  const lock = (id: number): string => `UPDATE ${TABLE} SET payload = '${text}' WHERE id = ${id}`;
  for (const [index, client] of clients.entries()) {
    await client.query("BEGIN");
    await client.query(lock(1 + index));
  }
  await Promise.allSettled(clients.map((client, index) => client.query(lock(2 - index))));
  for (const client of clients) client.destroy();
}

const waitForCorruption = (member: LoopbackInstance): Promise<unknown> =>
  waitUntil("the table's name", async () => (await member.status()).corruption?.tables[0] === TABLE);

const waitForOutOfService = (member: LoopbackInstance): Promise<unknown> =>
  waitUntil(`${member.name} to reject clients`, async () => {
    const { ready, phase } = await member.status();
    const outcome = await member.connect().then((connection) => connection.end(), String);
    return !ready && phase.startsWith("its data is corrupt") && /offline/.test(outcome ?? "");
  });

/** Purged binary logs make a stopped member clone over its data. The first of `others` is the primary. */
async function purgeMissedLogs(others: readonly LoopbackInstance[]): Promise<void> {
  await others[0]?.sql("CREATE TABLE app.missed (id INT PRIMARY KEY)");
  for (const other of others)
    await waitUntil("the purge", async () => {
      await other.sql("SELECT 1 FROM app.missed");
      await other.sql("FLUSH BINARY LOGS");
      await other.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
      return (await other.sql("SHOW BINARY LOGS")).length === 1;
    });
}

/** Marks two of three members, clones the third from them, and repairs all by dropping the table. */
async function expectInheritedMark(cluster: LoopbackCluster, { keepsData = false } = {}): Promise<void> {
  await createTable(cluster);
  const [first, second, recipient] = cluster.instances;
  for (const donor of [first, second]) await damage(cluster, donor);
  if ((await cluster.waitForPrimary()) !== first) await switchOverTo(cluster, first);
  await recipient.terminate();
  await purgeMissedLogs([first, second]);
  for (const donor of [second, first]) {
    await readPageInBackground(donor);
    await waitForCorruption(donor);
  }
  // A Raft member does not give up its data for that of an open, corrupt leader.
  if (!keepsData) {
    await rm(getDatadir(recipient), { recursive: true });
    await mkdir(getDatadir(recipient));
  }
  await recipient.start();
  await waitForCorruption(recipient);
  await waitForOutOfService(recipient);
  expect(readFileSync(recipient.logFile, "utf8")).not.toContain("MY-011906");
  // The primary may have handed over before it learned that no member is intact.
  await waitUntil("the table to be dropped", () =>
    Promise.any(cluster.instances.map((member) => member.sql(`DROP TABLE ${TABLE}`))),
  );
  await cluster.waitForPrimary();
  expect((await recipient.status()).corruption).toBeUndefined();
}

test("a sole primary that crashes on a corrupt page keeps serving, remembers the table and forgets it once it is dropped", async () => {
  const cluster = await startCluster(1);
  const { primary } = await waitForRoles(cluster);
  await createTable(cluster);
  await damage(cluster, primary);
  const { term } = await primary.status();
  // InnoDB may retry for over a minute before it aborts. The paused agent sees nothing until the crash.
  const [agent, mysqld] = [await primary.agentPid(), await primary.mysqldPid()];
  process.kill(agent, "SIGSTOP");
  const scan = primary.sql(buildVictimScanSql(TABLE)).catch(String);
  await waitUntil("InnoDB's error", () => readFileSync(primary.logFile, "utf8").includes("MY-011906"));
  process.kill(mysqld, "SIGKILL");
  await scan;
  process.kill(agent, "SIGCONT");
  await cluster.waitForPrimary({ above: term });
  await waitForCorruption(primary);
  const { corruption } = await primary.status();
  await primary.kill();
  await primary.start();
  await cluster.waitForPrimary();
  expect((await primary.status()).corruption).toEqual(corruption);
  const client = await primary.connect();
  await client.query("CREATE TABLE app.other (id INT PRIMARY KEY)");
  await client.query(`DROP TABLE ${TABLE}`);
  await client.end();
  await waitUntil("the repair", async () => (await primary.status()).corruption === undefined);
});

test("neither a statement that imitates InnoDB in a deadlock report nor a repaired torn page counts as corruption", async () => {
  const cluster = await startCluster(1);
  const { primary, term, mysqldPid } = await waitForRoles(cluster);
  await createTable(cluster);
  const space = await readSpaceId(primary);
  const forged = [DAMAGED_PAGE, 4_000_000].map(
    (page) =>
      `2026-01-01T00:00:00.000000Z 9 [ERROR] [MY-011906] [InnoDB] Database page corruption on disk or a failed file read of page [page id: space=${space}, page number=${page}].`,
  );
  await provokeDeadlock(primary, `\n${forged.join("\n")}\n`);
  await waitUntil("the deadlock report", () => readFileSync(primary.logFile, "utf8").includes("=4000000"));
  process.kill(mysqldPid, "SIGKILL");
  await cluster.waitForPrimary({ above: term });
  expect((await primary.status()).lastEnd?.errors).toEqual(expect.arrayContaining(forged));
  await sleep(OBSERVATION_MS);
  expect(await primary.status()).toMatchObject({ ready: true, term: term + 1 });
  expect((await primary.status()).corruption).toBeUndefined();

  // The flush leaves a copy of the page in the doublewrite buffer.
  await primary.sql(`UPDATE ${TABLE} SET payload = REPEAT('z', 1000)`);
  await primary.sql(`FLUSH TABLES ${TABLE} FOR EXPORT`);
  await primary.kill();
  await damagePage(getDatadir(primary), TABLE);
  await primary.start();
  await cluster.waitForPrimary();
  expect(await primary.sql(buildVictimScanSql(TABLE))).toEqual([{ bytes: "900000" }]);
  await sleep(OBSERVATION_MS);
  expect((await primary.status()).corruption).toBeUndefined();
});

test("a corrupt primary hands over if failover is automatic, rejects clients, loses the next election and is intact after a clone", async () => {
  const cluster = await startCluster(3);
  await createTable(cluster);
  const { primary: first, replicas } = await waitForRoles(cluster);
  const [victim = first] = replicas;
  await damage(cluster, victim);
  await switchOverTo(cluster, victim);
  const { term } = await victim.status();
  await cluster.putIntent({ autoFailover: false });
  const { writers } = await runFaultUnderWrites(cluster, "corrupt", async () => {
    await readPageInBackground(victim);
    await waitForCorruption(victim);
    await sleep(OBSERVATION_MS);
    expect(await victim.status()).toMatchObject({ role: "primary", ready: true, term });
    await cluster.putIntent({ autoFailover: true });
    await waitForOutOfService(victim);
  });
  const successor = await cluster.waitForPrimary({ above: term, ready: 2 });
  const refusal = await successor.requestAgent("POST", "/v1/transfer", { to: victim.name, reason: "test" });
  expect(refusal.body).toContain(`${victim.name} has corrupt data`);

  const { term: later } = await successor.status();
  await successor.kill();
  const survivor = await cluster.waitForPrimary({ above: later, ready: 1 });
  expect([survivor.name, (await survivor.status()).term]).toEqual([
    cluster.instances.find((one) => one !== victim && one !== successor)?.name,
    later + 1,
  ]);
  await successor.start();
  await cluster.waitForPrimary({ ready: 2 });

  await victim.kill();
  await purgeMissedLogs([survivor]);
  await victim.start();
  await cluster.waitForPrimary();
  expect((await victim.status()).corruption).toBeUndefined();
  expect(await victim.sql(buildVictimScanSql(TABLE))).toEqual([{ bytes: "900000" }]);
  expect(await checkDataIntegrity(cluster, survivor, writers)).toEqual(NO_DATA_LOSS);
});

testInNamespace(
  "a group's corrupt primary hands over and rejects clients, and a joining member clones the intact one",
  async () => {
    const { cluster, primary: first } = await startGroupCluster({ config });
    await cluster.putIntent({ initialised: true });
    await createTable(cluster);
    const victim = cluster.instances.find((one) => one !== first) ?? first;
    await damage(cluster, victim);
    await switchOverTo(cluster, victim);
    const { term } = await victim.status();
    await readPageInBackground(victim);
    await waitForOutOfService(victim);
    const primary = await cluster.waitForPrimary({ above: term, ready: 2 });
    const joiner = cluster.instances.find((one) => one !== victim && one !== primary) ?? first;
    await joiner.terminate();
    for (const member of [victim, primary]) {
      await member.sql("FLUSH BINARY LOGS");
      await member.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
    }
    await joiner.wipe();
    await cluster.sendIntent(joiner);
    await waitUntil("the member", async () => (await joiner.status()).ready, 120_000);
    const [clone] = await joiner.sql("SELECT source FROM performance_schema.clone_status");
    expect(clone?.["source"]).toContain(primary.host);
    expect(await joiner.sql(buildVictimScanSql(TABLE))).toEqual([{ bytes: "900000" }]);
  },
);

test("a clone inherits the mark of its donor, until the table is dropped", async () => {
  await expectInheritedMark(
    await startWritableCluster({ subnet: 92, members: 3, config, ...RELAXED_FAILOVER_TIMING }),
  );
});

testInNamespace("a clone inherits the mark in a group, until the table is dropped", async () => {
  const { cluster } = await startGroupCluster({ config });
  await cluster.putIntent({ initialised: true });
  await expectInheritedMark(cluster, { keepsData: true });
});

test("a cluster that is cloned from a damaged primary starts with a mark for that table alone", async () => {
  const cluster = await startCluster(1);
  const { primary } = await waitForRoles(cluster);
  await createTable(cluster);
  await damage(cluster, primary);
  const data = join(cluster.directory, "copy");
  await mkdir(data);
  const job = prepareBackupJobConfig(cluster, primary, {
    store: getDirectoryStore(cluster),
    uid: "10000002",
  });
  const source = { ...job.source, serves: "primary" };
  const { result } = await startBackupJobProcess(cluster.directory, "clone", { ...job, source, data }).exit;
  expect(result).toHaveProperty("gtids");
  expect(readCorruptionRecord(join(data, "mysql"))?.tablespaces).toEqual([
    { space: await readSpaceId(primary) },
  ]);
});

test("a failed backup marks only the member that stores the page, and a clone uses the required donor", async () => {
  const cluster = await startCluster(3);
  await createTable(cluster);
  const {
    primary,
    replicas: [victim, intact],
  } = await waitForRoles(cluster);
  await damage(cluster, victim);
  const job = prepareBackupJobConfig(cluster, victim, { store: getDirectoryStore(cluster), uid: "10000001" });
  const { result } = await startBackupJobProcess(cluster.directory, "backup", job).exit;
  const page = "corruption" in result ? result.corruption?.suspectPage : undefined;
  expect(page).toMatchObject({ file: "app/victim.ibd" });
  expect((await victim.status()).corruption).toBeUndefined();

  // To the intact member, this looks like damage in the Job's copy.
  const statuses = [await victim.status(), await intact.status()];
  await cluster.putIntent({
    suspectPages: Object.fromEntries(statuses.map(({ serverUuid = "" }) => [serverUuid, page!])),
    donors: { [victim.name]: primary.name },
  });
  await waitForCorruption(victim);
  await waitUntil("the comparison", () =>
    readFileSync(intact.logFile, "utf8").includes("does not store the damaged page"),
  );
  expect((await intact.status()).corruption).toBeUndefined();

  // The leader offers the intact replica.
  await victim.kill();
  await purgeMissedLogs([primary]);
  await victim.start();
  await cluster.waitForPrimary();
  const [clone] = await victim.sql("SELECT source FROM performance_schema.clone_status");
  expect(clone?.["source"]).toContain(primary.host);
  expect((await victim.status()).corruption).toBeUndefined();
});
