import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import type { ObservedInstance } from "./instance";
import { buildMemberOptionsIntent, findSmallestTemporarySpace } from "./intent";

const MIB = 2 ** 20;
const LARGE = { encryption: { keyring: { secretName: "key" } }, resources: { limits: { memory: "4Gi" } } };
const VOTER = { name: "shop-0", kind: "voter", group: "instances" } as ObservedInstance;

function buildOptions(spec: MySQLClusterSpec, other: object = {}): Readonly<Record<string, string>> {
  const cluster = buildSampleCluster(spec);
  const smallestBytes = findSmallestTemporarySpace(cluster, [VOTER, { ...VOTER, name: "shop-1", ...other }]);
  return buildMemberOptionsIntent(cluster, VOTER, smallestBytes).onlineConfig;
}

test.each([
  { name: "half of the temporary space", spec: {}, other: {}, mib: 512 },
  { name: "the user's lower limit", spec: { config: { max_binlog_cache_size: "8M" } }, other: {}, mib: 8 },
  {
    name: "what fits a pod that was resized in place",
    spec: {},
    other: { pod: { temporaryBytes: 128 * MIB } },
    mib: 64,
  },
  {
    name: "what fits a smaller read pool",
    spec: { readReplicas: [{ name: "reports", instances: 1, resources: { limits: { memory: "1Gi" } } }] },
    other: { name: "shop-reports-0", kind: "learner", group: "reports" },
    mib: 64,
  },
])("an encrypted cluster limits a transaction to $name", ({ spec, other, mib }) => {
  expect(buildOptions({ ...LARGE, ...spec }, other)["max_binlog_cache_size"]).toBe(String(mib * MIB));
});

test("an encrypted group gets its own limit, and a replica's workers get a share of the space", () => {
  expect(buildOptions({ ...LARGE, topology: "group" }, { pod: { temporaryBytes: 128 * MIB } })).toMatchObject(
    {
      group_replication_transaction_size_limit: String(64 * MIB),
      replica_pending_jobs_size_max: String(16 * MIB),
    },
  );
});

test("an unencrypted cluster keeps MySQL's binary log caches", () => {
  expect(Object.keys(buildOptions({})).filter((name) => /binlog_cache|pending_jobs/.test(name))).toEqual([]);
});
