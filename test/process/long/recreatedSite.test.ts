/** One writer across two sites, with real agents, mysqlds and links. The tests build on each other. */
import { appendFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { writerEpochLine } from "../../../api/wire/site";
import { bringBack } from "../../../capabilities/sites/bringBack";
import { decideRole } from "../../../capabilities/sites/decideRole";
import { findDivergence } from "../../../capabilities/sites/divergence";
import { handOver } from "../../../capabilities/sites/handOver";
import { ACCOUNTS, type Instance } from "../../../testkit/process/instance";
import { waitUntil } from "../../../testkit/waits";
import { executed } from "../checksums";
import { IDS, TwoSites, type Site } from "../twoSites";

const sites = new TwoSites(123);
const { clusters } = sites;
const READ_ONLY = { errno: 1290 };

async function insert(site: Site, id: string): Promise<void> {
  const connection = await (await sites.leader(site)).connect();
  await connection.query("INSERT INTO ids VALUES (?)", [id]).finally(() => connection.destroy());
}

function connectAsAgent({ directory }: Instance) {
  const { username: user, password } = ACCOUNTS.system;
  return createConnection({ socketPath: join(directory, "run/mysqld.sock"), user, password });
}

const idsAt = async (site: Site): Promise<unknown[]> =>
  (await (await sites.leader(site)).sql("SELECT id FROM app.ids ORDER BY id")).map(({ id }) => id);

/** Starts site a on its volume with the my.cnf of a re-created cluster, and returns the controller's verdict. */
async function recreate() {
  await appendFile(join(clusters.a.directory, "config/my.cnf"), writerEpochLine(Infinity));
  await clusters.a.instances[0].start();
  await expect(insert("a", "second writer")).rejects.toMatchObject(READ_ONLY);
  return decideRole({
    own: await sites.until("a", ({ phase }) => phase === "unconfirmed"),
    ownIds: [IDS.a],
    minimumWriterEpoch: Infinity,
    hasReplicaOf: true,
    peer: (await sites.orders("b").order({ do: "await", gtids: "", forMs: 0 })).status,
    peerId: IDS.b,
  });
}

beforeAll(async () => {
  await sites.start({ a: 1, b: 1 });
  await sites.follows("b");
});
afterAll(() => sites.close());

test("a writer accepts clients again after read_only=ON has timed out in a switchover", async () => {
  const leader = await sites.leader("a");
  await clusters.a.putIntent({ site: sites.followedBy("a") });
  // Closing does not disconnect the agents' account, so this lock holds it up as a large commit would.
  const holder = await connectAsAgent(leader);
  try {
    await holder.query("LOCK TABLES app.ids WRITE");
    await expect(sites.orders("a").order({ do: "close", forMs: 10_000 })).rejects.toThrow(
      /Lock wait|read_only/,
    );
  } finally {
    await holder.end();
  }
  await sites.until("a", ({ phase }) => phase === "writes");
  await insert("a", "1 reopened");
});

test("a replica cluster stays read-only when its stored intent is unreadable", async () => {
  const [instance] = clusters.b.instances;
  await instance.end();
  const file = join(instance.directory, "data/agent/intent.json");
  expect(await readFile(file, "utf8")).toContain(IDS.b);
  await writeFile(file, "{");
  await instance.start();
  await expect(insert("b", "no intent")).rejects.toMatchObject(READ_ONLY);
  await clusters.b.putIntent({});
  await sites.follows("b");
});

test("a re-created writer opens only after its replica's data have confirmed it", async () => {
  await clusters.a.instances[0].end();
  expect(await recreate()).toEqual({ is: "writer" });
  expect((await sites.orders("a").order({ do: "reopen", confirmedEpoch: 7 })).status.phase).toBe(
    "unconfirmed",
  );
  await sites.orders("a").order({ do: "reopen", confirmedEpoch: 0 });
  await insert("a", "2 confirmed");
  await waitUntil("b to have the row", async () => (await idsAt("b")).includes("2 confirmed"));
});

test("a lost site that is re-created after a forced promotion accepts no write and becomes a replica", async () => {
  await sites.cut("b");
  await insert("a", "lost");
  await clusters.a.instances[0].end();
  await sites.until(
    "b",
    ({ phase }) => phase === "writes",
    () => sites.orders("b").order({ do: "take", epoch: 1 }),
  );
  await insert("b", "3 promoted");

  const deposed = { epoch: 1, writer: IDS.b };
  expect(await recreate()).toEqual({ is: "deposed", by: deposed });
  await clusters.a.putIntent({ site: { ...sites.followedBy("a"), deposed } });
  const returning = { leader: sites.orders("a"), ids: [IDS.a], epoch: 1 };
  await sites.until(
    "a",
    ({ isCurrent }) => isCurrent === true,
    () => bringBack(returning, { leader: sites.orders("b"), absent: [] }),
  );
  await waitUntil("a to have the row", async () => (await idsAt("a")).includes("3 promoted"));
  for (const site of ["a", "b"] as const)
    expect(await idsAt(site)).toEqual(["1 reopened", "2 confirmed", "3 promoted"]);
  await expect(insert("a", "replica")).rejects.toMatchObject(READ_ONLY);
});

test("a switchover is refused when the replica has a GTID of the writer that the writer lacks", async () => {
  const replica = await sites.leader("a");
  expect(await findDivergence(await executed(replica), sites.orders("b"))).toBeUndefined();
  const [{ uuid }] = await (await sites.leader("b")).sql("SELECT @@server_uuid uuid");
  const gtid = `${String(uuid)}:1000000`;
  const session = await connectAsAgent(replica);
  for (const statement of [`SET gtid_next='${gtid}'`, "BEGIN", "COMMIT"]) await session.query(statement);
  await session.end();
  const outcome = await handOver(sites.orders("b"), { leader: sites.orders("a"), clusterId: IDS.a });
  expect(outcome).toEqual({ is: "putBack", reason: expect.stringContaining(gtid) });
  await insert("b", "4 still the writer");
});
