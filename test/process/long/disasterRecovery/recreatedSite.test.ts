/** One writer across two sites, with real agents, mysqlds and links. The tests build on each other. */
import { appendFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { formatWriterEpochLine } from "../../../../api/wire/site";
import { advanceSiteRejoin } from "../../../../capabilities/failover/sites/rejoinProtocol";
import { decideSiteRole } from "../../../../capabilities/failover/sites/decideRole";
import { findSiteDivergence } from "../../../../capabilities/failover/sites/divergence";
import { switchOverSites } from "../../../../capabilities/failover/sites/siteSwitchover";
import { waitUntil } from "../../../kit/waits";
import { queryExecutedGtidText } from "../../../kit/process/checksums";
import { SITE_CLUSTER_IDS, TwoSiteHarness, type TestSiteName } from "../../../kit/process/twoSites";

const sites = new TwoSiteHarness(123);
const { clusters } = sites;
const READ_ONLY = { errno: 1290 };

async function insert(site: TestSiteName, id: string): Promise<void> {
  const connection = await (await sites.leader(site)).connect();
  await connection.query("INSERT INTO ids VALUES (?)", [id]).finally(() => connection.destroy());
}

const readIds = async (site: TestSiteName): Promise<unknown[]> =>
  (await (await sites.leader(site)).sql("SELECT id FROM app.ids ORDER BY id")).map(({ id }) => id);

/** Starts site a on its volume with the my.cnf of a re-created cluster, and returns the controller's verdict. */
async function recreate() {
  await appendFile(join(clusters.a.directory, "config/my.cnf"), formatWriterEpochLine(Infinity));
  await clusters.a.instances[0].start();
  await expect(insert("a", "second writer")).rejects.toMatchObject(READ_ONLY);
  return decideSiteRole({
    localStatus: await sites.waitForStatus("a", ({ phase }) => phase === "unconfirmed"),
    localIds: [SITE_CLUSTER_IDS.a],
    minimumWriterEpoch: Infinity,
    hasReplicaOf: true,
    peerStatus: (await sites.createSiteClient("b").order({ do: "await", gtids: "", forMs: 0 })).status,
    peerId: SITE_CLUSTER_IDS.b,
  });
}

beforeAll(async () => {
  await sites.start({ a: 1, b: 1 });
  await sites.waitUntilCaughtUp("b");
});
afterAll(() => sites.close());

test("a writer accepts clients again after read_only=ON has timed out in a switchover", async () => {
  const leader = await sites.leader("a");
  await clusters.a.putIntent({ site: sites.getSourceSettings("a") });
  // Closing does not disconnect the agents' account, so this lock holds it up as a large commit would.
  const holder = await leader.connectAsAgent();
  try {
    await holder.query("LOCK TABLES app.ids WRITE");
    await expect(sites.createSiteClient("a").order({ do: "close", forMs: 10_000 })).rejects.toThrow(
      /Lock wait|read_only/,
    );
  } finally {
    await holder.end();
  }
  await sites.waitForStatus("a", ({ phase }) => phase === "writes");
  await insert("a", "1 reopened");
});

test("a replica cluster stays read-only when its stored intent is unreadable", async () => {
  const [instance] = clusters.b.instances;
  await instance.kill();
  const file = join(instance.directory, "data/agent/intent.json");
  expect(await readFile(file, "utf8")).toContain(SITE_CLUSTER_IDS.b);
  await writeFile(file, "{");
  await instance.start();
  await expect(insert("b", "no intent")).rejects.toMatchObject(READ_ONLY);
  await clusters.b.putIntent({});
  await sites.waitUntilCaughtUp("b");
});

test("a re-created writer opens only after its replica's data have confirmed it", async () => {
  await clusters.a.instances[0].kill();
  expect(await recreate()).toEqual({ kind: "writer" });
  expect((await sites.createSiteClient("a").order({ do: "reopen", confirmedEpoch: 7 })).status.phase).toBe(
    "unconfirmed",
  );
  await sites.createSiteClient("a").order({ do: "reopen", confirmedEpoch: 0 });
  await insert("a", "2 confirmed");
  await waitUntil("b to have the row", async () => (await readIds("b")).includes("2 confirmed"));
});

test("a lost site that is re-created after a forced promotion accepts no write and becomes a replica", async () => {
  await sites.stopLink("b");
  await insert("a", "lost");
  await clusters.a.instances[0].kill();
  await sites.waitForStatus(
    "b",
    ({ phase }) => phase === "writes",
    () => sites.createSiteClient("b").order({ do: "take", epoch: 1 }),
  );
  await insert("b", "3 promoted");

  const deposed = { epoch: 1, writer: SITE_CLUSTER_IDS.b };
  expect(await recreate()).toEqual({ kind: "deposed", notice: deposed });
  await clusters.a.putIntent({ site: { ...sites.getSourceSettings("a"), deposed } });
  const returning = { leader: sites.createSiteClient("a"), ids: [SITE_CLUSTER_IDS.a], epoch: 1 };
  await sites.waitForStatus(
    "a",
    ({ isCurrent }) => isCurrent === true,
    () => advanceSiteRejoin(returning, { leader: sites.createSiteClient("b"), unreadyMembers: [] }),
  );
  await waitUntil("a to have the row", async () => (await readIds("a")).includes("3 promoted"));
  for (const site of ["a", "b"] as const)
    expect(await readIds(site)).toEqual(["1 reopened", "2 confirmed", "3 promoted"]);
  await expect(insert("a", "replica")).rejects.toMatchObject(READ_ONLY);
});

test("a switchover is refused when the replica has a GTID of the writer that the writer lacks", async () => {
  const replica = await sites.leader("a");
  expect(
    await findSiteDivergence(await queryExecutedGtidText(replica), sites.createSiteClient("b")),
  ).toBeUndefined();
  const [{ uuid }] = await (await sites.leader("b")).sql("SELECT @@server_uuid uuid");
  const gtid = `${String(uuid)}:1000000`;
  const session = await replica.connectAsAgent();
  for (const statement of [`SET gtid_next='${gtid}'`, "BEGIN", "COMMIT"]) await session.query(statement);
  await session.end();
  const outcome = await switchOverSites(sites.createSiteClient("b"), {
    leader: sites.createSiteClient("a"),
    clusterId: SITE_CLUSTER_IDS.a,
  });
  expect(outcome).toEqual({ kind: "aborted", reason: expect.stringContaining(gtid) });
  await insert("b", "4 still the writer");
});
