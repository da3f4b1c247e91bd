/** The installation's object names, which are fixed by `pepr build` (pepr.md, Manifests). */
import { CONTROLLER } from "../../api/kinds/names";

export const NAMESPACE = CONTROLLER.namespace;
export const MODULE = "pepr-porpoise";
/** Mounted by the admission pods. */
export const TLS_SECRET = `${MODULE}-tls`;
/** The host name by which the API server calls the webhooks. */
export const SERVICE_NAME = `${MODULE}.${NAMESPACE}.svc`;
export const WEBHOOK_KINDS = ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"] as const;
