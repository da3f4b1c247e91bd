/** Tests complete agents when both replicas have local transactions or stopped appliers. */
import { expect, test } from "vitest";
import {
  expectNoDataLoss,
  expectOnlyAPause,
  freezePod,
  startWritableCluster,
  waitForRoles,
  waitForSuccessor,
} from "../../../kit/faults/stalls";
import type { LoopbackCluster, LoopbackClusterOptions, LoopbackInstance } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";

const startCluster = (options: LoopbackClusterOptions = {}) =>
  startWritableCluster({ subnet: 118, ...RELAXED_FAILOVER_TIMING, ...options });

const listEvents = async (cluster: LoopbackCluster, pattern: RegExp) =>
  (await cluster.events()).filter((event) => pattern.test(event));

const waitForEqualGtids = ({ instances }: LoopbackCluster) =>
  waitUntil("equal GTID sets", async () => {
    const sets = await Promise.all(instances.map((each) => each.sql("SELECT @@gtid_executed gtids")));
    return new Set(sets.map(([row]) => row?.["gtids"])).size === 1;
  });

async function runInOneSession(member: LoopbackInstance, statements: readonly string[]): Promise<void> {
  const session = await member.connectAsAgent();
  for (const statement of statements) await session.query(statement);
  await session.end();
}

/** The appliers evaluate the constraint in their own time zone. */
async function stopAppliers(primary: LoopbackInstance, replicas: readonly LoopbackInstance[]): Promise<void> {
  await runInOneSession(primary, [
    "CREATE TABLE app.shift (ts TIMESTAMP PRIMARY KEY, CHECK (HOUR(ts) = 12))",
    "SET time_zone = '-08:00'",
    "BEGIN",
    "INSERT INTO app.ids VALUES ('before the shift')",
    "INSERT INTO app.shift VALUES ('2026-03-01 12:00')",
    "COMMIT",
  ]);
  for (const replica of replicas)
    await waitUntil("the applier's error", async () =>
      /3819/.test((await replica.status()).applierError ?? ""),
    );
}

async function rebuildInPlace(member: LoopbackInstance): Promise<void> {
  const { serverUuid, errant } = await member.status();
  const isRebuilt = async () => {
    await member.requestAgent("POST", "/v1/rebuild", { serverUuid, errant });
    const status = await member.status();
    return status.serverUuid !== serverUuid && status.ready && !status.abstains;
  };
  await waitUntil(`${member.name} to be rebuilt`, isRebuilt, 120_000);
}

test("FLUSH on both replicas interrupts nothing, and one of them wins if the primary dies at once", async () => {
  const cluster = await startCluster();
  await expectOnlyAPause(cluster, async ({ replicas }) => {
    for (const replica of replicas)
      await runInOneSession(replica, ["FLUSH STATUS", "FLUSH PRIVILEGES", "FLUSH TABLES"]);
  });
  await waitForEqualGtids(cluster);
  await expectNoDataLoss(cluster, async (roles) => {
    const thaw = freezePod(roles.primary);
    for (const replica of roles.replicas) await replica.sql("FLUSH STATUS");
    await waitForSuccessor(roles);
    thaw();
  });
  await waitForEqualGtids(cluster);
  expect(await listEvents(cluster, /^(Diverged|Cloned)/)).toEqual([]);
});

test("replicas with stopped appliers are rebuilt, although the primary is killed during the first clone", async () => {
  const cluster = await startCluster();
  const { before, after } = await expectNoDataLoss(
    cluster,
    async ({ primary, replicas: [first, second], mysqldPid }) => {
      await stopAppliers(primary, [first, second]);
      const rebuilt = rebuildInPlace(first);
      await waitUntil("the clone", async () => (await first.status()).mysqld === "cloning");
      process.kill(mysqldPid, "SIGKILL");
      await rebuilt;
      // Without a rebuild in the intent, a new volume replays the history into the same error before it clones.
      await second.wipe();
      await cluster.putIntent({});
      await waitUntil("the second clone", async () => (await listEvents(cluster, /^Cloned/)).length >= 2);
    },
  );
  expect(after.term).toBeGreaterThan(before.term);
});

test("diverged replicas are rebuilt from the closed leader, but only with consent", async () => {
  const cluster = await startCluster();
  await expectNoDataLoss(cluster, async ({ primary, replicas }) => {
    for (const replica of replicas)
      await runInOneSession(replica, [
        "SET GLOBAL super_read_only=OFF",
        "INSERT INTO app.ids VALUES ('errant')",
        "SET GLOBAL super_read_only=ON",
      ]);
    await waitUntil(
      "the closed leader",
      async () => /waiting for 1 replica to connect/.test((await primary.status()).phase),
      120_000,
    );
    const { serverUuid } = await replicas[0].status();
    expect(await replicas[0].requestAgent("POST", "/v1/rebuild", { serverUuid, errant: "" })).toMatchObject({
      status: 409,
    });
    for (const replica of replicas) await rebuildInPlace(replica);
  });
});

test("a replica whose GTID history was reset is cloned", async () => {
  const cluster = await startCluster();
  await expectNoDataLoss(cluster, async ({ replicas: [replica] }) => {
    const { mysqlVersion = "" } = await replica.status();
    await replica.sql(mysqlVersion.startsWith("8.0.") ? "RESET MASTER" : "RESET BINARY LOGS AND GTIDS");
    await waitUntil("the clone", async () => (await listEvents(cluster, /^Cloned/)).length === 1);
  });
});

test("a rebuild does not clone a lagging replica that has yet to reach the same error", async () => {
  const cluster = await startCluster();
  const {
    primary,
    replicas: [first, second],
  } = await waitForRoles(cluster);
  const reader = await second.connectAsAgent();
  await reader.query("LOCK TABLES app.ids READ");
  await stopAppliers(primary, [first]);
  await rebuildInPlace(first);
  reader.destroy();
  expect(await listEvents(cluster, /^Cloned/)).toEqual([
    `Cloned: ${first.name} was cloned from ${primary.name}`,
  ]);
});
