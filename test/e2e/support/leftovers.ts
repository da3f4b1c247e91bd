/** The objects of a cluster in Kubernetes, and what remains of them after its deletion. */
import type { ClusterRef } from "../../kit/cluster/read";
import { waitFor } from "../../kit/waits";
import { kubectl } from "../../../sandbox/kube";
import { HEALTHY_TIMEOUT_MS } from "./sharedCluster";

const OWNED =
  "pods,statefulsets,deployments,daemonsets,services,endpointslices,secrets,configmaps,poddisruptionbudgets,networkpolicies,serviceaccounts,roles,rolebindings";
const CLAIMS = "persistentvolumeclaims";

/** Returns the objects as sorted kind/name strings. */
async function listObjects({ namespace, name }: ClusterRef, kinds: string): Promise<string[]> {
  const selector = `porpoise.dev/cluster=${name}`;
  const args = ["-n", namespace, "get", kinds, "-l", selector, "-o", "name", "--ignore-not-found"];
  return (await kubectl(args))
    .split("\n")
    .filter((line) => line !== "")
    .sort();
}

/**
 * Lists the cluster's claims, including those of removed instances, as persistentvolumeclaim/data-shop-0-0.
 */
export const listClusterClaims = (ref: ClusterRef): Promise<string[]> => listObjects(ref, CLAIMS);

/** Waits until exactly the expected objects (kind/name) remain. */
export const waitForRemainingObjects = (ref: ClusterRef, expected: readonly string[]): Promise<void> =>
  waitFor(
    `only the retained objects of ${ref.name} to remain`,
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 },
    async () => {
      const left = await listObjects(ref, `${OWNED},${CLAIMS}`);
      return left.join() === [...expected].sort().join() ? { value: undefined } : left.join(", ");
    },
  );
