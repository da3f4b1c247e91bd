/** Configures which requests the API server sends to the webhooks. */
import { API_PATH, NAMESPACE, NEVER, WATCHER, type Manifest } from "./manifest";

interface Webhook {
  readonly clientConfig: { readonly service: { readonly path: string } };
  readonly namespaceSelector?: object;
  readonly matchConditions?: readonly object[];
}

/**
 * Exempts requests that would never be rejected, so that they succeed even when no admission pod responds
 * (failurePolicy is Fail). An object that is being deleted must be able to lose its finalizers or its
 * deletion protection (capabilities/cluster/protection.ts). The controller must be able to write cluster IDs
 * and finalizers, and to delete expired records.
 */
const PASSES = [
  {
    name: "not-being-deleted",
    expression: "request.operation != 'UPDATE' || !has(oldObject.metadata.deletionTimestamp)",
  },
  {
    name: "not-the-controllers-own",
    expression: `request.operation == 'CREATE' || request.userInfo.username != 'system:serviceaccount:${NAMESPACE}:${WATCHER}'`,
  },
] as const;

const NAME_LABEL = "kubernetes.io/metadata.name";

export const oneOf = (names: readonly string[]): object => ({
  key: NAME_LABEL,
  operator: "In",
  values: names,
});

/**
 * Limits a webhook configuration to the watched namespaces. An empty list means all except kube-system and
 * the operator's namespace.
 */
export function webhookConfiguration(manifest: Manifest, namespaces: readonly string[]): Manifest {
  const chosen =
    namespaces.length > 0 ? oneOf(namespaces) : { key: NAME_LABEL, operator: "NotIn", values: NEVER };
  const webhooks = (manifest["webhooks"] as readonly Webhook[]).map((webhook) => ({
    ...webhook,
    clientConfig: { service: at(webhook.clientConfig.service) },
    namespaceSelector: { matchExpressions: [chosen] },
    matchConditions: PASSES,
  }));
  return { ...manifest, webhooks };
}

/** The configuration has no caBundle. The controller adds it when it issues the certificate. */
function at(service: { readonly path: string }): object {
  return { ...service, path: service.path.replace(/[^/]+$/, API_PATH) };
}
