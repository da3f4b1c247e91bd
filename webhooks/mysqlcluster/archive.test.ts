import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatWarnings } from "../../api/kinds/problem";
import { adviseArchive } from "./archive";
import { shop } from "./sample";

const [main, away] = [
  { name: "main", gcs: { bucket: "mysql" } },
  { name: "away", nfs: { server: "nas", path: "/mysql" } },
];
const on: MySQLClusterSpec = { backup: { stores: [main, away] } };
const with_ = (archive: NonNullable<MySQLClusterSpec["backup"]>["archive"]): MySQLClusterSpec => ({
  backup: { ...on.backup, archive },
});
const BEGINS = "plan: binary logs are archived to main every 30s; point-in-time recovery covers the last 7d";

test.each<[string, MySQLClusterSpec | undefined, MySQLClusterSpec, readonly string[]]>([
  ["a cluster without a store", undefined, {}, []],
  ["a new cluster with a store", undefined, on, [BEGINS]],
  ["adding the first store", {}, on, [BEGINS]],
  ["an unrelated change", on, { ...on, instances: 5 }, []],
  [
    "disabling the archive",
    on,
    with_({ enabled: false }),
    ["plan: binary logs are no longer archived; the logs already in main are kept until you delete them"],
  ],
  [
    "changing the store",
    on,
    with_({ store: "away" }),
    ["plan: a new binary log archive starts in away; recovery to earlier times uses main"],
  ],
  [
    "a shorter retention period",
    on,
    with_({ keep: "24h" }),
    ["plan: binary logs older than 1d are permanently deleted from the archive"],
  ],
  ["a longer retention period", on, with_({ keep: "30d" }), []],
  [
    "an interval close to the binary log expiry",
    with_({ interval: "30m" }),
    { ...with_({ interval: "30m" }), config: { binlog_expire_logs_seconds: 3_600 } },
    ["advice: binary logs may be deleted before they are archived. Use an interval of 15m or less."],
  ],
])("describes the effect on archiving of %s", (_, before, after, says) => {
  const previous = before && shop(before);
  expect(
    formatWarnings(adviseArchive({ next: shop(after), ...(previous && { previous }), facts: {} })),
  ).toEqual(says);
});
