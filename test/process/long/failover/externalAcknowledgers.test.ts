/**
 * External semi-synchronous replicas cannot stand in for voters (I6), with and without the Performance Schema.
 * Each cluster starts with the agents of 0.3.0, which have the defect, and is repaired by replacing them.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { buildSetLoginDelaysSql } from "../../../../agent/raft/mysqld/acknowledgers/loginDelays";
import {
  BINLOG_PASSWORD,
  BinlogClient,
  buildBinlogAccountStatements,
  type BinlogClientOptions,
} from "../../../kit/clients/binlogClient";
import { LoopbackCluster, LOOPBACK_PORTS, type LoopbackInstance } from "../../../kit/process/cluster";
import { TEST_MYSQL_ACCOUNTS } from "../../../kit/process/instance";
import { TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { sleep, waitUntil } from "../../../kit/waits";
import { ExternalTestServer } from "../../../kit/migration/externalServer";
import { freezeProcess } from "../../../kit/faults/freeze";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

const INIT_CONNECT = "SET @greeting = 'a;b'";
const MEMBER_LOGIN = { user: "porpoise_repl", password: TEST_MYSQL_ACCOUNTS.system.password };
let directory: string;
let external: ExternalTestServer;
let cluster: LoopbackCluster;
let primary: LoopbackInstance;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "porpoise-external-"));
  external = await ExternalTestServer.start(TESTED_MYSQL_SERIES, { directory, port: 23_461 });
  await external.run([
    "INSTALL PLUGIN rpl_semi_sync_replica SONAME 'semisync_replica.so'",
    "SET GLOBAL enforce_gtid_consistency=ON",
    // MySQL 9.7 starts with GTIDs. Earlier series have to go there one step at a time.
    ...["OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"].map(
      (mode) => `SET GLOBAL gtid_mode=IF(@@gtid_mode = 'ON', 'ON', '${mode}')`,
    ),
  ]);
});
afterAll(async () => {
  await external.close();
  await rm(directory, { recursive: true });
});

const replicate = (
  source: LoopbackInstance,
  semiSync: "ON" | "OFF",
  { user = "cdc", password = BINLOG_PASSWORD } = {},
) =>
  external.run([
    "STOP REPLICA",
    "RESET REPLICA ALL",
    `SET GLOBAL rpl_semi_sync_replica_enabled=${semiSync}`,
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST='${source.host}', SOURCE_PORT=${LOOPBACK_PORTS.mysql}, SOURCE_SSL=1,
      SOURCE_USER='${user}', SOURCE_PASSWORD='${password}', SOURCE_AUTO_POSITION=1, SOURCE_CONNECT_RETRY=1`,
    "START REPLICA IO_THREAD",
  ]);

async function receiverStatus() {
  const connection = await external.connect();
  const [[row]] = await connection.query<RowDataPacket[]>("SHOW REPLICA STATUS");
  connection.destroy();
  return {
    running: row?.["Replica_IO_Running"],
    error: row?.["Last_IO_Error"],
    gtids: row?.["Retrieved_Gtid_Set"],
  };
}

async function expectReceiverToStop() {
  await waitUntil(
    "the external replica stops",
    async () => (await receiverStatus()).running === "No",
    30_000,
  );
  expect((await receiverStatus()).error).toContain("fatal error 1236");
}

const semiSyncClients = async (instance: LoopbackInstance) =>
  Number((await instance.sql("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_clients'"))[0]?.["Value"]);
const reportedUsers = async () =>
  ((await primary.status()).externalAcknowledgers ?? []).map(({ user }) => user);
const replicas = () => cluster.instances.filter((instance) => instance !== primary);
/** The connection IDs of the dump threads that serve the voting replicas. */
async function listMemberConnections(): Promise<number[]> {
  const hosts = replicas().map(({ host }) => host);
  const sessions = await primary.sql("SHOW PROCESSLIST");
  return sessions
    .filter((row) => String(row["Command"]).startsWith("Binlog Dump"))
    .filter((row) => hosts.includes(String(row["Host"]).replace(/:\d+$/, "")))
    .map((row) => Number(row["Id"]))
    .sort();
}
const insert = () => primary.sql("INSERT INTO shop.items VALUES ()");

/** Whether a commit returns OK within the time while the mysqld of every voting replica is frozen. */
async function commitsWithoutVoters(withinMs: number): Promise<boolean> {
  const pids = await Promise.all(replicas().map((replica) => replica.mysqldPid()));
  for (const pid of pids) await freezeProcess(pid);
  const commit = insert().then(() => true);
  try {
    return await Promise.race([commit, sleep(withinMs).then(() => false)]);
  } finally {
    for (const pid of pids) process.kill(pid, "SIGCONT");
    await commit;
  }
}

