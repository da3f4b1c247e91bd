/** Configures which requests the API server sends to the webhooks. */
import { MIN_PRODUCTION_VOTERS } from "../../api/policy/rules";
import {
  WEBHOOK_API_PATH,
  OPERATOR_NAMESPACE,
  WEBHOOK_EXEMPT_NAMESPACES,
  CONTROLLER_DEPLOYMENT_NAME,
  type KubernetesManifest,
} from "./manifest";

interface Webhook {
  readonly clientConfig: { readonly service: { readonly path: string } };
  readonly namespaceSelector?: object;
  readonly matchConditions?: readonly object[];
}

/** A deletion can be deferred indefinitely, so the production policy still applies to the rest of the spec. */
const CHANGES_CLUSTER_SETTINGS = [
  "request.kind.kind == 'MySQLCluster' && [object.spec, oldObject.spec].exists(spec, spec.exists(field,",
  "field != 'deletion' && object.spec[?field] != oldObject.spec[?field]))",
].join(" ");

/**
 * Exempts requests that would never be rejected, so that they succeed even when no admission pod responds
 * (failurePolicy is Fail). An object that is being deleted must be able to lose its finalizers or its
 * deletion protection (capabilities/core/cluster/lifecycle/deletionProtection.ts). The controller must be able to write cluster IDs
 * and finalizers, and to delete expired records.
 */
const MATCH_CONDITIONS = [
  {
    name: "not-being-deleted",
    expression: `request.operation != 'UPDATE' || !has(oldObject.metadata.deletionTimestamp) || (${CHANGES_CLUSTER_SETTINGS})`,
  },
  {
    name: "not-a-harmless-scale-request",
    expression: `request.kind.kind != 'Scale' || (object.spec.?replicas.orValue(0) < ${MIN_PRODUCTION_VOTERS} && object.spec.?replicas.orValue(0) < oldObject.spec.?replicas.orValue(0))`,
  },
  {
    name: "not-the-controllers-own",
    expression: `request.operation == 'CREATE' || request.userInfo.username != 'system:serviceaccount:${OPERATOR_NAMESPACE}:${CONTROLLER_DEPLOYMENT_NAME}'`,
  },
] as const;

const NAME_LABEL = "kubernetes.io/metadata.name";

export const matchNamespacesByName = (names: readonly string[]): object => ({
  key: NAME_LABEL,
  operator: "In",
  values: names,
});

/**
 * Limits a webhook configuration to the watched namespaces. An empty list means all except kube-system and
 * the operator's namespace.
 */
export function buildWebhookConfiguration(
  manifest: KubernetesManifest,
  namespaces: readonly string[],
): KubernetesManifest {
  const chosen =
    namespaces.length > 0
      ? matchNamespacesByName(namespaces)
      : { key: NAME_LABEL, operator: "NotIn", values: WEBHOOK_EXEMPT_NAMESPACES };
  const webhooks = (manifest["webhooks"] as readonly Webhook[]).map((webhook) => ({
    ...webhook,
    clientConfig: { service: setFixedApiPath(webhook.clientConfig.service) },
    namespaceSelector: { matchExpressions: [chosen] },
    matchConditions: MATCH_CONDITIONS,
  }));
  return { ...manifest, webhooks };
}

/** The configuration has no caBundle. The controller adds it when it issues the certificate. */
function setFixedApiPath(service: { readonly path: string }): object {
  return { ...service, path: service.path.replace(/[^/]+$/, WEBHOOK_API_PATH) };
}
