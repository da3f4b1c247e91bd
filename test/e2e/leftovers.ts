/** The objects of a cluster in Kubernetes, and what remains of them after its deletion. */
import type { ClusterRef } from "../../testkit/cluster/read";
import { waitFor } from "../../testkit/waits";
import { kubectl } from "../../sandbox/kube";
import { WHOLE_MS } from "./shop";

const OWNED =
  "pods,statefulsets,deployments,services,endpointslices,secrets,configmaps,poddisruptionbudgets,networkpolicies,serviceaccounts,roles,rolebindings";
const CLAIMS = "persistentvolumeclaims";

/** Returns the objects as sorted kind/name strings. */
async function list({ namespace, name }: ClusterRef, kinds: string): Promise<string[]> {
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
export const claimsOf = (ref: ClusterRef): Promise<string[]> => list(ref, CLAIMS);

/** Waits until exactly the expected objects (kind/name) remain. */
export const awaitLeft = (ref: ClusterRef, wanted: readonly string[]): Promise<void> =>
  waitFor(
    `only the retained objects of ${ref.name} to remain`,
    { deadlineMs: WHOLE_MS, everyMs: 250 },
    async () => {
      const left = await list(ref, `${OWNED},${CLAIMS}`);
      return left.join() === [...wanted].sort().join() ? { value: undefined } : left.join(", ");
    },
  );
