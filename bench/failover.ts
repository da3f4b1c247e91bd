/**
 * `make bench-failover-quick N=20`: kills the primary's mysqld N times under 8 writers and writes
 * out/failover-sigkill.json. FAULT=pod-deleted, node-lost or node-drained selects another fault and writes
 * out/failover-<fault>.json.
 */
import { awaitHealthy, type ClusterRef } from "../testkit/cluster/read";
import { applyExample } from "../testkit/cluster/create";
import { FAULTS, incident, leadershipOf, type Incident } from "../testkit/faults/incident";
import { install } from "../testkit/cluster/install";
import { row, writeResult } from "../testkit/command/result";
import { random } from "../testkit/random";
import { choice, setting } from "../testkit/command/setting";
import { done, fail, LOOK, note, seconds, step, table } from "../testkit/command/terminal";
import { isGood, verdict, verdictText } from "../testkit/clients/verdict";
import { sleep } from "../testkit/waits";
import { Writers } from "../testkit/clients/writers";

const FAULT = choice("FAULT", "mysqld-sigkill", FAULTS);
const CLUSTER: ClusterRef = { namespace: "default", name: "shop" };
/** A seeded random pause after recovery keeps faults from synchronising with Porpoise's timers. */
const PAUSE_MS = 3000;

async function main(): Promise<void> {
  const runs = setting("N", 20);
  const seed = setting("SEED", Date.now() % 100_000);
  console.log(`seed ${seed}`);
  await install(step);
  await applyExample(CLUSTER.namespace);
  await step("waiting for cluster shop to become healthy", () =>
    awaitHealthy(CLUSTER, { deadlineMs: 180_000 }),
  );
  const writers = await Writers.start(CLUSTER, { maxMs: 4 * 3600_000 });
  const incidents: Incident[] = [];
  let falseFailovers = 0;
  try {
    const draw = random(seed);
    let term = leadershipOf(await awaitHealthy(CLUSTER, { deadlineMs: 60_000 })).term;
    for (let i = 1; i <= runs; i++) {
      await sleep(draw() * PAUSE_MS);
      const one = await incident(CLUSTER, writers, FAULTS[FAULT]);
      incidents.push(one);
      falseFailovers += one.before.term - term + one.furtherElections;
      term = one.after.term + one.furtherElections;
      tell(i, runs, one);
    }
  } finally {
    const totals = await writers.stop();
    note(
      `clients: ${totals.acknowledged} acknowledged, ${totals.unknown} unknown, errors ${JSON.stringify(totals.errors)}`,
    );
  }
  await report({ seed, writers, incidents, falseFailovers });
}

function tell(i: number, runs: number, { outage, before, after, comeback, wholeAfterMs }: Incident): void {
  const silence = outage ? `${String(outage.ms).padStart(5)} ms` : "WRITES DID NOT RESUME";
  const count = `${String(i).padStart(String(runs).length)}/${runs}`;
  note(
    `${count}  ${silence}  ${before.primary} -> ${after.primary}  ${comeback.how}, healthy after ${seconds(wholeAfterMs)}`,
  );
}

interface Report {
  readonly seed: number;
  readonly writers: Writers;
  readonly incidents: readonly Incident[];
  readonly falseFailovers: number;
}

async function report({ seed, writers, incidents, falseFailovers }: Report): Promise<void> {
  const judged = await verdict(CLUSTER, [{ run: writers.run, entries: writers.entries() }]);
  const rows = [
    ...row(
      FAULT,
      "ms",
      incidents.flatMap(({ outage }) => (outage ? [outage.ms] : [])),
    ),
    ...row(
      `${FAULT}, each writer`,
      "ms",
      incidents.flatMap(({ perWriter }) => perWriter),
    ),
    ...row(
      "healthy again",
      "ms",
      incidents.map(({ wholeAfterMs }) => wholeAfterMs),
    ),
  ];
  const path = writeResult({
    name: FAULT === "mysqld-sigkill" ? "failover-sigkill" : `failover-${FAULT}`,
    seed,
    rows,
    lost: judged.lost.length,
    divergent: judged.divergent.length,
    falseFailovers,
    faults: incidents.length,
  });
  const cells = rows.map((one) => [one.row, ...[one.n, one.p50, one.p95, one.p99, one.max].map(String)]);
  for (const line of table(["ms", "n", "p50", "p95", "p99", "max"], cells, [1, 2, 3, 4, 5])) note(line);
  if (!isGood(judged)) throw new Error(verdictText(judged));
  if (incidents.some(({ outage }) => !outage)) throw new Error("writes did not resume after a fault");
  done(verdictText(judged));
  done(`additional elections: ${falseFailovers}; results: ${path}`);
  writers.forget();
}

main().catch((cause: unknown) => fail(cause, LOOK));
