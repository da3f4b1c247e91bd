import { expect, test } from "vitest";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { RestoreTestStatus } from "../../../api/kinds/restoreTest";
import { buildTimeline } from "../../console/model/timeline";
import type { ClusterDetailsResponse } from "../../console/model/wire";
import { formatClusterStatus } from "./page";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";

const lastSuccess = { backup: "first", endTime: "2026-11-21T06:00:00Z", recoverySeconds: 250 };
const lastResult = {
  reason: "RestoreFailed",
  message: "A part is missing.",
  endTime: "2026-11-21T11:00:00Z",
} as const;
const nextRun = "2026-11-22T06:00:00Z";

function buildFacts(restoreTest: RestoreTestStatus): ClusterDetailsResponse {
  const none = { all: [] };
  return {
    nowMs: Date.parse("2026-11-21T12:00:00Z"),
    cluster: buildSampleCluster(),
    schedules: { all: [{ metadata: { name: "nightly" }, status: { restoreTest } } as MySQLBackupSchedule] },
    operations: none,
    restores: none,
    backups: none,
    users: none,
    events: none,
  };
}

test.each<[string, RestoreTestStatus, RegExp]>([
  ["passed", { lastSuccess, nextRun }, /nightly: last passed .*6h ago.*, recovery time 4m10s, next /],
  ["failed", { lastSuccess, lastResult }, /nightly: failed .*, last passed .*\. A part is missing\.$/],
  ["is waiting", { message: "Waiting for a backup." }, /nightly: not passed yet\. Waiting for a backup\.$/],
])("the status shows a restore test that %s", (_, status, expected) => {
  const lines = formatClusterStatus(buildFacts(status), (_tone, text) => text);
  expect(lines.find((line) => line.startsWith("Restore test"))).toMatch(expected);
});

test("the console's timeline shows the last and the next restore test", () => {
  expect(buildTimeline(buildFacts({ lastResult, nextRun }))).toMatchObject([
    { title: "Next restore test", detail: "nightly" },
    { title: "Restore test failed", tone: "bad", detail: "A part is missing." },
  ]);
});