function connectClient(options: Omit<BinlogClientOptions, "host" | "port">): BinlogClient {
  const client = new BinlogClient({ host: primary.host, port: LOOPBACK_PORTS.mysql, ...options });
  onTestFinished(() => client.close());
  return client;
}

/** Waits until one connection of the client has lasted through several of the agent's samples. */
async function waitUntilAccepted(client: BinlogClient): Promise<void> {
  await waitUntil("the CDC client stays connected", () => {
    const { requestedAtMs = Infinity, endedAtMs } = client.streams.at(-1) ?? {};
    return endedAtMs === undefined && performance.now() - requestedAtMs > 2_500;
  });
  const events = () => client.streams.at(-1)?.eventCount ?? 0;
  const before = events();
  await insert();
  await waitUntil("the CDC client receives a commit", () => events() > before);
}

describe.each(["ON", "OFF"])("performance_schema=%s", (performanceSchema) => {
  beforeAll(async () => {
    cluster = await startRelaxedCluster({
      subnet: 140,
      config: { performance_schema: performanceSchema },
    });
    primary = await initialiseCluster(cluster);
    const accounts = ["cdc", "stubborn", "together", "promoted"].flatMap(buildBinlogAccountStatements);
    const table = ["CREATE DATABASE shop", "CREATE TABLE shop.items (id SERIAL PRIMARY KEY)"];
    for (const statement of [...accounts, ...table]) await primary.sql(statement);
  });
  afterAll(() => cluster.close());

  test("stops a semi-synchronous replica, but not a CDC client with the same account", async () => {
    const cdc = connectClient({ user: "cdc", semiSync: false });
    await waitUntilAccepted(cdc);
    const connections = cdc.streams.length;
    await replicate(primary, "ON");
    await expectReceiverToStop();
    expect(await commitsWithoutVoters(1_500)).toBe(false);
    expect(await reportedUsers()).toEqual(["cdc"]);
    const metrics = await (await fetch(`http://${primary.host}:${LOOPBACK_PORTS.health}/metrics`)).text();
    expect(metrics).toMatch(/^porpoise_external_acknowledger\{address="127\.[\d.]+"\} 1$/m);
    await waitUntilAccepted(cdc);
    expect(cdc.streams, "a CDC client with the same account and address").toHaveLength(connections);
  });

  test("accepts the same replica and clears the report once it is asynchronous", async () => {
    await replicate(primary, "OFF");
    await waitUntil("the report is cleared", async () => (await reportedUsers()).length === 0);
    const { gtids } = await receiverStatus();
    await insert();
    await waitUntil("the replica receives a commit", async () => (await receiverStatus()).gtids !== gtids);
    expect(await receiverStatus()).toMatchObject({ running: "Yes", error: "" });
  });

  test("stops a semi-synchronous replica that was connected before its source became the primary", async () => {
    const [successor = primary] = replicas();
    await replicate(successor, "ON", { user: "promoted" });
    await waitUntil("the external replica streams", async () => (await receiverStatus()).gtids !== "");
    const { term } = await primary.status();
    await primary.requestAgent("POST", "/v1/transfer", { to: successor.name, reason: "test" });
    primary = await cluster.waitForPrimary({ above: term });
    await expectReceiverToStop();
    expect(await reportedUsers()).toEqual(["promoted"]);
    expect(await commitsWithoutVoters(1_500)).toBe(false);
  });

  test("stops a semi-synchronous replica that uses the members' account, and no other client of it", async () => {
    const link = connectClient({ ...MEMBER_LOGIN, semiSync: false });
    await waitUntilAccepted(link);
    const members = await listMemberConnections();
    expect(members).toHaveLength(2);
    await replicate(primary, "ON", MEMBER_LOGIN);
    await expectReceiverToStop();
    expect(await reportedUsers()).toContain(MEMBER_LOGIN.user);
    expect(await commitsWithoutVoters(1_500)).toBe(false);

    await replicate(primary, "OFF", MEMBER_LOGIN);
    await waitUntil(
      "the report is cleared",
      async () => !(await reportedUsers()).includes(MEMBER_LOGIN.user),
    );
    expect(await listMemberConnections()).toEqual(members);
    expect(link.streams).toHaveLength(1);
  });

  test("leaves the members' account alone while a member is rebuilt with a new identity", async () => {
    const [rebuilt = primary] = replicas();
    const { memberId } = await rebuilt.status();
    await rebuilt.wipe();
    await cluster.putIntent({}, [rebuilt]);
    const isReplaced = async () =>
      (await primary.status()).configuration?.voters.includes(memberId) === false;
    await waitUntil("the former member has lost its vote", isReplaced, 120_000);
    await cluster.waitForVoters(
      cluster.instances.map(({ name }) => name),
      120_000,
    );
    await waitUntil("both members acknowledge", async () => (await semiSyncClients(primary)) === 2, 120_000);
    await insert();
    expect(await reportedUsers()).not.toContain(MEMBER_LOGIN.user);
    expect(await receiverStatus()).toMatchObject({ running: "Yes", error: "" });
  });

  test.runIf(performanceSchema === "ON")(
    "keeps a member whose registration a replica with its server ID has replaced",
    async () => {
      const members = await listMemberConnections();
      const [displaced = primary] = replicas();
      const [row] = await displaced.sql("SELECT @@server_id id");
      await external.run(["STOP REPLICA", `SET GLOBAL server_id=${Number(row?.["id"])}`]);
      onTestFinished(async () => void (await external.run(["STOP REPLICA", "SET GLOBAL server_id=999"])));
      await replicate(primary, "ON", MEMBER_LOGIN);
      await expectReceiverToStop();
      expect(await primary.sql("SHOW REPLICAS")).toHaveLength(1);
      await waitUntilAccepted(connectClient({ ...MEMBER_LOGIN, semiSync: false }));
      expect(await listMemberConnections()).toEqual(members);
    },
  );

  test("stops a replica with the members' account that was connected before its source became the primary", async () => {
    const successor = replicas().at(-1) ?? primary;
    await replicate(successor, "ON", MEMBER_LOGIN);
    await waitUntil("the external replica streams", async () => (await receiverStatus()).gtids !== "");
    const { term } = await primary.status();
    await primary.requestAgent("POST", "/v1/transfer", { to: successor.name, reason: "test" });
    primary = await cluster.waitForPrimary({ above: term });
    await expectReceiverToStop();
    expect(await reportedUsers()).toContain(MEMBER_LOGIN.user);
    expect(await commitsWithoutVoters(1_500)).toBe(false);
  });

  test.runIf(performanceSchema === "ON")(
    "stops a client with the members' account that does not register",
    async () => {
      const client = connectClient({ ...MEMBER_LOGIN, semiSync: true });
      await waitUntil("the client is stopped", () => client.hasStopped);
      expect(await commitsWithoutVoters(1_500)).toBe(false);
    },
  );

  test("tells apart clients of one account that connect at the same moment", async () => {
    const agent = await primary.agentPid();
    process.kill(agent, "SIGSTOP");
    const cdc = connectClient({ user: "together", semiSync: false });
    const replica = connectClient({ user: "together", semiSync: true });
    const bothStream = () => [cdc, replica].every(({ streams }) => (streams[0]?.eventCount ?? 0) > 0);
    await waitUntil("both clients stream", bothStream).finally(() => process.kill(agent, "SIGCONT"));
    await waitUntil("the account is reported", async () => (await reportedUsers()).includes("together"));
    await waitUntil("the replica is disconnected", () => replica.streams.at(-1)?.endedAtMs !== undefined);
    replica.close();
    await waitUntilAccepted(cdc);
    expect(cdc.streams.length > 1).toBe(performanceSchema === "OFF");
  });

  test("holds back a client that always reconnects, and keeps the user's init_connect", async () => {
    await cluster.putIntent({ onlineConfig: { init_connect: INIT_CONNECT } });
    const isSet = async () => (await primary.sql("SELECT @@init_connect text"))[0]?.["text"] === INIT_CONNECT;
    await waitUntil("init_connect is set", isSet);
    const client = connectClient({ user: "stubborn", semiSync: true, ignoresFatalError: true });
    const absentMs = () => performance.now() - (client.streams.at(-1)?.endedAtMs ?? Infinity);
    await waitUntil("its login is held back for longer than one SLEEP() can", () => absentMs() > 6_000);
    expect(await commitsWithoutVoters(1_500)).toBe(false);
    expect(await reportedUsers()).toContain("stubborn");
    const application = await primary.connect();
    onTestFinished(() => application.destroy());
    expect((await application.query("SELECT @greeting greeting"))[0]).toEqual([{ greeting: "a;b" }]);
    await primary.sql(buildSetLoginDelaysSql([]));
    expect(await isSet()).toBe(true);
  });
});
