/**
 * `make bench-exporter`: measures the overhead of spec.monitoring on a primary with TABLES=10000 tables and
 * USERS=500 connected accounts. It measures the duration and CPU time of a scrape (LOOKS=20 scrapes), then
 * compares throughput with a scrape every 15 s and without scrapes in alternating periods (ROUNDS=4 of
 * MS=15000 each). Needs no sandbox. Writes out/exporter.json and docs/figures/exporter.json.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { createConnection } from "mysql2/promise";
import { MONITOR_GRANTS } from "../capabilities/monitoring/account";
import { readUsage } from "../testkit/cluster/usage";
import { publishResult, row, writeResult, type Row } from "../testkit/command/result";
import { setting } from "../testkit/command/setting";
import { done, fail, LOOK, note, step } from "../testkit/command/terminal";
import { installMonitoring } from "../testkit/monitoring/packages";
import { letExporterIn, Started, startMetrics, type Pod } from "../testkit/monitoring/processes";
import { Cluster, connectApp, PORTS, type Instance } from "../testkit/process/cluster";
import { PATIENT } from "../testkit/process/options";
import { sleep, waitUntil } from "../testkit/waits";

const CLIENTS = 8;
/** Tables are created in parallel because mysqld spends most of the time waiting for the disk. */
const MAKERS = 8;
const ROWS = 900;
const GRANTS: typeof MONITOR_GRANTS = [...MONITOR_GRANTS, { scope: "*.*", privileges: ["SHOW VIEW"] }];
const CONFIG = { max_connections: "700", innodb_buffer_pool_size: "512M", table_open_cache: "4000" };

interface Form {
  readonly name: string;
  /** Undefined for the baseline without scrapes. */
  readonly pod?: Pod;
}

async function main(): Promise<void> {
  const [tables, users] = [setting("TABLES", 10_000), setting("USERS", 500)];
  const [looks, rounds, ms] = [setting("LOOKS", 20), setting("ROUNDS", 4), setting("MS", 15_000)];
  await installMonitoring();
  const cluster = await Cluster.start({ net: 59, members: 1, template: true, config: CONFIG, ...PATIENT });
  const started = new Started(await mkdtemp(join(tmpdir(), "porpoise-exporter-")));
  try {
    const only = await cluster.settled();
    await cluster.putIntent({ initialised: true });
    await prepare(cluster, only);
    await step(`creating ${tables} tables`, () => makeTables(only, tables));
    const people = await step(`creating and connecting ${users} accounts`, () => makePeople(only, users));
    const usual = await startMetrics(started, cluster, 29_124);
    const whole = await startMetrics(started, cluster, 29_134, { collectors: ["info_schema.tables"] });
    const forms: readonly Form[] = [
      { name: "no exporter" },
      { name: "the exporter", pod: usual },
      { name: "with the sizes of tables", pod: whole },
    ];
    const rows: Row[] = [];
    for (const { name, pod } of forms)
      if (pod)
        rows.push(...(await step(`${looks} scrapes: ${name}`, () => lookAt(only, { name, pod, looks }))));
    const clients = await Promise.all(Array.from({ length: CLIENTS }, () => connectApp(only.host, 10_000)));
    const perSecond = new Map(forms.map(({ name }) => [name, [] as number[]]));
    for (let round = 0; round < rounds; round += 1)
      for (const { name, pod } of turned(forms, round)) {
        // One scrape during each period corresponds to a scrape interval of 15 s.
        const look = pod && sleep(ms / 3).then(() => pod.metrics());
        const rate = await step(`round ${round + 1}: ${name}`, () => load(clients, ms));
        await look;
        perSecond.get(name)?.push(rate);
      }
    rows.push(...ratios(perSecond));
    for (const one of [...people, ...clients]) one.destroy();
    const none = { lost: 0, divergent: 0, falseFailovers: 0, faults: 0 };
    const path = writeResult({ name: "exporter", seed: null, rows, ...none });
    publishResult("exporter");
    rows.forEach(({ row: name, p50, max, unit }) => note(`${name}: ${p50} ${unit} (max ${max})`));
    done(`results: ${path}`);
  } finally {
    await started.close();
    await cluster.close();
    await rm(started.directory, { recursive: true, force: true });
  }
}

const turned = <T>(all: readonly T[], by: number): T[] => [
  ...all.slice(by % all.length),
  ...all.slice(0, by % all.length),
];

