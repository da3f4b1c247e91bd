/**
 * `make quickstart`: starts the sandbox, creates a cluster and demonstrates automatic failover. Measurements
 * go to out/quickstart.json. If KUBECONFIG points to another cluster, it runs `porpoise quickstart` there
 * instead.
 */
import { applyExample, EXAMPLE } from "../testkit/cluster/create";
import { awaitHealthy, readCluster } from "../testkit/cluster/read";
import { incident, type Incident } from "../testkit/faults/incident";
import { progressPrinter } from "../testkit/cluster/progress";
import { row, writeResult } from "../testkit/command/result";
import { bold, dim, done, fail, LOOK, note, step, table } from "../testkit/command/terminal";
import { isGood, verdict, verdictText } from "../testkit/clients/verdict";
import { primaryOf } from "../testkit/cluster/view";
import { Writers } from "../testkit/clients/writers";
import { kubectl } from "../sandbox/kube";
import { Refusal } from "../sandbox/run";
import { porpoise } from "../scripts/porpoise";
import { pushImages } from "./registry";
import { sandboxCluster } from "./sandbox";
import { existingKubeconfig, type PrimaryLoss, type QuickstartCluster } from "./cluster";
import { comebackText, HEAD, incidentRow, nextSteps } from "./text";

async function main(): Promise<void> {
  if (existingKubeconfig(process.env) !== undefined) {
    await pushImages(process.env);
    process.exitCode = await porpoise("quickstart");
    return;
  }
  console.log(bold("\nPorpoise quickstart\n"));
  const target = await sandboxCluster();
  await demonstrate(target);
  const { namespace, name } = target.cluster;
  const columns = await kubectl(["-n", namespace, "get", "mysqlcluster", name]);
  for (const line of nextSteps(columns)) console.log(line);
}

async function demonstrate(target: QuickstartCluster): Promise<void> {
  await bringUp(target);
  const writers = await step("8 clients are writing through Service shop", () =>
    Writers.start(target.cluster),
  );
  const incidents: [PrimaryLoss, Incident][] = [];
  try {
    console.log();
    for (const loss of target.losses) incidents.push([loss, await lose(target, loss, writers)]);
  } finally {
    await writers.stop();
  }
  const rows = incidents.map(([{ title }, one]) => incidentRow(title, one));
  const lines = table(HEAD, rows, [1]).map((line) => `    ${line}`);
  console.log(`\n${lines.join("\n")}\n`);
  await judge(target, writers, incidents);
}

async function bringUp({ cluster, readyMs }: QuickstartCluster): Promise<void> {
  const existed = (await readCluster(cluster).catch(() => undefined)) !== undefined;
  const from = Date.now();
  await applyExample(cluster.namespace);
  done(existed ? "cluster shop already exists" : `kubectl apply -f ${EXAMPLE}`);
  const tell = progressPrinter((line) => note(dim(line)));
  const view = await awaitHealthy(cluster, { deadlineMs: readyMs, onView: tell });
  const { name, term } = primaryOf(view) ?? {};
  done(`cluster shop is Ready: primary ${name}, term ${term}`, Date.now() - from);
}

async function lose(
  { cluster }: QuickstartCluster,
  { title, fault }: PrimaryLoss,
  writers: Writers,
): Promise<Incident> {
  const one = await incident(cluster, writers, fault);
  if (!one.outage)
    throw new Error(
      `${title}: cannot measure the downtime, because clients did not commit both before and after the fault`,
    );
  done(
    `${title}: ${one.before.primary} -> ${one.after.primary}; the old primary rejoined ${comebackText(one)}`,
    one.wholeAfterMs,
  );
  return one;
}

async function judge(
  { cluster }: QuickstartCluster,
  writers: Writers,
  incidents: readonly [PrimaryLoss, Incident][],
): Promise<void> {
  const entries = writers.entries();
  const judged = await verdict(cluster, [{ run: writers.run, entries }]);
  const path = writeResult({
    name: "quickstart",
    seed: null,
    rows: incidents.flatMap(([loss, one]) => row(loss.row, "ms", one.outage ? [one.outage.ms] : [])),
    lost: judged.lost.length,
    divergent: judged.divergent.length,
    falseFailovers: incidents.reduce((sum, [, one]) => sum + one.furtherElections, 0),
    faults: incidents.length,
  });
  if (!isGood(judged)) throw new Error(`${verdictText(judged)} (client log: ${writers.log})`);
  writers.forget();
  done(verdictText(judged));
  done(`measurements saved to ${path}`);
}

main().catch((cause: unknown) => {
  fail(cause, cause instanceof Refusal ? [] : LOOK);
});
