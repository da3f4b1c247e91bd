/**
 * Checks a change of the nodes that run proxies. A DaemonSet deletes its pod from a deselected node without
 * waiting for any replacement, so a mistyped selector would remove every proxy.
 */
import { toCanonicalJson } from "../../../api/kinds/sortedJson";
import { unlessForbidden } from "../../../lib/kube/errors";
import type { ReconcileContext } from "../../core/reconciler/context";
import { filterNodes } from "../../core/restarts/preflight/nodeFit";
import { listNodes } from "../../core/restarts/preflight/scheduling";
import type { ProxyWorkload } from "../../core/lookups/proxies";

function getNodeSelection({ spec }: ProxyWorkload) {
  const { nodeSelector, affinity, tolerations = [] } = spec?.template.spec ?? {};
  return { nodeSelector, affinity: { nodeAffinity: affinity?.nodeAffinity }, tolerations };
}

/** Returns why the new selection matches no node. It passes if the nodes cannot be listed. */
export async function checkNodeSelection(
  { kube, cluster }: ReconcileContext,
  stored: ProxyWorkload | undefined,
  wanted: ProxyWorkload,
): Promise<string | undefined> {
  const selection = getNodeSelection(wanted);
  if (!stored || cluster.spec.update.preflight === "none") return undefined;
  if (toCanonicalJson(selection) === toCanonicalJson(getNodeSelection(stored))) return undefined;
  const nodes = (await unlessForbidden(listNodes(kube))) ?? [];
  if (nodes.length === 0) return undefined;
  const { metadata } = wanted;
  const pod = { apiVersion: "v1", kind: "Pod", metadata, spec: { ...selection, containers: [] } };
  const found = filterNodes({ pod, nodes, neighbours: [], volumes: [] });
  return Array.isArray(found) ? undefined : `${found.cause}, so spec.proxy.${found.field} is not applied`;
}
