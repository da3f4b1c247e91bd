/** Tests a replica cluster's logins through complete reconciles. */
import { beforeEach, expect, test } from "vitest";
import { hashMysqlPassword } from "../../../api/mysql/passwordHash";
import type { Secret } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";
import { createTestReconcilers } from "../../../test/kit/controller/reconcilers";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { ClusterAccountRegistry } from "../users/reconciler";

let harness: OperationTestHarness;

const app = (): Secret => harness.kube.find<Secret>("Secret retail/shop-app")!;

async function reconcileInPhase(
  phase: string,
  grant: object = { trustedNamespaces: ["retail"] },
): Promise<void> {
  const annotations = { "porpoise.dev/cluster-id": "a" };
  const { spec, metadata } = buildSampleCluster(grant, { namespace: "east", uid: "east", annotations });
  harness.kube.put({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata, spec });
  const site = { phase, epoch: 0, writer: "a", isCurrent: true };
  harness.agents.updateMember("shop-0", { site });
  harness.applySpec({ ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
  await harness.reconcileTimes(2);
}

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  for (const name of ["shop-system", "shop-agent", "shop-tls"])
    harness.kube.put({
      ...harness.kube.find<Secret>(`Secret retail/${name}`)!,
      metadata: { name, namespace: "east" },
    });
  const data = { password: Buffer.from("theirs").toString("base64") };
  harness.kube.putAt("Secret east/shop-app", { data });
});

test("a replica cluster copies the source's password into its app Secret and URLs", async () => {
  await reconcileInPhase("follows");
  expect(decodeSecretValue(app(), "password")).toBe("theirs");
  expect(decodeSecretValue(app(), "uri")).toMatch(/^mysql:\/\/app:theirs@/);
});

test.each([
  ["keeps a copied password that has not been replicated yet", "older", true],
  ["replaces a copied password that the source changed after the last copy", "newer", false],
])("a promotion %s", async (_, replicated, isKept) => {
  const reportAccount = (hashes: string[], isWritable: boolean): void => {
    harness.agents.inspection = { isWritable, users: [], databases: [], logins: [{ secret: "app", hashes }] };
  };
  const accountRegistry = new ClusterAccountRegistry();
  harness.dependencies = { ...harness.dependencies, reconcilers: createTestReconcilers({ accountRegistry }) };
  const older = [hashMysqlPassword("older")];
  reportAccount(older, false);
  await reconcileInPhase("follows");
  reportAccount(replicated === "older" ? older : [hashMysqlPassword(replicated)], true);
  harness.agents.updateMember("shop-0", { site: { phase: "writes", epoch: 1, writer: "b" } });
  harness.applySpec({ ...harness.cluster().spec, replicaOf: undefined });
  await harness.reconcileTimes(3);
  expect(decodeSecretValue(harness.kube.find<Secret>("Secret retail/shop-system"), "replicated-logins")).toBe(
    "{}",
  );
  expect(decodeSecretValue(app(), "password") === "theirs").toBe(isKept);
});

test("a cluster keeps its own password while it accepts writes or the source does not trust it", async () => {
  await reconcileInPhase("writes");
  await reconcileInPhase("follows", {});
  expect(decodeSecretValue(app(), "password")).not.toBe("theirs");
});

test("a namespace that is only allowed does not receive the source's logins", async () => {
  await reconcileInPhase("follows", { allowedNamespaces: ["retail"] });
  expect(decodeSecretValue(app(), "password")).not.toBe("theirs");
});

test("a revoked replica cluster gets neither the new password nor a link when its namespace is listed again", async () => {
  const approvals = [{ action: "replicate", cluster: "east/shop", approvedAt: "2026-01-01T00:00:00Z" }];
  const replica = {
    ...harness.cluster(),
    spec: { ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } },
  };
  harness.kube.putStatus(replica, { ...replica.status, access: { approvals } });
  await reconcileInPhase("follows", { allowedNamespaces: ["retail"] });
  expect(decodeSecretValue(app(), "password")).toBe("theirs");
  expect(harness.kube.find("Secret retail/shop-link")).toBeDefined();

  await reconcileInPhase("follows", {});
  const data = { password: Buffer.from("changed").toString("base64") };
  harness.kube.put({ ...harness.kube.find<Secret>("Secret east/shop-app")!, data });
  await reconcileInPhase("follows", { allowedNamespaces: ["*"] });
  expect(decodeSecretValue(app(), "password")).toBe("theirs");
  expect(harness.kube.find("Secret retail/shop-link")).toBeUndefined();
  expect(harness.cluster().status?.replicaOf).toMatchObject({
    state: "Stalled",
    message: expect.stringMatching(/a new approval: east\/shop stopped listing namespace retail/),
  });
});

test("a user-managed Secret is left unchanged, and the status reports the mismatch", async () => {
  harness.kube.put({ ...app(), metadata: { ...app().metadata, labels: {} } });
  await reconcileInPhase("follows");
  expect(decodeSecretValue(app(), "password")).not.toBe("theirs");
  expect(harness.cluster().status?.replicaOf?.secrets).toContain(
    "Secret shop-app differs from the source cluster's",
  );
});
