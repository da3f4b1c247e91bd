/**
 * Readers and administrators of a replica cluster must not prevent its promotion. Uses real agents, mysqld
 * processes and links. Each test ends with site a as the writer.
 */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { advanceSiteRejoin } from "../../../../capabilities/failover/sites/rejoinProtocol";
import { switchOverSites } from "../../../../capabilities/failover/sites/siteSwitchover";
import { queryAsRoot, runAsAgent, runAsApplication } from "../../../kit/loopback/sessions";
import { queryExecutedGtidText, waitForCatchUp } from "../../../kit/process/checksums";
import type { LoopbackInstance } from "../../../kit/process/cluster";
import { SITE_CLUSTER_IDS, TwoSiteHarness, type TestSiteName } from "../../../kit/process/twoSites";
import { waitUntil } from "../../../kit/waits";

const sites = new TwoSiteHarness(201);
const { clusters } = sites;
const [clientOfA, clientOfB] = [sites.createSiteClient("a"), sites.createSiteClient("b")];

const INCREMENT = "UPDATE app.report SET total = total + 1";
const ALTER = "ALTER TABLE app.report COMMENT 'changed'";
const ROW_LOCK = ["BEGIN", "SELECT * FROM app.report FOR SHARE"];
const MAX_PROMOTION_MS = 30_000;
let total = 0;

const listInstances = (): LoopbackInstance[] => [...clusters.a.instances, ...clusters.b.instances];

async function write(site: TestSiteName, statements: readonly string[]): Promise<void> {
  await runAsApplication(await sites.leader(site), ...statements);
  total += statements.filter((statement) => statement === INCREMENT).length;
}

async function expectEveryCommit(writer: TestSiteName): Promise<void> {
  await waitForCatchUp(await sites.leader(writer), listInstances());
  for (const instance of listInstances())
    expect(await instance.sql("SELECT * FROM app.report"), instance.host).toEqual([{ id: 1, total }]);
}

/** Takes the lock, and takes it again in a new session whenever the last one has been ended. */
async function startReader(instance: LoopbackInstance, statements: readonly string[]) {
  let connection: Connection | undefined;
  let isStopped = false;
  const lock = async (): Promise<void> => {
    connection?.destroy();
    connection = await instance.connect();
    for (const statement of isStopped ? [] : statements) await connection.query(statement);
  };
  await lock();
  const keepLock = async (): Promise<boolean> => {
    if (!isStopped) await connection?.ping().catch(lock);
    return isStopped;
  };
  const running = waitUntil("the reader to be stopped", keepLock, 300_000);
  const stop = async (): Promise<void> => {
    isStopped = true;
    await running;
    connection?.destroy();
  };
  onTestFinished(stop);
  return { id: connection?.threadId, stop };
}

/** Cuts site b off once it has received everything that site a has committed. */
async function loseSource(): Promise<void> {
  const source = await sites.leader("a");
  const gtids = await queryExecutedGtidText(source);
  const leader = await sites.leader("b");
  const query = `SELECT 1 FROM performance_schema.replication_connection_status WHERE channel_name = 'site'
    AND GTID_SUBSET(GTID_SUBTRACT('${gtids}', @@gtid_executed), received_transaction_set)`;
  await waitUntil("site b to receive every commit", async () => (await leader.sql(query)).length > 0);
  await sites.stopLink("b");
}

const readNextEpoch = async (): Promise<number> => (await sites.waitForStatus("b", () => true)).epoch + 1;

async function forcePromotion(): Promise<number> {
  const epoch = await readNextEpoch();
  const isPromoted = async () => (await clientOfB.order({ do: "take", epoch })).status.phase === "writes";
  await waitUntil("site b to accept writes", isPromoted, MAX_PROMOTION_MS);
  return epoch;
}

async function failBack(epoch: number): Promise<void> {
  await write("b", [INCREMENT]);
  const deposed = { epoch, writer: SITE_CLUSTER_IDS.b };
  await clusters.a.putIntent({ site: { ...sites.getSourceSettings("a"), deposed } });
  const rejoin = () =>
    advanceSiteRejoin(
      { leader: clientOfA, ids: [SITE_CLUSTER_IDS.a], epoch },
      { leader: clientOfB, unreadyMembers: [] },
    );
  const { givenUp } = await sites.waitForStatus("a", ({ phase }) => phase === "follows", rejoin);
  expect(givenUp).toMatch(/^Nothing/);
  await sites.link("b");
  await sites.switchOverTo("a");
  await expectEveryCommit("a");
}

