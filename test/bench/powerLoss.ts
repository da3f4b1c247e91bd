/**
 * `make bench-power-loss`: measures how the recovery from real power cuts depends on the size of the data. It
 * keeps one three-member cluster per size, alternates between them, and needs 3.2 times their total on disk.
 */
import { execFileSync } from "node:child_process";
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { FaultTestCluster } from "../faults/members/cluster";
import type { FaultTestMember } from "../faults/members/member";
import { cutPower } from "../faults/members/powerCuts";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import { summariseMeasurements } from "../kit/command/result";
import { formatTextTable } from "../kit/command/terminal";
import { createSeededRandom } from "../kit/random";
import { sleep, waitUntil } from "../kit/waits";
import { prepareFaultHarness, runFaultCommand } from "../faults/members/harness";

const SIZES_GIB = (process.env["GIB"] || "1,10").split(",").map(Number);
const ROUNDS = readPositiveNumberFromEnv("ROUNDS", 3);
const COMMITS_BEFORE_CUT = 200;
const ROWS_PER_INSERT = 1_000;
const LIMIT_MS = 600_000;
const SEED = 1;
const random = createSeededRandom(SEED);

interface LoadedCluster {
  readonly cluster: FaultTestCluster;
  readonly dataGib: number;
  readonly rows: number;
  readonly samples: { readonly rejoin: number[]; readonly write: number[] };
}

async function measureAll(directory: string): Promise<boolean> {
  const clusters = await startClusters(directory);
  for (let round = 1; round <= ROUNDS; round++)
    for (const kind of ["rejoin", "write"] as const)
      for (const loaded of round % 2 === 0 ? [...clusters].reverse() : clusters) {
        const ms = await measurePowerCut(loaded, kind);
        loaded.samples[kind].push(ms);
        console.log(`round ${round}, ${loaded.dataGib} GiB: time to ${kind} ${ms} ms`);
      }
  report(clusters);
  return true;
}

async function startClusters(directory: string): Promise<LoadedCluster[]> {
  const shared = { ...(await prepareFaultHarness(directory)), volumeBacking: "loop" } as const;
  const clusters: LoadedCluster[] = [];
  for (const [number, dataGib] of SIZES_GIB.entries()) {
    const settings = { ...shared, dataMegabytes: Math.ceil(1_100 * dataGib) + 700, electionTimeoutMs: 3_000 };
    const cluster = await FaultTestCluster.create(settings, number);
    await cluster.start();
    clusters.push({
      cluster,
      dataGib,
      rows: await loadData(cluster, dataGib),
      samples: { rejoin: [], write: [] },
    });
    console.log(`loaded ${dataGib} GiB`);
  }
  for (const { cluster } of clusters)
    await cluster.putIntent({ timing: { ...cluster.intent.timing, electionTimeoutMs: 1_000 } });
  return clusters;
}

/** Fills one replica without logging and copies its data directory to the others. Returns the row count. */
async function loadData(cluster: FaultTestCluster, gib: number): Promise<number> {
  const { primary } = await cluster.waitUntilHealthy(LIMIT_MS);
  await waitUntil("the application's account", async () => ((await primary.connect(5_000)).destroy(), true));
  await primary.sql("CREATE TABLE app.wide (id INT PRIMARY KEY, n INT, filler VARBINARY(7000))");
  const source = findReplica(cluster, primary);
  await waitUntil(
    "the table to be replicated",
    async () => (await source.sql("TABLE app.wide")).length === 0,
  );
  const rows = await fillTable(source, gib);
  await cluster.waitUntilHealthy(LIMIT_MS);
  await cluster.putIntent({ stopped: true });
  await waitUntil("the primary to close", async () => (await cluster.primary()) === undefined);
  for (const member of cluster.members) member.signal("supervisor", "SIGTERM");
  for (const member of cluster.members) await member.waitForExit(LIMIT_MS);
  for (const { dataDirectory } of cluster.members.filter((member) => member !== source)) {
    rmSync(join(dataDirectory, "mysql"), { recursive: true });
    execFileSync("cp", ["-a", join(source.dataDirectory, "mysql"), dataDirectory]);
    rmSync(join(dataDirectory, "mysql", "auto.cnf"));
    execFileSync("sync", ["-f", dataDirectory]);
  }
  for (const member of cluster.members) member.start();
  await cluster.putIntent({ stopped: false });
  await cluster.waitUntilHealthy(LIMIT_MS);
  return rows;
}

