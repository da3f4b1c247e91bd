/**
 * Tests that one procedure object is enough to add an operation type. The type here exists only in this test,
 * and has its own facts and effect.
 */
import { beforeEach, expect, test } from "vitest";
import type { MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import { toObjectRef, type KubeObject } from "../../lib/kube/objects";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import {
  getPreOperationValue,
  buildCancelledOutcome,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";

interface Bell {
  readonly rung: string | undefined;
}
interface Ring {
  readonly ring: string;
}

const BELL = { apiVersion: "v1", kind: "ConfigMap", namespace: "retail", name: "bell" } as const;
const STEP = "ring the bell";

/** Succeeds once the bell is marked as heard. */
const ring: OperationProcedure<Bell, Ring> = {
  async readFacts({ kube }) {
    const bell = await kube.get<KubeObject>(BELL);
    return { rung: bell?.metadata.annotations?.["rung"] };
  },
  begin: ({ members: { writer } }) =>
    writer
      ? { steps: [{ name: STEP, phase: "Pending" }], before: { ringer: writer.name } }
      : { waitsFor: "a primary to ring" },
  decideNext: decide,
  cancel: (situation) => ({
    steps: decide(situation).steps,
    finalOutcome: buildCancelledOutcome("Cancelled: it is quiet."),
  }),
  canEndImmediately: () => true,
  onTimeout: () => ({ effect: { ring: "" } }),
  async applyEffect({ kube }, _, effect) {
    await kube.patch(toObjectRef({ ...BELL, metadata: BELL }), {
      metadata: { annotations: { rung: effect.ring } },
    });
    return undefined;
  },
};

function decide(situation: OperationSituation & Bell): OperationDecision<Ring> {
  const ringer = getPreOperationValue(situation, "ringer") ?? "";
  if (situation.rung === "heard")
    return {
      steps: [{ name: STEP, phase: "Succeeded" }],
      finalOutcome: buildSucceededOutcome(`${ringer} was heard.`),
    };
  const steps = [{ name: STEP, phase: "Running" }] as const;
  const waitsFor = "somebody to hear it";
  return situation.rung === ringer ? { steps, waitsFor } : { steps, waitsFor, effect: { ring: ringer } };
}

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness({ ring });
  await harness.createReadyCluster();
  bell("");
});

const bell = (rung: string): void =>
  harness.kube.put({ ...BELL, metadata: { ...BELL, annotations: { rung } } });
const rung = (): string | undefined =>
  harness.kube.find<KubeObject>("ConfigMap retail/bell")?.metadata.annotations?.["rung"];
const status = () => harness.status("act");
const requestOperation = (name: string, more: Partial<MySQLOperationSpec> = {}): void =>
  harness.createOperation(name, { type: "ring" as MySQLOperationSpec["type"], ...more });

test("a custom procedure runs to completion", async () => {
  requestOperation("act");
  await harness.reconcile();
  expect(rung()).toBe("shop-0");
  expect(status()).toMatchObject({ phase: "Running", progress: "0/1", before: { ringer: "shop-0" } });
  expect(harness.getProgressMessage("act")).toBe("Waiting for somebody to hear it.");
  bell("heard");
  await harness.reconcile();
  expect(status()).toMatchObject({ phase: "Succeeded", progress: "1/1", result: "shop-0 was heard." });
  expect(harness.events("Succeeded")).toHaveLength(1);
});

test("a custom procedure waits for its precondition and for earlier operations", async () => {
  harness.agents.members.clear();
  requestOperation("first");
  harness.nowMs += 1_000;
  requestOperation("second");
  await harness.reconcile();
  expect(harness.getProgressMessage("first")).toBe("Waiting for a primary to ring.");
  expect(harness.getProgressMessage("second")).toBe(
    "Waiting for MySQLOperation first to finish (to cancel it, set its spec.cancel: true).",
  );
});

test("a custom procedure can be cancelled while it runs and while its cluster is paused", async () => {
  requestOperation("act");
  await harness.reconcile();
  harness.cancel("act");
  await harness.reconcile();
  expect(status()).toMatchObject({ phase: "Cancelled", result: "Cancelled: it is quiet." });
  requestOperation("paused");
  await harness.reconcile();
  harness.applySpec({ paused: true });
  harness.cancel("paused");
  await harness.reconcile();
  expect(harness.status("paused").phase).toBe("Cancelled");
});

test("a custom procedure runs its own cleanup after a timeout", async () => {
  requestOperation("act", { timeout: "5m" });
  await harness.reconcile();
  harness.nowMs += 300_000;
  await harness.reconcile();
  expect(status()).toMatchObject({
    phase: "Failed",
    result: "Timed out after 5m while waiting for somebody to hear it.",
  });
  expect(rung()).toBe("");
});

test("a custom procedure fails when its cluster is stopped", async () => {
  requestOperation("act");
  await harness.reconcile();
  await harness.reconcileSpec({ stopped: true });
  expect(status()).toMatchObject({ phase: "Failed", result: "shop was stopped during the operation." });
});

test("an operation type without a procedure is rejected", async () => {
  harness.createOperation("act", { type: "restart" });
  await harness.reconcile();
  expect(harness.status("act").result).toBe("spec.type: is not supported in this release; got restart.");
});
