import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatAdmissionWarnings } from "../../api/kinds/problem";
import { buildShopCluster, formatErrors } from "../../test/samples/webhookCluster";
import { reviewClusterChange } from "./validate";

const SIZE_LIMIT = "group_replication_transaction_size_limit";

const listErrors = (spec: MySQLClusterSpec): string[] =>
  formatErrors(reviewClusterChange(buildShopCluster(spec), undefined));

const describeChange = (config: MySQLClusterSpec["config"]): string[] =>
  formatAdmissionWarnings(
    reviewClusterChange(
      buildShopCluster({ topology: "group", config }),
      buildShopCluster({ topology: "group" }),
    ),
  );

test.each(["8.4", "9.7"])("a group on MySQL %s may set its transaction size limit", (version) => {
  expect(listErrors({ topology: "group", version, config: { [SIZE_LIMIT]: "512M" } })).toEqual([]);
});

test.each([
  ["raft", SIZE_LIMIT, "1G", "requires topology group"],
  ["group", `loose_${SIZE_LIMIT}`, "1G", "without a prefix"],
  ["group", SIZE_LIMIT, "4G", "2147483647"],
  ["group", "group_replication_member_expel_timeout", "5", "is managed by Porpoise"],
] as const)("topology %s rejects %s=%s", (topology, option, value, message) => {
  expect(listErrors({ topology, config: { [option]: value } })).toEqual([expect.stringContaining(message)]);
});

test("the transaction size limit changes without a restart", () => {
  expect(describeChange({ [SIZE_LIMIT]: "512M" })).toEqual([expect.stringMatching(/^plan: online: /)]);
});

test("the plan of a group's restart does not quote the downtime of raft", () => {
  expect(describeChange({ innodb_page_cleaners: 2 })).toContain(
    "plan: write downtime: about 0.3 s at the switchover, longer under load or through a proxy",
  );
});
