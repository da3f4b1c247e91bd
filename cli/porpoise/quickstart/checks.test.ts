import { expect, test } from "vitest";
import {
  findQuickstartBlocker,
  describeNodeCountLimitation,
  type KubernetesClusterInfo,
  type KubernetesNodeInfo,
} from "./checks";

const node = (name: string, over: Partial<KubernetesNodeInfo> = {}): KubernetesNodeInfo => ({
  name,
  platform: "linux/amd64",
  isSchedulable: true,
  allocatable: { milliCpu: 2_000, memoryMiB: 4_096 },
  ...over,
});
const MINIKUBE = [{ name: "standard", isDefault: true, provisioner: "k8s.io/minikube-hostpath" }];
const GP2 = { name: "gp2", isDefault: false, provisioner: "kubernetes.io/aws-ebs" };
const GOOD: KubernetesClusterInfo = {
  version: "v1.30.0",
  nodes: [node("a"), node("b"), node("c")],
  storageClasses: [{ name: "standard", isDefault: true }],
  csiDrivers: [],
  isOpenShift: false,
};

test.each<[string, Partial<KubernetesClusterInfo>]>([
  ["the oldest version", {}],
  ["a cloud provider's version suffix", { version: "v1.31.4-gke.1256000" }],
  ["one node", { nodes: [node("a")] }],
  ["nodes for amd64 and arm64", { nodes: [node("a"), node("m1", { platform: "linux/arm64" })] }],
  [
    "an unschedulable node on an unsupported platform",
    { nodes: [node("a"), node("b", { platform: "linux/s390x", isSchedulable: false })] },
  ],
  ["minikube's volumes on one node", { nodes: [node("a")], storageClasses: MINIKUBE }],
  [
    "an in-tree provisioner with its CSI driver",
    { storageClasses: [{ ...GP2, isDefault: true }], csiDrivers: ["ebs.csi.aws.com"] },
  ],
  ["a second run", { namespace: { isFromQuickstart: true } }],
])("the quickstart checks accept %s", (_, over) => {
  expect(findQuickstartBlocker({ ...GOOD, ...over })).toBeUndefined();
});

test.each<[string, Partial<KubernetesClusterInfo>, RegExp]>([
  [
    "an old version",
    { version: "v1.29.15+k3s1" },
    /^Kubernetes v1\.29\.15\+k3s1 is not supported.* 1\.30 or later: upgrade/,
  ],
  ["minikube's volumes on several nodes", { storageClasses: MINIKUBE }, /make local-path the default/],
  ["no node", { nodes: [] }, /^No node is schedulable/],
  ["cordoned nodes", { nodes: [node("a", { isSchedulable: false })] }, /^No node is schedulable/],
  [
    "a node of another platform",
    { nodes: [node("a"), node("w1", { platform: "windows/amd64" })] },
    /w1 is windows\/amd64: cordon/,
  ],
  [
    "a StorageClass without its CSI driver",
    { storageClasses: [GP2] },
    /gp2 .* ebs\.csi\.aws\.com is not installed/,
  ],
  [
    "a default StorageClass without its CSI driver",
    { storageClasses: [{ ...GP2, isDefault: true, provisioner: "ebs.csi.aws.com" }] },
    /is not installed/,
  ],
  [
    "no default StorageClass, where only the second one works",
    { storageClasses: [GP2, { name: "local", isDefault: false }] },
    /annotate storageclass local /,
  ],
  ["no StorageClass", { storageClasses: [] }, /no StorageClass, .* install one/],
  [
    "no default StorageClass",
    {
      storageClasses: [
        { name: "fast", isDefault: false },
        { name: "slow", isDefault: false },
      ],
    },
    /available: fast, slow.*: kubectl annotate storageclass fast .*is-default-class=true$/,
  ],
  [
    "an existing namespace without the quickstart label",
    { namespace: { isFromQuickstart: false } },
    /porpoise-quickstart was not created by the quickstart/,
  ],
])("the quickstart checks reject %s with a remedy", (_, over, expectedMessage) => {
  expect(findQuickstartBlocker({ ...GOOD, ...over })).toMatch(expectedMessage);
});

test("the quickstart warns if fewer than three nodes are schedulable", () => {
  const nodes = [node("a"), node("b"), node("c")];
  expect(describeNodeCountLimitation({ nodes })).toBeUndefined();
  expect(describeNodeCountLimitation({ nodes: nodes.slice(1) })).toContain(
    "two of the three instances share one",
  );
  expect(describeNodeCountLimitation({ nodes: [node("a"), node("b", { isSchedulable: false })] })).toContain(
    "all three instances share it",
  );
});
