import type { KubernetesManifest } from "./manifest";

/**
 * The CRD of Pepr's store. Pepr's /healthz returns 404 until it has read the store, and the bundle does not
 * install the CRD.
 */
export const PEPR_STORE_CRD: KubernetesManifest = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "peprstores.pepr.dev", annotations: { "helm.sh/resource-policy": "keep" } },
  spec: {
    group: "pepr.dev",
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: {
            type: "object",
            properties: { data: { type: "object", additionalProperties: { type: "string" } } },
          },
        },
      },
    ],
    scope: "Namespaced",
    names: { plural: "peprstores", singular: "peprstore", kind: "PeprStore" },
  },
};
