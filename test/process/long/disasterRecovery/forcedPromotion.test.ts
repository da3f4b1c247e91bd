/**
 * One site is lost, the other is promoted by force, and the lost site returns. Uses real agents, mysqld
 * processes and replication links. The tests depend on each other's order.
 */
import { appendFile, readdir } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { EmptyBinlogError, scanBinlogFile } from "../../../../agent/binlog/scan";
import { containsGtidSet, parseGtidSet } from "../../../../api/mysql/gtid";
import { formatDemotionLine, type SiteReplicationStatus } from "../../../../api/wire/site";
import { advanceSiteRejoin } from "../../../../capabilities/failover/sites/rejoinProtocol";
import type { LoopbackInstance } from "../../../kit/process/cluster";
import { TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { waitUntil } from "../../../kit/waits";
import { waitForCatchUp, queryExecutedGtidText } from "../../../kit/process/checksums";
import {
  CASCADING_ROW_CHANGES,
  ALL_TYPE_ROW_CHANGES,
  CREATE_ALL_TYPE_TABLES,
} from "../../../kit/migration/columnTypeFixture";
import {
  SITE_CLUSTER_IDS,
  getOtherSite,
  TwoSiteHarness,
  type TestSiteName,
} from "../../../kit/process/twoSites";
import { UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { runAsApplication } from "../../../kit/loopback/sessions";
import { crashPrimary } from "../../../kit/loopback/steps";

const sites = new TwoSiteHarness(63);
const { clusters } = sites;
const READ_ONLY = /--(super-)?read-only option/;
/** Before MySQL 9.6, cascading foreign key changes are not in the binary log. */
const UNDONE = TESTED_MYSQL_SERIES.startsWith("8")
  ? ALL_TYPE_ROW_CHANGES
  : [...ALL_TYPE_ROW_CHANGES, ...CASCADING_ROW_CHANGES];

/** Runs statements as the application. */
const run = async (site: TestSiteName, statements: readonly string[]) =>
  runAsApplication(await sites.leader(site), ...statements);

async function readChecksums(instance: LoopbackInstance): Promise<string> {
  const tables = await instance.sql(
    "SELECT table_name name FROM information_schema.tables WHERE table_schema = 'app' ORDER BY 1",
  );
  return JSON.stringify(
    await instance.sql(`CHECKSUM TABLE ${tables.map(({ name }) => `app.${String(name)}`).join(", ")}`),
  );
}

/** Compares checksums once every member of both sites has caught up with the writable site. */
async function expectEqual(writer: TestSiteName): Promise<void> {
  const leader = await sites.leader(writer);
  const expected = await readChecksums(leader);
  const instances = [...clusters.a.instances, ...clusters.b.instances];
  await waitForCatchUp(leader, instances);
  for (const instance of instances) expect(await readChecksums(instance), instance.host).toBe(expected);
}

/** Simulates binary log expiry. */
async function purgeLogs(site: TestSiteName): Promise<void> {
  const leader = await sites.leader(site);
  await leader.sql("FLUSH BINARY LOGS");
  const newest = (await leader.sql("SHOW BINARY LOGS")).at(-1)?.["Log_name"];
  await leader.sql(`PURGE BINARY LOGS TO '${String(newest)}'`);
}

const forcePromotion = (site: TestSiteName, epoch: number): Promise<SiteReplicationStatus> =>
  sites.waitForStatus(
    site,
    ({ phase }) => phase === "writes",
    () => sites.createSiteClient(site).order({ do: "take", epoch }),
  );

const depose = (site: TestSiteName, epoch: number): Promise<void> =>
  clusters[site].putIntent({
    site: {
      ...sites.getSourceSettings(site),
      deposed: { epoch, writer: SITE_CLUSTER_IDS[getOtherSite(site)] },
    },
  });

const failbackStep =
  (site: TestSiteName, epoch: number, unreadyMembers: readonly string[] = []) =>
  () =>
    advanceSiteRejoin(
      { leader: sites.createSiteClient(site), ids: [SITE_CLUSTER_IDS[site]], epoch },
      { leader: sites.createSiteClient(getOtherSite(site)), unreadyMembers },
    );

/** A file of discarded transactions has no Previous_gtids event. */
function ignoreEmptyLog(error: unknown): void {
  if (!(error instanceof EmptyBinlogError)) throw error;
}

/** Counts the transactions in the `discarded/` directories of the site's members. */
async function countDiscardedTransactions(site: TestSiteName): Promise<number> {
  let count = 0;
  for (const { directory } of clusters[site].instances) {
    const folder = join(directory, "data/discarded");
    for (const name of await readdir(folder).catch(() => []))
      if (name.endsWith(".binlog"))
        await scanBinlogFile(join(folder, name), () => ++count > 0).catch(ignoreEmptyLog);
  }
  return count;
}

beforeAll(async () => {
  await sites.start({ a: 3, b: 1 });
  await run("a", CREATE_ALL_TYPE_TABLES);
  await run("a", [
    "CREATE TABLE indexed (id INT PRIMARY KEY, j JSON, INDEX ((id + 1)), INDEX ((CAST(j AS UNSIGNED ARRAY))))",
  ]);
  await sites.waitUntilCaughtUp("b");
  await expectEqual("a");
}, 400_000);
afterAll(() => sites.close());

test("a partitioned site saves and undoes its extra writes, then replicates despite a local failover", async () => {
  const before = await readChecksums(await sites.leader("a"));
  const { hasUntil = "" } = await sites.waitForStatus("b", (status) => status.hasUntil !== undefined);
  expect(Date.parse(hasUntil)).toBeLessThanOrEqual(Date.now());
  await sites.stopLink("b");
  const many = Array.from({ length: 300 }, (_, at) => `INSERT INTO ids VALUES ('key-${at}')`);
  const lost = [
    ...UNDONE,
    "INSERT INTO indexed VALUES (1, '[1, 2]')",
    "UPDATE indexed SET j = '[3]'",
    ...many,
  ];
  await run("a", [...lost, "ANALYZE TABLE ids"]);
  await purgeLogs("b");
  await forcePromotion("b", 1);
  await run("b", [
    "INSERT INTO ids VALUES ('key-7'), ('west')",
    "UPDATE types SET c0 = 5",
    "DELETE FROM parents WHERE id = 2",
  ]);

  await depose("a", 1);
  await sites.waitForStatus("a", ({ phase }) => phase === "returns");
  await waitUntil("a refuses writes", () =>
    run("a", ["DELETE FROM ids WHERE id = 'nobody'"]).then(
      () => false,
      (error: Error) => READ_ONLY.test(error.message),
    ),
  );
  const { givenUp } = await sites
    .waitForStatus(
      "a",
      (status) => status.givenUp !== undefined || status.problem !== undefined,
      failbackStep("a", 1, ["shop-2"]),
    )
    .then((status) => ({ givenUp: status.givenUp ?? status.problem }));
  expect(givenUp).toMatch(
    new RegExp(`^${lost.length} transactions \\(.+\\) on shop-\\d, kept in discarded/.+\\.binlog\\.$`),
  );
  expect(await countDiscardedTransactions("a")).toBe(lost.length);
  await waitUntil("it waits for a member of b", async () =>
    /shop-2 in the promoted cluster to become ready/.test(
      (await failbackStep("a", 1, ["shop-2"])()).waitsFor ?? "",
    ),
  );
  expect(await readChecksums(await sites.leader("a"))).toBe(before);

  // Fail over after the undo and before the first transaction arrives from the other site.
  const former = await sites.leader("a");
  await crashPrimary(clusters.a, former, 120_000);
  const back = await sites.waitForStatus("a", ({ isCurrent }) => isCurrent === true, failbackStep("a", 1));
  expect(back).toMatchObject({ phase: "follows", givenUp, taken: { epoch: 1, former: SITE_CLUSTER_IDS.a } });
  await expectEqual("b");
}, 400_000);

test("discarded transactions do not reappear after switching back to the original site", async () => {
  await sites.link("b");
  const expected = await readChecksums(await sites.leader("b"));
  await sites.switchOverTo("a");
  await sites.waitUntilCaughtUp("b");
  await expectEqual("a");
  expect(await readChecksums(await sites.leader("b"))).toBe(expected);
}, 400_000);

test("promotes a standby that has purged its agents' local transactions", async () => {
  const before = await queryExecutedGtidText(await sites.leader("a"));
  const hasLocalTransactions = async (): Promise<boolean> =>
    !containsGtidSet(
      parseGtidSet(`${before},${await queryExecutedGtidText(await sites.leader("a"))}`),
      parseGtidSet(await queryExecutedGtidText(await sites.leader("b"))),
    );
  await waitUntil("a local transaction on site b", hasLocalTransactions);
  await purgeLogs("b");
  await sites.switchOverTo("b");
  await run("b", ["INSERT INTO ids VALUES ('after the purge')"]);
  await sites.waitUntilCaughtUp("a");
  await expectEqual("b");
}, 400_000);

test("a demoted site rejects writes as soon as its pods restart, before any controller reaches it", async () => {
  const { epoch: last } = await sites.waitUntilCaughtUp("a");
  const epoch = last + 1;
  for (const instance of clusters.b.instances) await instance.kill();
  await sites.waitForStatus("a", ({ silentMs = 0 }) => silentMs > 2_000);
  await forcePromotion("a", epoch);
  await run("a", ["INSERT INTO ids VALUES ('east again')"]);
  await appendFile(
    join(clusters.b.directory, "config/my.cnf"),
    formatDemotionLine({ epoch, writer: SITE_CLUSTER_IDS.a }),
  );
  const writer = new UniqueIdWriter(clusters.b, "late");
  try {
    for (const instance of clusters.b.instances) await instance.start();
    await waitUntil(
      "a write is refused",
      () => writer.errors.some((error) => READ_ONLY.test(error)),
      120_000,
    );
    const { givenUp } = await sites.waitForStatus(
      "b",
      ({ isCurrent }) => isCurrent === true,
      failbackStep("b", epoch),
    );
    expect(givenUp).toBe("Nothing: the other cluster had every change.");
  } finally {
    await writer.stop();
  }
  expect(writer.acks).toEqual([]);
  await expectEqual("a");
}, 400_000);

test("a site whose extra transactions cannot be undone saves and reports them and stays read-only", async () => {
  const epoch = (await sites.waitUntilCaughtUp("b")).epoch + 1;
  await sites.stopLink("b");
  await run("a", ["INSERT INTO ids VALUES ('lost')", "ALTER TABLE keyless ADD COLUMN more INT"]);
  const [before, keptBefore] = [
    await readChecksums(await sites.leader("a")),
    await countDiscardedTransactions("a"),
  ];
  await forcePromotion("b", epoch);
  await run("b", ["INSERT INTO ids VALUES ('must not arrive')"]);
  await depose("a", epoch);
  const { problem, phase } = await sites.waitForStatus(
    "a",
    (status) => status.problem !== undefined,
    failbackStep("a", epoch),
  );
  expect(phase).toBe("returns");
  expect(problem).toMatch(
    /^only this cluster has 2 transactions .+ kept in discarded.+ automatic rollback is not possible: transaction \S+ contains ALTER TABLE\. /,
  );
  expect(await countDiscardedTransactions("a")).toBe(keptBefore + 2);
  expect(await readChecksums(await sites.leader("a"))).toBe(before);
  await expect(run("a", ["INSERT INTO ids VALUES ('refused')"])).rejects.toThrow(READ_ONLY);
}, 400_000);
