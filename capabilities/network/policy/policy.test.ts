import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { expectToMatchGoldenFile, buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { OPERATOR_POD_LABELS } from "../../../cli/install/manifest";
import { buildInstanceNetworkPolicy, buildProxyNetworkPolicy } from "./policy";

const location = {
  cluster: buildSampleCluster(),
  name: "shop",
  namespace: "retail",
  clusterDomain: "cluster.local",
};
const golden = (name: string): string => join(__dirname, "testdata", name);
const POLICY = "NetworkPolicy retail/shop";
let harness: ClusterTestHarness;

beforeEach(() => void (harness = new ClusterTestHarness()));

test("the default policy opens MySQL and metrics to all, and the agent port only to members and the controller", () => {
  expectToMatchGoldenFile([buildInstanceNetworkPolicy(location, {})], golden("policy.yaml"));
});

test("empty lists of peers close the ports of the proxies", () => {
  expect(buildProxyNetworkPolicy(location, { clients: [], monitoring: [] }).spec?.ingress).toEqual([]);
  expect(buildProxyNetworkPolicy(location, { clients: [] }).spec?.ingress).toHaveLength(1);
});

test("a policy that restricts clients and monitoring still allows members and backup Jobs", () => {
  const clients = [
    { namespaceSelector: { matchLabels: { team: "retail" } } },
    { ipBlock: { cidr: "10.0.0.0/8" } },
  ];
  const monitoring = [
    { namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "monitoring" } } },
  ];
  expectToMatchGoldenFile(
    [buildInstanceNetworkPolicy(location, { clients, monitoring })],
    golden("named.yaml"),
  );
});

test("the policy selects the controller by the labels of its installed pods", () => {
  const [, agents] = buildInstanceNetworkPolicy(location, {}).spec?.ingress ?? [];
  const labels = agents?.from?.map(({ podSelector }) => podSelector?.matchLabels);
  expect(OPERATOR_POD_LABELS.watcher).toMatchObject(labels?.[1] ?? { none: true });
});

test("creates the NetworkPolicy when enabled and deletes it when disabled", async () => {
  await harness.createReadyCluster();
  expect(harness.kube.find(POLICY)).toBeUndefined();
  for (const [networkPolicy, isThere] of [
    [{}, true],
    [{ enabled: false }, false],
    [{}, true],
    [undefined, false],
  ] as const) {
    await harness.reconcileSpec({ ...(networkPolicy && { networkPolicy }) });
    expect(harness.kube.find(POLICY) !== undefined).toBe(isThere);
  }
});
