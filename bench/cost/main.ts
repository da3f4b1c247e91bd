/**
 * `make bench-cost`: measures commit throughput and latency with 1, 8 and 32 writers on four setups:
 * Porpoise, a standalone mysqld, three semi-synchronous servers without agents, and Group Replication. The
 * setups are interleaved (ROUNDS=40 of MS=2000 each). It then measures an idle Porpoise cluster (IDLE_S=60).
 * Writes out/cost.json and docs/figures/cost.json.
 */
import { MYSQL_PORT } from "../../api/wire/agent";
import { APP_USER, DATABASE } from "../group/config";
import { Group } from "../group/group";
import { install } from "../../testkit/cluster/install";
import { publishResult, row, writeResult, type Row } from "../../testkit/command/result";
import { setting } from "../../testkit/command/setting";
import { done, fail, LOOK, note, step, table } from "../../testkit/command/terminal";
import { Porpoise } from "../trials/porpoise";
import type { Target } from "../trials/subject";
import { sleep } from "../../testkit/waits";
import { apiCalls, idleRows } from "./idle";
import { Loader } from "./loader";
import { makePlain } from "./plain";
import { busyFor, untilRest } from "./rest";
import { order, ratios, type Sample } from "./rounds";

const WRITERS = [1, 8, 32] as const;
const NAMES = ["porpoise", "alone", "semi-sync", "group-replication"] as const;
type Name = (typeof NAMES)[number];
const WARM_MS = 1_000;
/** Newly created servers are still doing background work. */
const FIRST_REST_MS = 10_000;

interface Contest {
  readonly targets: Readonly<Record<Name, Target>>;
  readonly porpoise: Porpoise;
  readonly removeRest: () => Promise<void>;
}

async function main(): Promise<void> {
  const rounds = setting("ROUNDS", 40);
  const ms = setting("MS", 2_000);
  const idleMs = setting("IDLE_S", 60) * 1000;
  await install(step);
  const without = await step("measuring API calls without a MySQL cluster", () =>
    apiCalls(Math.min(idleMs, 30_000)),
  );
  const contest = await begin();
  const samples: Sample[] = [];
  try {
    await compare(contest, { rounds, ms }, samples);
    await contest.removeRest();
    await sleep(10_000); // Lets Kubernetes finish cleaning up the deleted objects.
    const pods = await contest.porpoise.pods();
    const idle = await step("measuring the idle cluster", () =>
      Promise.all([idleRows("bench-porpoise", pods, idleMs), apiCalls(idleMs)]),
    );
    const calls = idle[1].perSecond - without.perSecond;
    publish([...figures(samples), ...idle[0], ...row("API calls of the cluster", "1/s", [calls])]);
  } finally {
    await contest.porpoise.remove();
  }
}

async function begin(): Promise<Contest> {
  const porpoise = await step("creating the Porpoise cluster", () => Porpoise.start());
  const alone = await step("creating a standalone MySQL server", () => makePlain("alone", 1));
  const three = await step("creating three semi-synchronous MySQL servers", () => makePlain("semi-sync", 3));
  const group = await step("creating the Group Replication baseline", () => Group.make());
  await group.become("tuned"); // Disables flow control, so that writers are not throttled.
  const { host, password, ca } = group.access;
  const theirs = { host, password, ca, user: APP_USER, database: DATABASE };
  return {
    targets: {
      porpoise: porpoise.target,
      alone: alone.target,
      "semi-sync": three.target,
      "group-replication": theirs,
    },
    porpoise,
    removeRest: async () => void (await Promise.all([alone.remove(), three.remove(), group.remove()])),
  };
}

async function compare(
  { targets }: Contest,
  { rounds, ms }: { readonly rounds: number; readonly ms: number },
  samples: Sample[],
): Promise<void> {
  const loader = new Loader();
  try {
    await sleep(FIRST_REST_MS);
    const atRest = await busyFor(FIRST_REST_MS);
    for (let round = 0; round < rounds; round++) {
      for (const [who, writers] of order(NAMES, WRITERS, round)) {
        const { perSecond, latency } = await loader.load({
          ...targets[who],
          port: MYSQL_PORT,
          writers,
          warmMs: WARM_MS,
          ms,
        });
        const restMs = await untilRest(atRest);
        samples.push({ who, writers, round, perSecond, p50: latency.p50, p99: latency.p99, restMs });
        note(
          `${round + 1}/${rounds}  ${who.padEnd(18)} ${String(writers).padStart(2)} writers  ${perSecond} /s  p50 ${latency.p50} p99 ${latency.p99} ms  idle after ${restMs} ms`,
        );
      }
    }
  } finally {
    loader.end();
  }
}

/** Summarises the rounds for each setup and writer count. */
function figures(samples: readonly Sample[]): Row[] {
  return WRITERS.flatMap((writers) => {
    const words = `${writers} writer${writers === 1 ? "" : "s"}`;
    const own = NAMES.flatMap((who) => {
      const of = samples.filter((one) => one.who === who && one.writers === writers);
      const name = `${who}, ${words}`;
      return [
        ...row(
          `${name}: commits`,
          "1/s",
          of.map(({ perSecond }) => perSecond),
        ),
        ...row(
          `${name}: latency p50`,
          "ms",
          of.map(({ p50 }) => p50),
        ),
        ...row(
          `${name}: latency p99`,
          "ms",
          of.map(({ p99 }) => p99),
        ),
        ...row(
          `${name}: until the cores rest`,
          "ms",
          of.map(({ restMs }) => restMs),
        ),
      ];
    });
    const compared = NAMES.slice(1).flatMap((to) =>
      row(`porpoise / ${to}, ${words}`, "ratio", ratios(samples, "porpoise", to, writers)),
    );
    return [...own, ...compared];
  });
}

function publish(rows: readonly Row[]): void {
  const none = { lost: 0, divergent: 0, falseFailovers: 0, faults: 0 };
  const path = writeResult({ name: "cost", seed: null, rows, ...none });
  publishResult("cost");
  const cells = rows.map((one) => [one.row, one.unit, ...[one.n, one.p50, one.max].map(String)]);
  for (const line of table(["", "unit", "n", "p50", "max"], cells, [2, 3, 4])) note(line);
  done(`results: ${path}`);
}

main()
  .catch((cause: unknown) => fail(cause, LOOK))
  .finally(() => process.exit());
