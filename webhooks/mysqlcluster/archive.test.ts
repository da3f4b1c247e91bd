import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatAdmissionWarnings } from "../../api/kinds/problem";
import { reviewArchiveChange } from "./archive";
import { buildShopCluster } from "../../test/samples/webhookCluster";

const [main, away] = [
  { name: "main", gcs: { bucket: "mysql" } },
  { name: "away", nfs: { server: "nas", path: "/mysql" } },
];
const on: MySQLClusterSpec = { backup: { stores: [main, away] } };
const withArchive = (archive: NonNullable<MySQLClusterSpec["backup"]>["archive"]): MySQLClusterSpec => ({
  backup: { ...on.backup, archive },
});
const ARCHIVING_STARTS = [
  "plan: binary logs are archived to main every 30s and kept for 7d",
  "plan: nothing can be restored until a MySQLBackup or MySQLBackupSchedule has taken a backup",
];

test.each<[string, MySQLClusterSpec | undefined, MySQLClusterSpec, readonly string[]]>([
  ["a cluster without a store", undefined, {}, []],
  ["a new cluster with a store", undefined, on, ARCHIVING_STARTS],
  ["adding the first store", {}, on, ARCHIVING_STARTS],
  ["an unrelated change", on, { ...on, instances: 5 }, []],
  [
    "disabling the archive",
    on,
    withArchive({ enabled: false }),
    ["plan: binary logs are no longer archived; the logs already in main are kept until you delete them"],
  ],
  [
    "changing the store",
    on,
    withArchive({ store: "away" }),
    ["plan: a new binary log archive starts in away; recovery to earlier times uses main"],
  ],
  [
    "a shorter retention period",
    on,
    withArchive({ keep: "24h" }),
    ["plan: binary logs older than 1d are permanently deleted from the archive"],
  ],
  ["a longer retention period", on, withArchive({ keep: "30d" }), []],
  [
    "an interval close to the binary log expiry",
    withArchive({ interval: "30m" }),
    { ...withArchive({ interval: "30m" }), config: { binlog_expire_logs_seconds: 3_600 } },
    ["advice: binary logs may be deleted before they are archived. Use an interval of 15m or less."],
  ],
])("describes the effect on archiving of %s", (_, before, after, expected) => {
  const change = { next: buildShopCluster(after), previous: before && buildShopCluster(before), facts: {} };
  expect(formatAdmissionWarnings(reviewArchiveChange(change))).toEqual(expected);
});
