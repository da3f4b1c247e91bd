import { expect, test } from "vitest";
import type { MySQLReadPool } from "../../api/kinds/mysqlreadpool";
import { API_VERSION } from "../../api/kinds/names";
import { formatValidationProblem } from "../../api/kinds/problem";
import type { AdmissionReader } from "../common/reader";
import { readPoolAdmission } from "./admission";

const pool = (name: string, instances: number): MySQLReadPool => ({
  apiVersion: API_VERSION,
  kind: "MySQLReadPool",
  metadata: { name: "shop-eu", namespace: "retail" },
  spec: { cluster: "shop", pool: name, instances },
});
const metadata = { name: "shop", namespace: "retail" };
const createReader = (cluster: object | null): AdmissionReader => ({
  get: async <T>() => cluster as T | null,
  list: async () => [],
});
const shop = { metadata, spec: { readReplicas: [{ name: "eu" }] } };

test.each([
  ["describes scaling a pool", pool("eu", 3), shop, ["plan: pool eu of shop: 1 -> 3 instances"]],
  ["reports nothing if the pool size is unchanged", pool("eu", 1), shop, []],
  [
    "warns if the pool does not exist",
    pool("us", 3),
    shop,
    ["advice: pool us of cluster shop does not exist. Porpoise will wait until it is created."],
  ],
  [
    "warns if the cluster does not exist",
    pool("eu", 3),
    null,
    ["advice: cluster shop does not exist. Porpoise will wait until it is created."],
  ],
])("%s", async (_, next, cluster, expected) => {
  expect(
    (await readPoolAdmission.review(next, undefined, createReader(cluster))).map(formatValidationProblem),
  ).toEqual(expected);
});