async function fillTable(member: FaultTestMember, gib: number): Promise<number> {
  const session = await member.connectAsAgent();
  const run = async (...statements: readonly string[]): Promise<void> => {
    for (const statement of statements) await session.query(statement);
  };
  await run(
    "SET sql_log_bin=0",
    "SET GLOBAL super_read_only=OFF",
    "SET GLOBAL innodb_extend_and_initialize=OFF",
    "ALTER INSTANCE DISABLE INNODB REDO_LOG",
  );
  let rows = 0;
  const file = join(member.dataDirectory, "mysql/app/wide.ibd");
  for (; statSync(file).size < gib * 2 ** 30; rows += ROWS_PER_INSERT)
    await run(`INSERT INTO app.wide
      WITH RECURSIVE s (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < ${ROWS_PER_INSERT - 1})
      SELECT ${rows} + i, 0, REPEAT('0123456789', 700) FROM s`);
  await run("ALTER INSTANCE ENABLE INNODB REDO_LOG", "SET GLOBAL super_read_only=ON");
  session.destroy();
  return rows;
}

const findReplica = ({ members }: FaultTestCluster, primary: FaultTestMember): FaultTestMember =>
  members.find((member) => member !== primary) ?? primary;

/**
 * Returns the time from the return of power until one replica has caught up (`rejoin`), or until the first
 * commit after all members lost power (`write`). @throws if any member lacks an acknowledged update
 */
async function measurePowerCut({ cluster, rows }: LoadedCluster, kind: "rejoin" | "write"): Promise<number> {
  const ids = Array.from({ length: COMMITS_BEFORE_CUT }, () => Math.floor(random() * rows));
  const value = 1 + Math.floor(random() * 1e9);
  const replica = await cluster.onPrimary(async (primary) => {
    const client = await primary.connect(5_000);
    for (const id of ids) await client.query(`UPDATE app.wide SET n = ${value} WHERE id = ${id}`);
    client.destroy();
    return findReplica(cluster, primary);
  }, LIMIT_MS);
  const restorePower = await cutPower(kind === "rejoin" ? [replica] : cluster.members, random);
  await restorePower();
  const startedAt = performance.now();
  if (kind === "write") await waitUntil("a commit", () => tryCommit(cluster), LIMIT_MS);
  else await cluster.waitUntilHealthy(LIMIT_MS);
  const ms = Math.round(performance.now() - startedAt);
  const stale = `SELECT id FROM app.wide WHERE id IN (${ids.join()}) AND n <> ${value}`;
  for (const member of cluster.members)
    await waitUntil(
      `${member.name} to have every update`,
      async () => (await member.sql(stale)).length === 0,
    );
  await cluster.waitUntilHealthy(LIMIT_MS);
  return ms;
}

async function tryCommit(cluster: FaultTestCluster): Promise<boolean> {
  await sleep(50);
  const client = await (await cluster.primary())?.connect(5_000);
  await client?.query("REPLACE INTO app.wide VALUES (-1, 0, UUID())").finally(() => client.destroy());
  return client !== undefined;
}

function report(clusters: readonly LoadedCluster[]): void {
  const labels = { rejoin: "replica rejoins", write: "first commit after a site-wide cut" };
  const times = (["rejoin", "write"] as const).flatMap((kind) => {
    const bySize = clusters.flatMap(({ dataGib, samples }) =>
      summariseMeasurements(`${labels[kind]}, ${dataGib} GiB`, "ms", samples[kind]),
    );
    const ratio = (bySize.at(-1)?.p50 ?? NaN) / (bySize[0]?.p50 ?? NaN);
    return [...bySize, ...summariseMeasurements(`${labels[kind]}, largest / smallest`, "", [ratio])];
  });
  const clones = clusters
    .flatMap(({ cluster }) => cluster.events())
    .filter((line) => line.includes('"Cloned"'));
  const rows = [...times, ...summariseMeasurements("clones", "", [clones.length])];
  console.log(
    formatTextTable(
      ["", "n", "p50", "max"],
      rows.map(({ row, n, p50, max }) => [row, n, p50, max].map(String)),
    ).join("\n"),
  );
}

runFaultCommand({ run: measureAll });
