import { expect, test } from "vitest";
import { MySQLClusterDefaults } from "../generated/mysqlcluster";
import {
  listInstanceNames,
  getMysqlMemory,
  applyClusterDefaults,
  type MySQLCluster,
  type MySQLClusterSpec,
} from "./mysqlcluster";

const cluster = (spec: MySQLClusterSpec = {}): MySQLCluster => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLCluster",
  metadata: { name: "shop", namespace: "retail" },
  spec,
});

test("an empty spec defaults to three instances", () => {
  expect(applyClusterDefaults(undefined)).toEqual(MySQLClusterDefaults);
  expect(listInstanceNames(cluster())).toEqual(["shop-0", "shop-1", "shop-2"]);
});

test("defaults fill in only the fields that the spec omits", () => {
  const spec = applyClusterDefaults({
    instances: 5,
    resources: { requests: { memory: "4Gi" } },
    storage: { accessModes: ["ReadWriteOncePod"] },
    failover: { auto: false },
  });
  expect(spec.instances).toBe(5);
  expect(spec.resources.requests).toEqual({ cpu: "500m", memory: "4Gi" });
  expect(spec.storage).toEqual({ size: "10Gi", accessModes: ["ReadWriteOncePod"], scaleIn: "retain" });
  expect(spec.failover).toMatchObject({ heartbeat: "150ms", electionTimeout: "1s", auto: false });
});

test("MySQL's memory is the limit if set, and otherwise the request", () => {
  expect(getMysqlMemory(cluster())).toBe("1Gi");
  expect(getMysqlMemory(cluster({ resources: { limits: { memory: "16Gi" } } }))).toBe("16Gi");
});
