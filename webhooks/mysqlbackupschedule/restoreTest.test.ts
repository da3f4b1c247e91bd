import { expect, test } from "vitest";
import {
  buildRetailCluster,
  buildSampleResource,
  createFakeReader,
  getAdmissionMessages,
} from "../../test/samples/webhookResources";
import { backupScheduleAdmission } from "./admission";

const reader = createFakeReader(
  buildRetailCluster({
    backup: { stores: [{ name: "main" }] },
    allowedNamespaces: ["west"],
    trustedNamespaces: ["platform"],
  }),
);

const buildSchedule = (namespace: string, schedule: string) =>
  buildSampleResource({
    kind: "MySQLBackupSchedule",
    metadata: { name: "nightly", namespace },
    spec: { cluster: "shop", clusterNamespace: "retail", schedule: "30 2 * * *", restoreTest: { schedule } },
  });

test.each([
  ["retail", "0 6 * * 0", /^plan: test restores/],
  ["platform", "0 6 * * 0", /^plan: test restores/],
  ["west", "0 6 * * 0", /^spec.restoreTest: requires a namespace that the cluster trusts; got west/],
  ["retail", "61 6 * * 0", /^spec.restoreTest.schedule: .*got 61 6/],
  ["retail", "0 6 30 2 *", /^spec.restoreTest.schedule: never matches a date/],
  ["retail", "* 6 * * 0", /^advice: .*more than once an hour/],
])("reviews restore tests from namespace %s at %s", async (namespace, times, message) => {
  const messages = await getAdmissionMessages(backupScheduleAdmission, buildSchedule(namespace, times), {
    reader,
  });
  expect(messages).toEqual([expect.stringMatching(message)]);
});

test("a schedule with an invalid restore test remains editable", async () => {
  const previous = buildSchedule("west", "61 6 * * 0");
  const next = { ...previous, spec: { ...previous.spec, suspend: true } };
  expect(await getAdmissionMessages(backupScheduleAdmission, next, { reader, previous })).toEqual([]);
});
