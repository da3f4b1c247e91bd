/** Tests the default timeout, which counts from an operation's last progress. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

const UUID = "5e0c0000-0000-4000-8000-000000000001";
const HALF_HOUR_MS = 1_800_000;
let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  harness.agents.updateMember("shop-0", { executed: `${UUID}:1-1000` });
});

function putClaim(uid: string): void {
  const metadata = { name: "data-shop-2-0", namespace: "retail", uid };
  harness.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
}

async function startRebuild(more: Pick<MySQLOperationSpec, "timeout"> = {}): Promise<void> {
  putClaim("old");
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] }, ...more });
  await harness.reconcile();
  putClaim("new");
  harness.syncStatefulSets();
  harness.agents.updateMember("shop-2", { memberId: "shop-2.2", ready: false, phase: "copying" });
  await harness.reconcile();
}

/** Reports one state of shop-2 per interval, each to a new controller. */
async function report(states: readonly Partial<MemberStatus>[], intervalMs = HALF_HOUR_MS): Promise<void> {
  for (const state of states) {
    harness.nowMs += intervalMs;
    harness.agents.updateMember("shop-2", state);
    harness.restartController();
    await harness.sweep();
    await harness.reconcile();
  }
}

const cloning = (copiedBytes: number): Partial<MemberStatus> => ({
  mysqld: "cloning",
  clone: { copiedBytes },
});

test.each<[string, (step: number) => Partial<MemberStatus>]>([
  ["a clone advances", cloning],
  [
    "an older agent's clone fills the volume",
    (step) => ({ mysqld: "cloning", disk: { totalBytes: 2 ** 40, freeBytes: 2 ** 40 - step * 2 ** 30 } }),
  ],
  ["the member catches up", (step) => ({ lagMs: 600_000, executed: `${UUID}:1-${100 * step}` })],
])("a rebuild continues while %s, and fails an hour after that stops", async (_, state) => {
  await startRebuild();
  await report([1, 2, 3, 4, 4].map(state));
  expect(harness.status("act").phase).toBe("Running");
  await report([state(4)]);
  expect(harness.status("act").result).toMatch(
    /^Timed out after 1h without progress while waiting for shop-2/,
  );
});

test("a clone that keeps starting again does not postpone the timeout", async () => {
  await startRebuild();
  await report([5, 1, 4].map(cloning));
  expect(harness.status("act").phase).toBe("Failed");
});

test("a timeout that the user set applies despite progress", async () => {
  await startRebuild({ timeout: "1h" });
  await report([1, 2].map(cloning));
  expect(harness.status("act").result).toMatch(/^Timed out after 1h while/);
});

test("progress does not extend an operation beyond seven days", async () => {
  await startRebuild();
  await report([1, 2].map(cloning), 4 * 48 * HALF_HOUR_MS);
  expect(harness.status("act").result).toMatch(/^Timed out after 7d while/);
});

test("a queued operation times out although the one before it makes progress", async () => {
  await startRebuild();
  harness.createOperation("next", { type: "restart" });
  await report([1, 2].map(cloning));
  expect(harness.status("next").result).toMatch(/^Timed out after 1h while.*never started/);
});

test("progress is written at most once a minute", async () => {
  await startRebuild();
  await report([cloning(1)]);
  await report([cloning(2)], 30_000);
  expect(harness.status("act").lastProgress?.counters).toEqual({ "shop-2.clonedBytes": 1 });
});

test("a verification continues while it compares rows, and fails an hour after that stops", async () => {
  let rows = 0;
  const unchanged = { instances: ["shop-0"], tables: 1, tablesDone: 0, different: [], skipped: [] };
  harness.agents.verify = async () => ({ ...unchanged, rows, done: false });
  harness.createOperation("act", { type: "verify" });
  await harness.reconcile();
  for (rows of [1, 2, 3, 3]) await report([{}]);
  expect(harness.status("act").phase).toBe("Running");
  await report([{}]);
  expect(harness.status("act").phase).toBe("Failed");
});
