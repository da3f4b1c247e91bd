import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatValidationProblem } from "../../api/kinds/problem";
import { buildShopCluster, formatErrors } from "../../test/samples/webhookCluster";
import { reviewClusterChange } from "./validate";

const services = { binlog: {} };
const review = (after: MySQLClusterSpec, before: MySQLClusterSpec = {}) =>
  reviewClusterChange(buildShopCluster(after), buildShopCluster(before));
const listErrors = (after: MySQLClusterSpec, before?: MySQLClusterSpec): string[] =>
  formatErrors(review(after, before));

test("enabling the binlog Service announces the Service and no restart", () => {
  const plan = review({ services }).map(formatValidationProblem).join("\n");
  expect(plan).toContain("service: shop-binlog is");
  expect(plan).not.toContain("restart:");
});

test.each<MySQLClusterSpec>([{ topology: "async" }, { services }])(
  "rejects the binlog Service with topology async, starting from %j",
  (before) => {
    expect(listErrors({ services, topology: "async" }, before)).toEqual([
      expect.stringContaining("cannot protect consumers if a failover can lose committed transactions"),
    ]);
  },
);

test("a disabled binlog Service restricts neither the topology nor the names of pools", () => {
  const readReplicas = [{ name: "binlog", instances: 1 }];
  expect(listErrors({ services: { binlog: { enabled: false } }, topology: "async", readReplicas })).toEqual(
    [],
  );
  expect(listErrors({ services, readReplicas })).toEqual([expect.stringContaining("name of a read pool")]);
});

test("rejects a node port that another Service of the cluster uses", () => {
  const service = { type: "NodePort", nodePort: 30_306 } as const;
  expect(listErrors({ services: { primary: service, binlog: service } })).toEqual([
    expect.stringContaining("is already used by services.primary"),
  ]);
});
