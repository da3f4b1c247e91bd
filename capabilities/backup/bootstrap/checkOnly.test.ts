import { expect, test } from "vitest";
import { BackupTestHarness } from "../../../test/kit/controller/backupHarness";

const SOURCE = { endpoints: [{ host: "db" }], secretName: "old" };

async function startCheck(): Promise<BackupTestHarness> {
  const harness = new BackupTestHarness();
  const data = { username: "bW92ZXI=", password: "eA==" };
  harness.kube.putAt("Secret retail/old", { data });
  await harness.createCluster({ bootstrap: { clone: { ...SOURCE, checkOnly: true } } });
  harness.startJobs();
  return harness;
}

test.each([
  ["found 0 problems and 2 warnings on db:3306.", "True", "AsExpected"],
  ["found 1 problem and 0 warnings on db:3306.", "False", "ProblemsFound"],
  ["cannot connect to db:3306: found 0 problems and more", "False", "Error"],
])("after the outcome %j, PreflightPassed is %s", async (error, status, reason) => {
  const harness = await startCheck();
  expect(harness.condition("PreflightPassed").status).toBe("Unknown");
  harness.finishJob("shop-init-4b0c1a5e", { error });
  await harness.reconcile();
  expect(harness.condition("PreflightPassed")).toMatchObject({ status, reason });
  expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "CheckOnly" });
});

test("checkOnly creates no volume or instance, and removing it starts the copy without an error", async () => {
  const harness = await startCheck();
  expect(JSON.stringify(harness.jobs())).toContain("checkOnly");
  harness.finishJob("shop-init-4b0c1a5e", { error: "found 0 problems." });
  await harness.reconcile();
  expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "CheckOnly" });
  expect(harness.condition("Stalled").message).toContain("found 0 problems. Remove checkOnly");
  expect([harness.kube.all("PersistentVolumeClaim"), harness.listStatefulSetNames()]).toEqual([[], []]);

  const checked = harness.cluster();
  const changed = {
    ...checked,
    metadata: { ...checked.metadata, generation: 99 },
    spec: { ...checked.spec, bootstrap: { clone: SOURCE } },
  };
  harness.kube.put(changed);
  await harness.reconcileTimes(2);
  expect(harness.kube.all("PersistentVolumeClaim")).toHaveLength(1);
  expect(JSON.stringify(harness.jobs())).not.toContain("checkOnly");
  expect(harness.condition("Stalled").status).toBe("False");
  expect(harness.condition("PreflightPassed").status).toBeUndefined();
});
