/**
 * `make bench-quiet MINUTES=30`: checks that an idle cluster holds no elections, and measures its CPU and
 * memory usage. Writes out/quiet.json.
 */
import { formatCount } from "../lib/formatCount";
import { awaitHealthy, type ClusterRef } from "../testkit/cluster/read";
import { applyExample } from "../testkit/cluster/create";
import { leadershipOf } from "../testkit/faults/incident";
import { install } from "../testkit/cluster/install";
import { writeResult } from "../testkit/command/result";
import { setting } from "../testkit/command/setting";
import { done, fail, LOOK, note, step } from "../testkit/command/terminal";
import { figures, usageTable, watchIdle } from "./watch";

const CLUSTER: ClusterRef = { namespace: "default", name: "shop" };
async function main(): Promise<void> {
  const minutes = setting("MINUTES", 30);
  await install(step);
  await applyExample(CLUSTER.namespace);
  const start = await step("waiting for cluster shop to become healthy", () =>
    awaitHealthy(CLUSTER, { deadlineMs: 180_000 }),
  );
  const series = await watchIdle(
    { ...CLUSTER, pods: start.pods, term: leadershipOf(start).term },
    minutes * 60_000,
  );
  const end = await awaitHealthy(CLUSTER, { deadlineMs: 60_000 });
  const falseFailovers = leadershipOf(end).term - leadershipOf(start).term;
  const rows = figures(series);
  usageTable(rows).forEach(note);
  const path = writeResult({
    name: "quiet",
    seed: null,
    rows,
    lost: 0,
    divergent: 0,
    falseFailovers,
    faults: 0,
  });
  done(`term changes in ${minutes} min without load: ${falseFailovers}; results: ${path}`);
  if (falseFailovers > 0)
    throw new Error(`the idle cluster held ${formatCount(falseFailovers, "election")}; check the agent logs`);
}

main().catch((cause: unknown) => fail(cause, LOOK));
