/**
 * `make bench-soak MINUTES=120 CPU=90`: runs writers while the simulation keeps CPU utilisation at the given
 * percentage (LEDGER=1 records its schedules). No fault is injected, so there must be no election, and every
 * acknowledged row must reach every instance. Writes out/soak.json.
 */
import { formatCount } from "../../lib/formatCount";
import { awaitHealthy, type ClusterRef } from "../../testkit/cluster/read";
import { applyExample } from "../../testkit/cluster/create";
import { leadershipOf } from "../../testkit/faults/incident";
import { install } from "../../testkit/cluster/install";
import { publishResult, row, writeResult, type Row } from "../../testkit/command/result";
import { setting } from "../../testkit/command/setting";
import { done, fail, LOOK, note, step } from "../../testkit/command/terminal";
import { isGood, verdict, verdictText } from "../../testkit/clients/verdict";
import { figures, usageTable, watchIdle, type Sample } from "../watch";
import { Writers } from "../../testkit/clients/writers";
import { Busy } from "./busy";

const CLUSTER: ClusterRef = { namespace: "default", name: "shop" };
const CLIENTS = { writers: 4, pauseMs: 50 } as const;
const SPARE_MS = 10 * 60_000;

async function main(): Promise<void> {
  const minutes = setting("MINUTES", 120);
  const cpu = setting("CPU", 90);
  if (process.env["INSTALL"] !== "0") await install(step);
  await applyExample(CLUSTER.namespace);
  const start = await step("waiting for cluster shop to become healthy", () =>
    awaitHealthy(CLUSTER, { deadlineMs: 180_000 }),
  );
  const writers = await Writers.start(CLUSTER, { ...CLIENTS, maxMs: minutes * 60_000 + SPARE_MS });
  const busy = new Busy(cpu / 100, process.env["LEDGER"] === "1");
  let series: Sample[];
  try {
    const watched = { ...CLUSTER, pods: start.pods, term: leadershipOf(start).term };
    series = await watchIdle(watched, minutes * 60_000);
  } finally {
    const { tally } = await busy.end();
    note(`background simulation: ${tally.schedules} schedules, ${tally.failures.length} failed`);
    const totals = await writers.stop();
    note(
      `clients: ${totals.acknowledged} acknowledged, ${totals.unknown} unknown, ${JSON.stringify(totals.errors)}`,
    );
  }
  const end = await awaitHealthy(CLUSTER, { deadlineMs: 180_000 });
  const rows = [...load(busy.shares), ...figures(series)];
  await report({ rows, writers, falseFailovers: leadershipOf(end).term - leadershipOf(start).term, minutes });
}

const load = (shares: readonly number[]): Row[] =>
  row(
    "machine CPU",
    "%",
    shares.map((share) => share * 100),
  );

interface Report {
  readonly rows: readonly Row[];
  readonly writers: Writers;
  readonly falseFailovers: number;
  readonly minutes: number;
}

async function report({ rows, writers, falseFailovers, minutes }: Report): Promise<void> {
  const judged = await verdict(CLUSTER, [{ run: writers.run, entries: writers.entries() }]);
  usageTable(rows).forEach(note);
  const { length: lost } = judged.lost;
  const { length: divergent } = judged.divergent;
  const path = writeResult({ name: "soak", seed: null, rows, lost, divergent, falseFailovers, faults: 0 });
  publishResult("soak");
  if (!isGood(judged)) throw new Error(verdictText(judged));
  done(verdictText(judged));
  done(`term changes in ${minutes} min: ${falseFailovers}; results: ${path}`);
  writers.forget();
  if (falseFailovers > 0)
    throw new Error(
      `the cluster held ${formatCount(falseFailovers, "election")} without a fault; check the agent logs`,
    );
}

main().catch((cause: unknown) => fail(cause, LOOK));
