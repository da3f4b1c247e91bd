/**
 * Gives a cluster a node pool of its own, in the form of a label on every node. Removing the label takes the
 * pool away from that cluster without disturbing other drills.
 */
import { kubectl } from "../../sandbox/kube";
import type { DrillContext } from "./context";

const getPoolLabel = (namespace: string): string => `drills.example.com/${namespace}`;

export const buildNodePoolSpec = ({ namespace }: DrillContext): object => ({
  pod: { nodeSelector: { [getPoolLabel(namespace)]: "true" } },
});

export const provideNodePool = ({ namespace }: DrillContext): Promise<string> =>
  kubectl(["label", "nodes", "--all", `${getPoolLabel(namespace)}=true`]);

export const removeNodePools = (namespaces: readonly string[]): Promise<string> =>
  kubectl(["label", "nodes", "--all", ...namespaces.map((namespace) => `${getPoolLabel(namespace)}-`)]);

/** Deletes the pods that match a selector. Their replacements stay Pending until `provideNodePool`. */
export async function losePods(drill: DrillContext, selector: string): Promise<void> {
  await removeNodePools([drill.namespace]);
  const readUids = async (): Promise<string[]> =>
    (await drill.kubectl("get", "pods", "-l", selector, "-o", "jsonpath={.items[*].metadata.uid}")).split(
      " ",
    );
  const lost = await readUids();
  // kubectl can wait forever if a StatefulSet has already created another pod of the same name.
  await drill.kubectl("delete", "pods", "-l", selector, "--grace-period=1", "--wait=false");
  await drill.waitUntil("the pods to be gone", async () =>
    (await readUids()).every((uid) => !lost.includes(uid)),
  );
}
