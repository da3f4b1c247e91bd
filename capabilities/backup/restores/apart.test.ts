import { expect, test } from "vitest";
import { farApart } from "./apart";

const of = (reasons: string) =>
  `pod back-1-x to start: 0/3 nodes are available: ${reasons}. preemption: 0/3 nodes.`;
const FAR = "3 node(s) didn't match PersistentVolume's node affinity";
const instances = [
  { name: "shop-0", pod: { node: "node-1" } },
  { name: "shop-1", pod: { node: "node-3" } },
] as never;

test.each<[string, string, string | undefined, boolean]>([
  ["reports a conflict when no node has both volumes", of(FAR), "backups", true],
  [
    "reports a conflict when the only other node is a tainted control plane node",
    of(`1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, ${FAR}`),
    "backups",
    true,
  ],
  ["reports no conflict when the store is not bound to one node", of(FAR), undefined, false],
  [
    "reports no conflict when a node is only short of memory",
    of(`1 Insufficient memory, ${FAR}`),
    "backups",
    false,
  ],
  [
    "reports no conflict while the member's pod restarts",
    of(`1 node(s) didn't match pod affinity rules, ${FAR}`),
    "backups",
    false,
  ],
  ["reports no conflict for an unrelated wait", "pod back-1-x to start", "backups", false],
])("%s", (_, why, oneNode, expected) => {
  const said = farApart(why, { ...(oneNode !== undefined && { oneNode }) }, { observed: { instances } });
  expect(said !== undefined).toBe(expected);
  if (expected) expect(said).toContain("(shop-0 on node-1, shop-1 on node-3), so no pod can mount both.");
});
