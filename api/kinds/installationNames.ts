/** The installation's object names, which are fixed by `pepr build` (pepr.md, Manifests). */
import { CONTROLLER_PODS } from "./names";

export const OPERATOR_NAMESPACE = CONTROLLER_PODS.namespace;
export const PEPR_MODULE_NAME = "pepr-porpoise";
/** Mounted by the admission pods. */
export const WEBHOOK_TLS_SECRET = `${PEPR_MODULE_NAME}-tls`;
/** The host name by which the API server calls the webhooks. */
export const WEBHOOK_SERVICE_HOST = `${PEPR_MODULE_NAME}.${OPERATOR_NAMESPACE}.svc`;
export const WEBHOOK_KINDS = ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"] as const;
