/** Runs drills, each in a namespace that no concurrent drill uses. */
import { randomBytes } from "node:crypto";
import { expect } from "vitest";
import { kubectl } from "../../sandbox/kube";
import { ensureNamespace } from "../kit/cluster/create";
import { AlertObserver, findFalseAlarms, getAlertKey } from "./alertObserver";
import { DrillContext } from "./context";
import { saveDrillDiagnostics } from "./diagnostics";
import { listExpectedAlerts, type Drill, type DrillStage } from "./drill";
import { parseAlertKey, type InstanceCount } from "./drillCluster";
import { NAMESPACE_PREFIX, startDrillMonitoring, type DrillMonitoring } from "./monitoring";
import { buildNodePoolSpec, provideNodePool, removeNodePools } from "./nodePool";
import { getDrillDirectory, saveDrillResult } from "./results";
import { readRunbookCommands } from "./runbook";
import { needsNewCluster, type DrillRun } from "./selection";
import { CRASH_RANGE } from "./shortenRules";

export class DrillRunner {
  private readonly idleClusters: { readonly namespace: string; readonly instances: InstanceCount }[] = [];

  private constructor(private readonly monitoring: DrillMonitoring) {}

  static async start(): Promise<DrillRunner> {
    // An interrupted run leaves its namespaces behind.
    await deleteAllDrillNamespaces();
    return new DrillRunner(await startDrillMonitoring());
  }

  async close(): Promise<void> {
    await this.monitoring.close();
    await deleteAllDrillNamespaces();
  }

  /** Records the result. @throws Error if the drill fails. */
  async run(run: DrillRun): Promise<void> {
    const { id, drill, instances } = run;
    const startedAtMs = Date.now();
    const reused = await this.takeIdleCluster(run);
    const namespace = reused ?? generateNamespaceName(drill);
    const context = new DrillContext(namespace, instances, this.monitoring.prometheus, getDrillDirectory(id));
    const scope = { namespace, includesOperator: drill.disruptsOperator ?? false };
    const observer = new AlertObserver(this.monitoring, scope, (message) => context.log(message));
    const alertedAfterSeconds: Record<string, number> = {};
    let error: string | undefined;
    try {
      context.log(`running in namespace ${namespace}`);
      if (reused === undefined) await createCluster(drill, context);
      await context.startWriter();
      await context.waitUntilMonitored();
      for (const stage of drill.stages)
        Object.assign(alertedAfterSeconds, await runStage(stage, context, observer));
      await recoverAndVerify(drill, context, observer);
    } catch (cause) {
      error = String(cause);
      context.log(error);
      await saveDrillDiagnostics(context);
      throw new Error(`${error} (diagnostics are in ${context.directory})`, { cause });
    } finally {
      for (const { atMs, status, labels } of observer.listNotifications())
        context.log(`notified at ${new Date(atMs).toISOString()}: ${getAlertKey(labels)} ${status}`);
      const passed = error === undefined;
      saveDrillResult(id, {
        passed,
        seconds: toSeconds(Date.now() - startedAtMs),
        alertedAfterSeconds,
        error,
      });
      await context.stopWriter();
      for (const cleanup of context.cleanups) await cleanup();
      if (passed && drill.isClusterReusable) this.idleClusters.push({ namespace, instances });
      else await deleteNamespaces(context.namespaces);
    }
  }

  /** Returns the namespace of an earlier drill's cluster. A cluster of the wrong size is deleted instead. */
  private async takeIdleCluster({ drill, instances }: DrillRun): Promise<string | undefined> {
    if (needsNewCluster(drill)) return undefined;
    const idle = this.idleClusters.pop();
    if (idle?.instances === instances) return idle.namespace;
    if (idle) await deleteNamespaces([idle.namespace]);
    return undefined;
  }
}

const toSeconds = (ms: number): number => Math.round(ms / 1_000);

/** A new name has no history in Prometheus. */
const generateNamespaceName = ({ hasOwnFileSystems }: Drill): string =>
  NAMESPACE_PREFIX[hasOwnFileSystems ? "ownFileSystems" : "hostDisk"] + randomBytes(3).toString("hex");

async function createCluster(drill: Drill, context: DrillContext): Promise<void> {
  await ensureNamespace(context.namespace);
  await drill.prepare?.(context);
  if (!drill.spec) await provideNodePool(context);
  await context.applyCluster((drill.spec ?? buildNodePoolSpec)(context));
  await context.waitUntilHealthy();
}

/** Returns the seconds until each new alert was delivered. */
async function runStage(
  stage: DrillStage,
  context: DrillContext,
  observer: AlertObserver,
): Promise<Record<string, number>> {
  const startedAtMs = Date.now();
  const expected = listExpectedAlerts(stage, context.instances);
  context.log(`starting a stage that expects [${expected.join(", ")}]`);
  await stage.act(context);
  context.alerts = await observer.waitForExactly(expected, stage.extraWaitMs);
  for (const { annotations } of context.alerts) context.log(`summary: ${annotations["summary"]}`);
  const alertedAfterSeconds: Record<string, number> = {};
  for (const key of expected) {
    const first = observer
      .listNotifications()
      .find(
        ({ status, labels, atMs }) =>
          status === "firing" && atMs >= startedAtMs && getAlertKey(labels) === key,
      );
    if (first) alertedAfterSeconds[key] = toSeconds(first.atMs - startedAtMs);
    if (readRunbookCommands(parseAlertKey(key).alert, "Diagnosis").length > 0)
      await context.runRunbook(key, "Diagnosis");
  }
  return alertedAfterSeconds;
}

async function recoverAndVerify(drill: Drill, context: DrillContext, observer: AlertObserver): Promise<void> {
  await drill.recover?.(context);
  for (const ref of context.survivingClusters) await context.waitUntilHealthy(ref);
  for (const ref of context.survivingClusters) await context.verifyRows(ref);
  for (const ref of context.survivingClusters) await context.waitUntilMonitored(ref);
  // An alert that counts past events clears only when they have left its range.
  if (drill.recover || context.alerts.length > 0) await observer.waitForExactly([], CRASH_RANGE.ms);
  const expected = drill.stages
    .flatMap((stage) => listExpectedAlerts(stage, context.instances))
    .concat(drill.possibleAlerts ?? []);
  const notifications = observer
    .listNotifications()
    .filter(
      ({ labels }) =>
        labels["namespace"] !== context.lostNamespace || labels["alertname"] !== "PorpoiseNobodyWrites",
    );
  expect(findFalseAlarms(notifications, expected), "false alarms").toEqual([]);
}

async function deleteNamespaces(names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  await removeNodePools(names);

  await kubectl(["delete", "namespace", ...names, "--ignore-not-found", "--wait=false"]);
}

async function deleteAllDrillNamespaces(): Promise<void> {
  const names = await kubectl(["get", "namespaces", "-o", "jsonpath={.items[*].metadata.name}"]);
  const prefixes = Object.values(NAMESPACE_PREFIX);
  await deleteNamespaces(names.split(" ").filter((name) => prefixes.some((one) => name.startsWith(one))));
}
