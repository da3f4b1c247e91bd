/** Which login a replica cluster receives for its source. */
import { expect, test } from "vitest";
import { deriveLinkLogin } from "../../../api/mysql/linkAccount";
import type { Secret } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";
import { decodeSecretValue } from "../cluster/secrets/secrets";
import { findRemoteSourceCluster, findLocalSourceCluster } from "./sourceCluster";

const agentUsernames = ["porpoise", "porpoise_repl"];

test("a source hands out the link account, also while it has no primary", async () => {
  const harness = new OperationTestHarness();
  await harness.createReadyCluster();
  const { kube } = harness;
  const password = decodeSecretValue(kube.find<Secret>("Secret retail/shop-system"), "repl-password");
  const find = async () => {
    await harness.reconcile();
    return findLocalSourceCluster(
      { kube, cluster: buildSampleCluster({}, { name: "replica" }) },
      { namespace: "retail", name: "shop" },
    );
  };
  const credentials = {
    "repl-username": "porpoise_link",
    "repl-password": deriveLinkLogin(password).password,
  };
  expect(await find()).toMatchObject({ credentials, agentUsernames });
  harness.agents.members.clear();
  expect(await find()).toMatchObject({ credentials, agentUsernames });
});

test.each([
  ["password", "porpoise_repl"],
  ["link-password", "porpoise_link"],
])("a remote source whose Secret has the key %s is read as %s", async (key, username) => {
  const { kube } = new ClusterTestHarness();
  const data = { username: btoa("porpoise_repl"), [key]: btoa("secret"), "ca.crt": btoa("CA") };
  kube.putAt("Secret retail/east", { data });
  const cluster = buildSampleCluster({
    replicaOf: { clusterId: "id", secretName: "east", endpoints: [{ host: "db" }] },
  });
  const credentials = { "repl-username": username, "repl-password": "secret" };
  expect(await findRemoteSourceCluster({ kube, cluster })).toMatchObject({ credentials, agentUsernames });
});
