/**
 * Carries the webhook URL and CA bundle over from the installed release. The manifests contain no certificate
 * or key: the controller generates both and publishes the CA (capabilities/installation). `kubectl apply` and
 * Helm leave that value alone. This installer's server-side apply owns the fields that earlier releases wrote
 * and would remove them, so it repeats the current values.
 */
import { API_PATH, isWebhook, type Manifest } from "../../../scripts/install/manifest";
import { withApiPath } from "../../../scripts/install/workloads";

interface Webhook {
  readonly clientConfig: { readonly caBundle?: string; readonly service?: { readonly path?: string } };
}

/** Keeps the installed webhook URL, so that admission requests succeed throughout an upgrade. */
export function keepUrl(manifests: readonly Manifest[], installed: readonly Manifest[]): Manifest[] {
  const token = installed.flatMap(tokensOf)[0] ?? API_PATH;
  if (token === API_PATH) return [...manifests];
  return manifests.map((manifest) =>
    withApiPath(isWebhook(manifest) ? withUrl(manifest, token) : manifest, token),
  );
}

/**
 * Copies the installed CA bundle into a manifest that should be applied immediately. The resourceVersion
 * causes a conflict (409) if the controller has changed the CA in the meantime. A stale CA would fail every
 * write to a Porpoise resource until the controller next reconciles it.
 */
export function keepTrust(manifest: Manifest, installed: Manifest | undefined): Manifest {
  if (installed === undefined) return manifest;
  const { resourceVersion } = installed.metadata;
  const caBundle = webhooksOf(installed)[0]?.clientConfig.caBundle;
  const webhooks = webhooksOf(manifest).map((webhook) => ({
    ...webhook,
    clientConfig: { ...webhook.clientConfig, ...(caBundle !== undefined && { caBundle }) },
  }));
  return { ...manifest, metadata: { ...manifest.metadata, resourceVersion }, webhooks };
}

export function isTrusted(manifest: Manifest): boolean {
  return webhooksOf(manifest).every(({ clientConfig }) => (clientConfig.caBundle ?? "") !== "");
}

function withUrl(manifest: Manifest, token: string): Manifest {
  const webhooks = webhooksOf(manifest).map(({ clientConfig, ...webhook }) => {
    const path = clientConfig.service?.path?.replace(/[^/]+$/, token);
    return { ...webhook, clientConfig: { ...clientConfig, service: { ...clientConfig.service, path } } };
  });
  return { ...manifest, webhooks };
}

function tokensOf(manifest: Manifest): string[] {
  return webhooksOf(manifest).flatMap(
    ({ clientConfig }) => clientConfig.service?.path?.split("/").at(-1) ?? [],
  );
}

function webhooksOf(manifest: Manifest | undefined): readonly Webhook[] {
  return (manifest?.["webhooks"] as readonly Webhook[] | undefined) ?? [];
}