async function prepare(cluster: Cluster, only: Instance): Promise<void> {
  const letsIn = (): Promise<boolean> =>
    connectApp(only.host, 10_000).then(
      (client) => (client.destroy(), true),
      () => false,
    );
  await waitUntil("the application account to accept logins", letsIn);
  await letExporterIn(cluster, GRANTS);
  await only.sql("CREATE TABLE app.stock (id INT PRIMARY KEY, left_over INT)");
  await only.sql(
    `INSERT INTO app.stock WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS}) SELECT i, i FROM n`,
  );
}

async function makeTables(only: Instance, count: number): Promise<void> {
  // The tables need not survive a crash, so flushing is disabled while they are created.
  const durable = "SET GLOBAL sync_binlog = 1, GLOBAL innodb_flush_log_at_trx_commit = 1";
  await only.sql("SET GLOBAL sync_binlog = 0, GLOBAL innodb_flush_log_at_trx_commit = 0");
  const makers = await Promise.all(Array.from({ length: MAKERS }, () => connectApp(only.host, 10_000)));
  let next = 0;
  const make = async (maker: Connection): Promise<void> => {
    for (let at = next++; at < count; at = next++)
      await maker.query(
        `CREATE TABLE t${at} (id INT PRIMARY KEY, name VARCHAR(50), at DATETIME, KEY (name))`,
      );
  };
  await Promise.all(makers.map(make));
  for (const maker of makers) maker.destroy();
  await only.sql(durable);
}

/** Creates `count` accounts and returns an open connection for each. */
async function makePeople(only: Instance, count: number): Promise<readonly Connection[]> {
  const people: Connection[] = [];
  for (let at = 0; at < count; at += 1) {
    const [user, password] = [`person${at}`, `pw-${at}`];
    await only.sql(`CREATE USER ${user} IDENTIFIED BY '${password}'`);
    const ssl = { rejectUnauthorized: false };
    people.push(await createConnection({ host: only.host, port: PORTS.mysql, user, password, ssl }));
  }
  return people;
}

/** Measures the cost of a scrape on an otherwise idle server. */
async function lookAt(
  only: Instance,
  { name, pod, looks }: { readonly name: string; readonly pod: Pod; readonly looks: number },
): Promise<Row[]> {
  await pod.metrics();
  const pids = {
    mysqld: await only.mysqldPid(),
    mysqld_exporter: pod.exporter.pid ?? 0,
    "Porpoise's program": pod.program.pid ?? 0,
  };
  const before = Object.values(pids).map((pid) => readUsage(pid).cpuMs);
  const times: number[] = [];
  let bytes = 0;
  for (let look = 0; look < looks; look += 1) {
    const from = performance.now();
    bytes = (await pod.metrics()).length;
    times.push(performance.now() - from);
  }
  const after = Object.values(pids).map((pid) => readUsage(pid).cpuMs);
  return [
    ...row(`a look, ${name}`, "ms", times),
    ...row(`its answer, ${name}`, "KiB", [bytes / 1024]),
    ...Object.keys(pids).flatMap((who, at) =>
      row(`CPU of ${who} for a look, ${name}`, "ms", [((after[at] ?? 0) - (before[at] ?? 0)) / looks]),
    ),
  ];
}

/** Runs point queries on all clients and returns the statements per second. */
async function load(clients: readonly Connection[], ms: number): Promise<number> {
  const until = performance.now() + ms;
  const each = clients.map(async (client, at) => {
    let count = 0;
    while (performance.now() < until) {
      await client.query(`SELECT left_over FROM stock WHERE id = ${1 + ((count * 7 + at) % ROWS)}`);
      count += 1;
    }
    return count;
  });
  const counts = await Promise.all(each);
  return (1_000 * counts.reduce((sum, count) => sum + count, 0)) / ms;
}

function ratios(perSecond: ReadonlyMap<string, readonly number[]>): Row[] {
  const [[bare, without = []] = ["", []], ...others] = [...perSecond];
  return [
    ...row(`statements, ${bare}`, "1/s", without),
    ...others.flatMap(([name, rates]) =>
      row(
        `statements, ${name} / ${bare}`,
        "",
        rates.map((rate, round) => rate / (without[round] ?? NaN)),
      ),
    ),
  ];
}

main()
  .catch((cause: unknown) => fail(cause, LOOK))
  .finally(() => process.exit());
