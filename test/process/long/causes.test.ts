/**
 * Triggers the backup, archive, controller and exporter alerts through their real causes, using the
 * controller's code, simulated Kubernetes and an alert receiver (testkit/monitoring/trial.ts).
 * alertRules.test.ts covers all alerts with synthetic series.
 */
import { Gauge, Registry } from "prom-client";
import { afterAll, beforeAll, test } from "vitest";
import { BackedUp } from "../../../testkit/monitoring/backedUp";
import { serveMetrics, type Asked } from "../../../testkit/monitoring/controllerMetrics";
import { Trial } from "../../../testkit/monitoring/trial";

const SETUP_MS = 600_000;
const DAY_MS = 86_400_000;

let trial: Trial | undefined;
let backups: BackedUp;
/** Stands in for the exporter pod. */
let exporter: Asked;
const members = new Registry();

beforeAll(async () => {
  backups = await BackedUp.start();
  const labelNames = ["namespace", "cluster", "instance"];
  const up = new Gauge({
    name: "porpoise_agent_up",
    help: "Whether the agent is reachable.",
    labelNames,
    registers: [members],
  });
  up.set({ namespace: "retail", cluster: "shop", instance: "shop-0" }, 1);
  exporter = await serveMetrics([members], { port: 0 });
  trial = await Trial.start(29_191, async () => [backups.address, exporter.address]);
}, SETUP_MS);
afterAll(async () => {
  await trial?.close();
  exporter?.server.close();
  await backups?.close();
}, SETUP_MS);

const play: Trial["play"] = async (name, cause) => trial?.play(name, cause);

test("PorpoiseNeverBackedUp fires when no scheduled backup has succeeded", () =>
  play("PorpoiseNeverBackedUp", {
    begins: async () => backups.expectOne(),
    ends: async () => backups.noteBackup(new Date()),
  }));

test("PorpoiseBackupOverdue fires when the last backup is three days old", () =>
  play("PorpoiseBackupOverdue", {
    begins: async () => backups.noteBackup(new Date(Date.now() - 3 * DAY_MS)),
    ends: async () => backups.noteBackup(new Date()),
  }));

test("PorpoiseArchiveBehind fires when archiving has stopped for 15 minutes", () =>
  play("PorpoiseArchiveBehind", {
    begins: async () => void (backups.aheadMs = 16 * 60_000),
    ends: async () => void (backups.aheadMs = 0),
  }));

test("PorpoiseControllerSilent fires when the controller is down", () =>
  play("PorpoiseControllerSilent", {
    begins: async () => backups.silence(),
    ends: () => backups.speak(),
  }));

test("PorpoiseNoMetrics fires when the exporter is down", () =>
  play("PorpoiseNoMetrics", {
    async begins() {
      exporter.server.close();
      exporter.server.closeAllConnections();
    },
    async ends() {
      exporter = await serveMetrics([members], { port: Number(exporter.address.split(":")[1]) });
    },
  }));