beforeAll(async () => {
  await sites.start({ a: 2, b: 2 });
  await runAsAgent(
    await sites.leader("a"),
    "CREATE TABLE app.report (id INT PRIMARY KEY, total INT)",
    "INSERT INTO app.report VALUES (1, 0)",
    "GRANT RELOAD ON *.* TO app",
  );
  await expectEveryCommit("a");
});
afterAll(() => sites.close());

test.each([
  { lock: "a metadata lock", statements: ["BEGIN", "SELECT * FROM app.report"] },
  { lock: "a table lock", statements: ["LOCK TABLES app.report READ"] },
  { lock: "the global read lock", statements: ["FLUSH TABLES WITH READ LOCK"] },
  { lock: "a row lock", statements: ROW_LOCK },
])(
  "names a reconnecting reader with $lock, and ends it only for a forced promotion",
  async ({ statements }) => {
    const readers = await Promise.all(clusters.b.instances.map((one) => startReader(one, statements)));
    const { id } = readers[clusters.b.instances.indexOf(await sites.leader("b"))];
    await write("a", Array.from({ length: 30 }, () => [INCREMENT, ALTER]).flat());
    const planned = await switchOverSites(clientOfA, { leader: clientOfB, clusterId: SITE_CLUSTER_IDS.b });
    expect(planned.kind).toBe("stuck");
    const { blocker } = await sites.waitForStatus("b", (status) => status.blocker !== undefined);
    expect(blocker).toMatchObject({ killableId: id, description: expect.stringContaining("user app") });

    await loseSource();
    const epoch = await forcePromotion();
    for (const reader of readers) await reader.stop();
    await failBack(epoch);
  },
);

test("keeps the received transactions when the applier times out on a row lock", async () => {
  const leader = await sites.leader("b");
  const configure = (seconds: string, retries: string) =>
    leader.sql(`SET GLOBAL innodb_lock_wait_timeout=${seconds}, replica_transaction_retries=${retries}`);
  const readApplierId = async () =>
    (
      await leader.sql(
        "SELECT thread_id id FROM performance_schema.replication_applier_status_by_coordinator WHERE channel_name = 'site'",
      )
    )[0]?.["id"];
  const waitForNewApplier = async (stop?: () => Promise<unknown>): Promise<void> => {
    const before = await readApplierId();
    await stop?.();
    await waitUntil("the applier to restart", async () => ((await readApplierId()) ?? before) !== before);
  };
  await configure("2", "0");
  await waitForNewApplier(() => leader.sql("STOP REPLICA FOR CHANNEL 'site'"));
  const reader = await startReader(leader, ROW_LOCK);
  await write("a", [INCREMENT, INCREMENT]);
  await loseSource();
  await waitForNewApplier();
  const epoch = await forcePromotion();
  await reader.stop();
  await configure("DEFAULT", "DEFAULT");
  await failBack(epoch);
});

test("readmits readers when a forced promotion is abandoned", async () => {
  const leader = await sites.leader("b");
  const reader = await startReader(leader, ROW_LOCK);
  await write("a", [INCREMENT]);
  await sites.waitForStatus("b", ({ blocker }) => blocker !== undefined);
  await clientOfB.order({ do: "take", epoch: await readNextEpoch() });
  await sites.waitForStatus("b", ({ rejectsClients }) => rejectsClients === true);
  await reader.stop();
  await sites.waitForStatus("b", ({ rejectsClients }) => rejectsClients === undefined);
  await expect(runAsApplication(leader, INCREMENT)).rejects.toThrow(/read-only option/);
  await expectEveryCommit("a");
});

test("FLUSH on every member of both sites affects neither replication, promotion nor failback", async () => {
  const flush = async (instances: readonly LoopbackInstance[]): Promise<void> => {
    for (const instance of instances)
      for (const statement of ["FLUSH STATUS", "/* a tool */ FLUSH PRIVILEGES", "FLUSH TABLES"])
        await queryAsRoot(instance, statement);
  };
  const readIdentities = () =>
    Promise.all(
      listInstances().map(async (instance) => {
        const { serverUuid, errant = "" } = await instance.status();
        return { serverUuid, errant };
      }),
    );
  const before = await readIdentities();
  for (const site of ["b", "a"] as const) {
    await flush(listInstances());
    await sites.switchOverTo(site);
    await write(site, [INCREMENT]);
    await expectEveryCommit(site);
  }
  await loseSource();
  await flush(listInstances());
  await failBack(await forcePromotion());
  for (const instance of listInstances()) await waitForCatchUp(instance, clusters.b.instances);
  expect(await readIdentities()).toEqual(before);
});
