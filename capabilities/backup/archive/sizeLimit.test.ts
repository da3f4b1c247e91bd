/** Tests what the agents are told about `spec.logs.binary.maxSize`, through complete reconciles. */
import { expect, test } from "vitest";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";

const UUID = "5e0c0000-0000-4000-8000-000000000001";
const logs = { binary: { maxSize: "2Gi" } };

async function readLimit(harness: ArchiveTestHarness) {
  await harness.reconcileTimes(2);
  return harness.agents.intents.get("shop-1-0.shop-instances.retail.svc")?.at(-1)?.binlogLimit;
}

test.each([
  { name: "is off by default", spec: {}, expected: undefined },
  { name: "is unconditional without an archive", spec: { logs }, expected: { maxBytes: 2 ** 31 } },
])("the size limit for binary logs $name", async ({ spec, expected }) => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster(spec);
  expect(await readLimit(harness)).toEqual(expected);
});

test("the size limit covers only what a working archiver has reported, refreshed every five minutes", async () => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster({ logs, backup: SAMPLE_BACKUP_STORES });
  expect(await readLimit(harness)).toEqual({ maxBytes: 2 ** 31, archived: "" });
  harness.startPod();
  harness.reportArchiveState({ gtids: `${UUID}:1-5` });
  expect((await readLimit(harness))?.archived).toBe(`${UUID}:1-5`);
  harness.reportArchiveState({ gtids: `${UUID}:1-9` });
  expect((await readLimit(harness))?.archived).toBe(`${UUID}:1-5`);
  harness.nowMs += 300_000;
  expect((await readLimit(harness))?.archived).toBe(`${UUID}:1-9`);
  harness.reportArchiveState({
    gtids: `${UUID}:1-9`,
    problem: "the primary is missing 2 archived transactions",
  });
  expect((await readLimit(harness))?.archived).toBe("");
});
