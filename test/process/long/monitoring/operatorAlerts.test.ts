/**
 * Triggers the backup, archive, controller and exporter alerts through their real causes, using the
 * controller's code, simulated Kubernetes and an alert receiver (test/kit/monitoring/alertHarness.ts).
 * alertRules.test.ts covers all alerts with synthetic series.
 */
import { Gauge, Registry } from "prom-client";
import { afterAll, beforeAll, test } from "vitest";
import { BackupMetricsHarness } from "../../../kit/monitoring/backupMetricsHarness";
import { startTestMetricsServer, type TestMetricsServer } from "../../../kit/monitoring/controllerMetrics";
import { AlertTestHarness } from "../../../kit/monitoring/alertHarness";

const SETUP_MS = 600_000;
const DAY_MS = 86_400_000;

let harness: AlertTestHarness | undefined;
let backups: BackupMetricsHarness;
/** Stands in for the exporter pod. */
let exporter: TestMetricsServer;
const members = new Registry();

beforeAll(async () => {
  backups = await BackupMetricsHarness.start();
  const labelNames = ["namespace", "cluster", "instance"];
  const up = new Gauge({
    name: "porpoise_agent_up",
    help: "Whether the agent is reachable.",
    labelNames,
    registers: [members],
  });
  up.set({ namespace: "retail", cluster: "shop", instance: "shop-0" }, 1);
  exporter = await startTestMetricsServer([members], { port: 0 });
  harness = await AlertTestHarness.start(29_191, async () => [backups.address, exporter.address]);
}, SETUP_MS);
afterAll(async () => {
  await harness?.close();
  exporter?.server.close();
  await backups?.close();
}, SETUP_MS);

const expectFiresAndResolves: AlertTestHarness["expectFiresAndResolves"] = async (name, cause) =>
  harness?.expectFiresAndResolves(name, cause);

test("PorpoiseNeverBackedUp fires when no scheduled backup has succeeded", () =>
  expectFiresAndResolves("PorpoiseNeverBackedUp", {
    inject: async () => backups.simulateMissingBackup(),
    revert: async () => backups.recordSuccessfulBackup(new Date()),
  }));

test("PorpoiseBackupOverdue fires when the last backup is three days old", () =>
  expectFiresAndResolves("PorpoiseBackupOverdue", {
    inject: async () => backups.recordSuccessfulBackup(new Date(Date.now() - 3 * DAY_MS)),
    revert: async () => backups.recordSuccessfulBackup(new Date()),
  }));

test("PorpoiseArchiveBehind fires when archiving has stopped for 15 minutes", () =>
  expectFiresAndResolves("PorpoiseArchiveBehind", {
    inject: async () => void (backups.clockSkewMs = 16 * 60_000),
    revert: async () => void (backups.clockSkewMs = 0),
  }));

test("PorpoiseControllerSilent fires when the controller is down", () =>
  expectFiresAndResolves("PorpoiseControllerSilent", {
    inject: async () => backups.stopMetricsServer(),
    revert: () => backups.startMetricsServer(),
  }));

test("PorpoiseNoMetrics fires when the exporter is down", () =>
  expectFiresAndResolves("PorpoiseNoMetrics", {
    async inject() {
      exporter.server.close();
      exporter.server.closeAllConnections();
    },
    async revert() {
      exporter = await startTestMetricsServer([members], { port: Number(exporter.address.split(":")[1]) });
    },
  }));
