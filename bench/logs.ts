/**
 * `make bench-logs`: compares throughput with each log of spec.logs and without logs in alternating periods
 * (ROUNDS=20 of MS=2000 each), then measures how long the agent takes to poll 10,000 statement digests. Needs
 * no sandbox. Writes out/logs.json and docs/figures/logs.json.
 */
import type { Connection } from "mysql2/promise";
import { StatementKeeper } from "../agent/statements/keeper";
import { publishResult, row, writeResult, type Row } from "../testkit/command/result";
import { setting } from "../testkit/command/setting";
import { done, fail, LOOK, step } from "../testkit/command/terminal";
import { Cluster, connectApp, type Instance } from "../testkit/process/cluster";
import { PATIENT } from "../testkit/process/options";
import { printLogs, type Logs } from "../testkit/process/spokenLogs";
import { sleep, waitUntil } from "../testkit/waits";

const FORMS: Readonly<Record<string, Logs>> = {
  none: undefined,
  "slow statements": { slow: {} },
  audit: { audit: true },
  "all statements": { general: true },
};
const CLIENTS = 8;
const DIGESTS = 10_000;

async function main(): Promise<void> {
  const rounds = setting("ROUNDS", 20);
  const ms = setting("MS", 2_000);
  const cluster = await Cluster.start({ net: 58, members: 1, template: true, ...PATIENT });
  try {
    const only = await cluster.settled();
    const letsIn = (): Promise<boolean> =>
      connectApp(only.host, 10_000).then(
        (client) => (client.destroy(), true),
        () => false,
      );
    await waitUntil("the application account to accept logins", letsIn);
    await only.sql("CREATE TABLE app.stock (id INT PRIMARY KEY, left_over INT)");
    await only.sql(
      `INSERT INTO app.stock WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900) SELECT i, i FROM n`,
    );
    const clients = await Promise.all(Array.from({ length: CLIENTS }, () => connectApp(only.host, 10_000)));
    const perSecond = new Map(Object.keys(FORMS).map((name) => [name, [] as number[]]));
    for (let round = 0; round < rounds; round += 1)
      for (const [name, logs] of turned(Object.entries(FORMS), round)) {
        await printLogs(cluster, logs);
        await sleep(1_000);
        const rate = await step(`round ${round + 1}: ${name}`, () => load(clients, ms));
        perSecond.get(name)?.push(rate);
      }
    const rows = [
      ...ratios(perSecond),
      ...(await step(`polling ${DIGESTS} digests`, () => looks(only, clients[0]))),
    ];
    const none = { lost: 0, divergent: 0, falseFailovers: 0, faults: 0 };
    const path = writeResult({ name: "logs", seed: null, rows, ...none });
    publishResult("logs");
    done(`${rows.map(({ row: name, p50, unit }) => `${name}: ${p50} ${unit}`).join("; ")}; results: ${path}`);
  } finally {
    await cluster.close();
  }
}

const turned = <T>(all: readonly T[], by: number): T[] => [
  ...all.slice(by % all.length),
  ...all.slice(0, by % all.length),
];

/** Runs point queries on all clients and returns the statements per second. */
async function load(clients: readonly Connection[], ms: number): Promise<number> {
  const until = performance.now() + ms;
  const each = clients.map(async (client, at) => {
    let count = 0;
    while (performance.now() < until) {
      await client.query(`SELECT left_over FROM stock WHERE id = ${1 + ((count * 7 + at) % 900)}`);
      count += 1;
    }
    return count;
  });
  const counts = await Promise.all(each);
  return (1_000 * counts.reduce((sum, count) => sum + count, 0)) / ms;
}

function ratios(perSecond: ReadonlyMap<string, readonly number[]>): Row[] {
  const bare = perSecond.get("none") ?? [];
  return [...perSecond].flatMap(([name, rates]) =>
    name === "none"
      ? row("statements with no log", "1/s", rates)
      : row(
          `${name} / no log`,
          "",
          rates.map((rate, round) => rate / (bare[round] ?? NaN)),
        ),
  );
}

/** Times the poll that the agent runs every five minutes, against a full digest table. */
async function looks(only: Instance, client: Connection | undefined): Promise<Row[]> {
  for (let at = 0; at < DIGESTS; at += 1)
    await client?.query(`SELECT left_over AS c${at} FROM stock WHERE id = 1`);
  const ask = async (statements: readonly string[]) =>
    Promise.all(statements.map((statement) => only.sql(statement)));
  const keeper = new StatementKeeper({ about: { ask }, explain: async () => ({}) });
  await keeper.now();
  const times: number[] = [];
  for (let look = 0; look < 10; look += 1) {
    const from = performance.now();
    await keeper.now();
    times.push(performance.now() - from);
  }
  return row("a look at what statements cost", "ms", times);
}

main()
  .catch((cause: unknown) => fail(cause, LOOK))
  .finally(() => process.exit());
