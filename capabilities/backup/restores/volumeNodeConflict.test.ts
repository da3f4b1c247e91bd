import { expect, test } from "vitest";
import { describeVolumeNodeConflict } from "./volumeNodeConflict";

const schedulerMessage = (reasons: string) =>
  `pod back-1-x to start: 0/3 nodes are available: ${reasons}. preemption: 0/3 nodes.`;
const NODE_AFFINITY_MISMATCH = "3 node(s) didn't match PersistentVolume's node affinity";
const instances = [
  { name: "shop-0", pod: { node: "node-1" } },
  { name: "shop-1", pod: { node: "node-3" } },
] as never;

test.each<[string, string, string | undefined, boolean]>([
  [
    "reports a conflict when no node has both volumes",
    schedulerMessage(NODE_AFFINITY_MISMATCH),
    "backups",
    true,
  ],
  [
    "reports a conflict when the only other node is a tainted control plane node",
    schedulerMessage(
      `1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, ${NODE_AFFINITY_MISMATCH}`,
    ),
    "backups",
    true,
  ],
  [
    "reports no conflict when the store is not bound to one node",
    schedulerMessage(NODE_AFFINITY_MISMATCH),
    undefined,
    false,
  ],
  [
    "reports no conflict when a node is only short of memory",
    schedulerMessage(`1 Insufficient memory, ${NODE_AFFINITY_MISMATCH}`),
    "backups",
    false,
  ],
  [
    "reports no conflict while the member's pod restarts",
    schedulerMessage(`1 node(s) didn't match pod affinity rules, ${NODE_AFFINITY_MISMATCH}`),
    "backups",
    false,
  ],
  ["reports no conflict for an unrelated wait", "pod back-1-x to start", "backups", false],
])("%s", (_, why, oneNode, expected) => {
  const said = describeVolumeNodeConflict(
    why,
    { ...(oneNode !== undefined && { oneNode }) },
    { observed: { instances } },
  );
  expect(said !== undefined).toBe(expected);
  if (expected) expect(said).toContain("(shop-0 on node-1, shop-1 on node-3), so no pod can mount both.");
});
