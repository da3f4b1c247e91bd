import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { expectGolden, sample } from "../../testkit/controller/fakes";
import { PlayedCluster } from "../../testkit/controller/playedCluster";
import { PODS } from "../../scripts/install/manifest";
import { networkPolicy } from "./policy";

const place = { cluster: sample(), name: "shop", namespace: "retail", clusterDomain: "cluster.local" };
const golden = (name: string): string => join(__dirname, "testdata", name);
const POLICY = "NetworkPolicy retail/shop";
let w: PlayedCluster;

beforeEach(() => void (w = new PlayedCluster()));

test("the default policy opens MySQL and metrics to all, and the agent port only to members and the controller", () => {
  expectGolden([networkPolicy(place, {})], golden("policy.yaml"));
});

test("a policy that restricts clients and monitoring still allows members and backup Jobs", () => {
  const clients = [
    { namespaceSelector: { matchLabels: { team: "retail" } } },
    { ipBlock: { cidr: "10.0.0.0/8" } },
  ];
  const monitoring = [
    { namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "monitoring" } } },
  ];
  expectGolden([networkPolicy(place, { clients, monitoring })], golden("named.yaml"));
});

test("the policy selects the controller by the labels of its installed pods", () => {
  const [, agents] = networkPolicy(place, {}).spec?.ingress ?? [];
  const labels = agents?.from?.map(({ podSelector }) => podSelector?.matchLabels);
  expect(PODS.watcher).toMatchObject(labels?.[1] ?? { none: true });
});

test("creates the NetworkPolicy when enabled and deletes it when disabled", async () => {
  await w.ready();
  expect(w.kube.find(POLICY)).toBeUndefined();
  for (const [networkPolicy, isThere] of [
    [{}, true],
    [{ enabled: false }, false],
    [{}, true],
    [undefined, false],
  ] as const) {
    w.change({ ...(networkPolicy && { networkPolicy }) });
    await w.run();
    expect(w.kube.find(POLICY) !== undefined).toBe(isThere);
  }
});
