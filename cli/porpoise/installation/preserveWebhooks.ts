/**
 * Carries the webhook URL and CA bundle over from the installed release. The manifests contain no certificate
 * or key: the controller generates both and publishes the CA (capabilities/core/startup). `kubectl apply` and
 * Helm leave that value alone. This installer's server-side apply owns the fields that earlier releases wrote
 * and would remove them, so it repeats the current values.
 */
import { WEBHOOK_API_PATH, isWebhookConfiguration, type KubernetesManifest } from "../../install/manifest";
import { setWebhookApiPath } from "../../install/deployments";

interface Webhook {
  readonly clientConfig: { readonly caBundle?: string; readonly service?: { readonly path?: string } };
}

/** Keeps the installed webhook URL, so that admission requests succeed throughout an upgrade. */
export function preserveWebhookUrl(
  manifests: readonly KubernetesManifest[],
  installed: readonly KubernetesManifest[],
): KubernetesManifest[] {
  const token = installed.flatMap(getPathTokens)[0] ?? WEBHOOK_API_PATH;
  if (token === WEBHOOK_API_PATH) return [...manifests];
  return manifests.map((manifest) =>
    setWebhookApiPath(isWebhookConfiguration(manifest) ? withUrl(manifest, token) : manifest, token),
  );
}

/**
 * Copies the installed CA bundle into a manifest that should be applied immediately. The resourceVersion
 * causes a conflict (409) if the controller has changed the CA in the meantime. A stale CA would fail every
 * write to a Porpoise resource until the controller next reconciles it.
 */
export function preserveWebhookCaBundle(
  manifest: KubernetesManifest,
  installed: KubernetesManifest | undefined,
): KubernetesManifest {
  if (installed === undefined) return manifest;
  const { resourceVersion } = installed.metadata;
  const caBundle = getWebhooks(installed)[0]?.clientConfig.caBundle;
  const webhooks = getWebhooks(manifest).map((webhook) => ({
    ...webhook,
    clientConfig: { ...webhook.clientConfig, ...(caBundle !== undefined && { caBundle }) },
  }));
  return { ...manifest, metadata: { ...manifest.metadata, resourceVersion }, webhooks };
}

export function allWebhooksHaveCaBundle(manifest: KubernetesManifest): boolean {
  return getWebhooks(manifest).every(({ clientConfig }) => (clientConfig.caBundle ?? "") !== "");
}

function withUrl(manifest: KubernetesManifest, token: string): KubernetesManifest {
  const webhooks = getWebhooks(manifest).map(({ clientConfig, ...webhook }) => {
    const path = clientConfig.service?.path?.replace(/[^/]+$/, token);
    return { ...webhook, clientConfig: { ...clientConfig, service: { ...clientConfig.service, path } } };
  });
  return { ...manifest, webhooks };
}

function getPathTokens(manifest: KubernetesManifest): string[] {
  return getWebhooks(manifest).flatMap(
    ({ clientConfig }) => clientConfig.service?.path?.split("/").at(-1) ?? [],
  );
}

function getWebhooks(manifest: KubernetesManifest | undefined): readonly Webhook[] {
  return (manifest?.["webhooks"] as readonly Webhook[] | undefined) ?? [];
}
