import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { MySQLUser } from "../../api/kinds/mysqluser";
import { buildSampleCluster } from "../../test/kit/controller/fakes";
import { buildMonitoringAccounts } from "./account";

test.each<[string, true | undefined, MySQLClusterSpec]>([
  ["a restored cluster", true, { bootstrap: { restore: { backup: "nightly" } } }],
  ["a clone", true, { bootstrap: { clone: { cluster: "original" } } }],
  ["a cluster from a snapshot", true, { storage: { dataSource: { name: "snapshot" } } }],
  ["a new cluster", undefined, {}],
])("the exporter's MySQLUser in %s has adopt: %s", (_title, adopt, spec) => {
  const cluster = buildSampleCluster(spec);
  const users = buildMonitoringAccounts({ cluster, monitoring: {} }) as MySQLUser[];
  expect(users.map((user) => user.spec.adopt)).toEqual([adopt]);
});
