/** Tests promote with checkOnly through full reconciliations of retail/shop, a replica cluster of east/shop. */
import { beforeEach, describe, expect, test } from "vitest";
import { LABEL } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { hashMysqlPassword } from "../../api/mysql/passwordHash";
import type { AccountInventory } from "../../api/wire/accountsInspection";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import { addRemoteCluster, EAST_CLUSTER_ID } from "../../test/kit/controller/remoteSites";
import { decodeSecretValue, readSecret } from "../core/cluster/secrets/secrets";

let harness: OperationTestHarness;

function reportInventory(inventory: Partial<AccountInventory>): void {
  harness.agents.inspection = {
    isWritable: false,
    users: [],
    databases: [],
    inventory: { accounts: [], databases: [], rejectedSecrets: [], ...inventory },
  };
}

async function reportReplication(problem?: string): Promise<void> {
  const site = { phase: "follows", epoch: 0, writer: "a", isCurrent: problem === undefined, problem };
  harness.agents.updateMember("shop-0", { site });
  await harness.reconcile();
}

function addUser(name: string, message?: string, metadata: object = {}): void {
  const conditions = [{ type: "Ready", status: message === undefined ? "True" : "False", message }];
  harness.kube.put({
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLUser",
    metadata: { name, namespace: "retail", generation: 1, labels: { [LABEL.cluster]: "shop" }, ...metadata },
    spec: { cluster: "shop", clusterNamespace: "retail" },
    status: { observedGeneration: 1, replicatedFrom: "east/shop", conditions },
  });
}

async function check(options: object = {}): Promise<string> {
  const replicaOf = structuredClone(harness.cluster().spec.replicaOf);
  harness.createOperation("act", { type: "promote", promote: { checkOnly: true, ...options } });
  await harness.reconcileTimes(2);
  expect(harness.cluster().spec.replicaOf).toEqual(replicaOf);
  expect(harness.agents.requests).not.toContain("take shop-0");
  return `${harness.status("act").phase}: ${harness.status("act").result}`;
}

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ trustedNamespaces: ["east"] });
  addRemoteCluster(harness);
  harness.applySpec({ ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
  reportInventory({});
  await reportReplication();
});

test("the check passes, and notes the accounts that only the source declares", async () => {
  addUser("api");
  addUser("stranger", "Not allowed.", { namespace: "elsewhere" });
  reportInventory({ accounts: ["api", "reports"] });
  expect(await check()).toMatch(
    /^Succeeded: retail\/shop can be promoted.*\nNote: no MySQLUser would manage reports after/,
  );
});

test("the check lists all problems together", async () => {
  harness.nowMs += 600_000; // The link is no longer starting.
  await reportReplication("error 1062");
  reportInventory({ rejectedSecrets: ["app"] });
  addUser("api", "The password differs.");
  addUser("edited", undefined, { generation: 2 });
  expect((await check()).split("\n- ")).toEqual([
    "Failed: Found 4 problems:",
    expect.stringMatching(/would wait for this cluster to replicate from east\/shop.*error 1062/),
    expect.stringContaining("Secret shop-app"),
    "MySQLUser retail/api: The password differs.",
    expect.stringContaining("retail/edited has not been compared"),
  ]);
});

test("the check reports a user that a promotion would lock, and skips the cluster's own accounts", async () => {
  const owner = { apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", name: "shop", uid: "1" };
  addUser("shop-exporter", "It has not arrived.", { ownerReferences: [owner] });
  addUser("api", "A promotion would lock it.");
  expect(await check()).toBe("Failed: Found 1 problem:\n- MySQLUser retail/api: A promotion would lock it.");
});

test("the check judges the stored Secrets, not the outdated ones in the pod", async () => {
  const password = decodeSecretValue(await readSecret(harness.kube, "retail", "shop-app"), "password");
  reportInventory({ rejectedSecrets: ["app"] });
  const logins = (["app", "root"] as const).map((secret) => ({
    secret,
    hashes: [hashMysqlPassword(password)],
  }));
  harness.agents.inspection = { ...harness.agents.inspection!, logins };
  expect(await check()).toMatch(/^Failed: Found 1 problem:\n- MySQL rejects the login in Secret shop-root/);
});

test("the check counts the problems that do not fit into the result", async () => {
  for (let index = 0; index < 100; index++) addUser(`user-${index}`, "The password differs.");
  expect(await check()).toMatch(/Found 100 problems:.*- \d+ more\./s);
});

test("the check of a forced promotion needs no source and promotes nothing", async () => {
  await reportReplication("the source is gone");
  expect(await check({ mode: "forced", acceptDataLoss: true })).toMatch(/^Succeeded/);
});

test("the check fails if the agents cannot inspect accounts", async () => {
  harness.agents.inspection = undefined;
  expect(await check()).toMatch(/^Failed.*the inspection timed out/s);
});

test("the check notes that a source of an earlier series will replicate from a later one", async () => {
  harness.kube.find<MySQLCluster>("MySQLCluster east/shop")!.status = { primary: "shop-1", version: "8.4.2" };
  expect(await check()).toMatch(/^Succeeded: .*\nNote: the source runs MySQL 8\.4\./);
});

test.each([{}, { mode: "forced" }])(
  "the check of %j fails if the source runs a later series",
  async (mode) => {
    harness = new OperationTestHarness();
    await harness.createReadyCluster({ version: "8.4", trustedNamespaces: ["east"] });
    addRemoteCluster(harness);
    harness.applySpec({ ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
    harness.agents.updateAllMembers({ mysqlVersion: "8.4.2" });
    reportInventory({});
    await reportReplication();
    expect(await check(mode)).toMatch(
      /^Failed: Found 1 problem:.*"kubectl porpoise upgrade shop 9\.7 -n retail"/s,
    );
  },
);

test("the check fails if the source's spec.replicaOf refers to a third cluster", async () => {
  const source = harness.kube.find<MySQLCluster>("MySQLCluster east/shop")!;
  harness.kube.put({ ...source, spec: { ...source.spec, replicaOf: { cluster: "other" } } });
  expect(await check()).toMatch(/^Failed: .*would wait for east\/shop to become the writer/s);
});

describe("with a source in another Kubernetes cluster", () => {
  beforeEach(async () => {
    harness = new OperationTestHarness();
    await harness.createReadyCluster();
    harness.kube.putAt("Secret retail/east", {
      data: { username: btoa("link"), password: btoa("secret"), "ca.crt": btoa("ca") },
    });
    const replicaOf = {
      clusterId: EAST_CLUSTER_ID,
      endpoints: [{ host: "db.example.com" }],
      secretName: "east",
    };
    harness.applySpec({ ...harness.cluster().spec, replicaOf });
    reportInventory({});
    await reportReplication();
  });

  test("the check says that it has not checked the source", async () => {
    expect(await check()).toMatch(
      /^Succeeded: retail\/shop has no problem of its own\..*\nNot checked: whether the source, .+ can reach this cluster/,
    );
  });

  test("the check of a forced promotion is complete", async () => {
    expect(await check({ mode: "forced" })).toMatch(/^Succeeded: retail\/shop can be promoted\.[^\n]*$/);
  });

  test("the check fails while the cluster reads the source's archive", async () => {
    const site = { phase: "follows", epoch: 0, writer: "a", isCurrent: true, archive: {} };
    harness.agents.updateMember("shop-0", { site });
    await harness.reconcile();
    expect(await check()).toMatch(/^Failed: .*would wait for this cluster to replicate from the primary of/s);
  });
});
