import { expect, test } from "vitest";
import type { RootBlocker } from "../../../api/wire/sessions";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

test("LocksGranted gives the command while a session blocks others, and the cluster stays ready", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  const report = async (rootBlocker: RootBlocker | undefined) => {
    harness.agents.updateMember("shop-0", { rootBlocker });
    await harness.reconcile();
    return harness.condition("LocksGranted");
  };
  expect(await report({ waiting: 8, description: "a row lock", killableId: 41 })).toMatchObject({
    status: "False",
    reason: "BlockedBySession",
    message: expect.stringMatching(
      /^On shop-0, 8 sessions .* kubectl porpoise kill shop -n \S+ --instance=shop-0 --id=41$/,
    ),
  });
  expect(harness.condition("Ready")?.status).toBe("True");
  expect((await report({ waiting: 1, description: "a row lock" }))?.message).toContain(
    "porpoise sessions shop",
  );
  expect((await report({ waiting: 1, description: "table a\n\u001b[8m" }))?.message).toContain(
    "table a��[8m.",
  );
  expect((await report(undefined))?.status).toBeUndefined();
});
