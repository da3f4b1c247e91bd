/** Several accounts use up every connection and keep retrying. The agent, root and the replicas still connect. */
import { afterAll, beforeAll, beforeEach, expect, onTestFailed, onTestFinished, test } from "vitest";
import { getConnectionSocket } from "../../../lib/mysqlProtocol/mysql2Client";
import { liftConnectionLimit } from "../../../agent/mysqld/connections/connectionLimitLift";
import { buildConnectionExhaustionQuery } from "../../../agent/mysqld/clients/connectionExhaustion";
import { getAgentLogin } from "../../kit/process/podSetup";
import { openConnection } from "../../kit/process/query";
import { createFloodAccounts } from "../../kit/clients/connectionFlood";
import {
  expectCleanSwitchover,
  fillServer,
  FULL_SERVER_CONFIG,
  runPluginSqlAsRoot,
} from "../../kit/loopback/fullServer";
import { findReplica, initialiseForWriters, startRelaxedCluster } from "../../kit/loopback/steps";
import type { LoopbackCluster, LoopbackInstance } from "../../kit/process/cluster";

let cluster: LoopbackCluster;

beforeAll(async () => {
  cluster = await startRelaxedCluster({
    subnet: 237,
    config: FULL_SERVER_CONFIG,
  });
  await createFloodAccounts(await initialiseForWriters(cluster));
});
beforeEach(() => onTestFailed(async () => console.log((await cluster.logTails(30)).join("\n"))));
afterAll(() => cluster.close());

const LIMITS = "SELECT @@max_connections, @@global.max_user_connections";

/** Root's query can arrive before the end of the lift that admitted it. */
const expectLimitsToReturn = (primary: LoopbackInstance): Promise<void> =>
  expect.poll(() => runPluginSqlAsRoot(primary, LIMITS), { timeout: 10_000 }).toBe("78\t30");

test("root logs in to a full primary every time, and clients get neither fewer nor ever more connections", async () => {
  const primary = await cluster.waitForPrimary();
  const flood = await fillServer(primary);
  for (let count = 0; count < 10; count += 1)
    expect(await runPluginSqlAsRoot(primary, "SELECT CURRENT_USER()")).toBe("root@localhost");
  await expectLimitsToReturn(primary);
  expect(flood.connections.size).toBeGreaterThanOrEqual(30);
  expect(flood.connections.size).toBeLessThan(78);

  const [victim] = flood.connections;
  await runPluginSqlAsRoot(primary, `CALL porpoise.kill_connection(${victim.threadId})`);
  await expect.poll(() => flood.connections.has(victim), { timeout: 10_000 }).toBe(false);
  await expect(runPluginSqlAsRoot(primary, "CALL porpoise.lift_connection_limit()")).rejects.toThrow(
    /Only the agent/,
  );
});

test("a full primary switches over without a restart, and follows its full successor", async () => {
  const flood = await fillServer(cluster);
  await expectCleanSwitchover(cluster);
  await flood.waitUntilFull();
  await expectCleanSwitchover(cluster);
});

test("a restarted agent takes over its full mysqld", async () => {
  const replica = findReplica(cluster, await cluster.waitForPrimary());
  await fillServer(replica);
  const [agent, mysqld] = [await replica.agentPid(), await replica.mysqldPid()];
  process.kill(agent, "SIGKILL");
  await expect.poll(() => replica.agentPid().catch(() => agent), { timeout: 30_000 }).not.toBe(agent);
  await cluster.waitForPrimary();
  expect(await replica.mysqldPid()).toBe(mysqld);
});

test("mysqld restores its limits if the agent dies while it lifts them", async () => {
  const primary = await cluster.waitForPrimary();
  const agent = await openConnection({ ...getAgentLogin(primary.directory), multipleStatements: true });
  const socket = getConnectionSocket(agent);
  const sendAndDie = async (statements: readonly string[]) => {
    // Without the leading SHOW PROCESSLIST, the limits are lifted before mysqld can notice the closed socket.
    void agent.query(statements.slice(1).join(";")).catch(() => undefined);
    await new Promise((resolve) => socket.write("", resolve));
    socket.destroy();
    return [];
  };
  const readSetTime = () =>
    primary.sql(
      "SELECT set_time FROM performance_schema.variables_info WHERE variable_name = 'max_connections'",
    );
  const before = await readSetTime();
  await liftConnectionLimit({ batch: sendAndDie, query: () => Promise.resolve([]) }, []);
  await expect.poll(readSetTime, { timeout: 10_000 }).not.toEqual(before);
  await expectLimitsToReturn(primary);
});

test("during a lift, the agent reports a full server and blames no account", async () => {
  const primary = await cluster.waitForPrimary();
  const agent = await openConnection({ ...getAgentLogin(primary.directory), multipleStatements: true });
  onTestFinished(() => agent.destroy());
  let reported: unknown;
  const batch = async (statements: readonly string[]) => {
    // With no account counted as the agent's, this session would appear to have reached its limit.
    const query = buildConnectionExhaustionQuery([]);
    const at = statements.findIndex((sql) => sql.includes("SLEEP"));
    const [results] = await agent.query(statements.with(at, query).join(";"));
    reported = (results as unknown[])[at];
    return [];
  };
  await liftConnectionLimit({ batch, query: () => Promise.resolve([]) }, []);
  expect(reported).toMatchObject([{ who: "" }]);
});
