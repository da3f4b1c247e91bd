/** Background reconcilers that maintain the Porpoise installation itself. */
import { errorText } from "../../api/kinds/errorText";
import { HttpKube } from "../../kube/client";
import type { Log } from "../../kube/log";
import { meteredKube } from "../../kube/metered";
import type { BackgroundReconciler } from "../capability";
import { LOOK_MS, type PackageMaps } from "../programs/packageMaps";
import type { Metrics } from "../run/metrics";
import { FIELD_MANAGER, WebhookCertificates } from "./renewal";

/**
 * Maintains the ConfigMaps from which pods load Porpoise's bundles. It also runs when an image provides the
 * bundles, because older pods may still mount the ConfigMaps.
 */
export function createBundleMaintenance(bundles: PackageMaps, log: Log): BackgroundReconciler {
  const logFailure = (error: unknown) =>
    log.warn({ error: errorText(error) }, "failed to reconcile the bundle ConfigMaps");
  return { start: () => void setInterval(() => void bundles.look().catch(logFailure), LOOK_MS).unref() };
}

/** Issues and renews the webhook certificate, unless cert-manager or an administrator provides it. */
export function createWebhookCertificateRenewal(metrics: Metrics, log: Log): BackgroundReconciler {
  let certificates: WebhookCertificates | undefined;
  return {
    start() {
      if (process.env["PORPOISE_WEBHOOK_CERTIFICATE"] === "external") return;
      certificates = new WebhookCertificates({
        kube: meteredKube(HttpKube.fromEnvironment(FIELD_MANAGER), metrics.api),
        log,
        now: () => new Date(),
        pause: (ms) => new Promise((resume) => setTimeout(resume, ms)),
        told: ({ ends, renewed }) => {
          if (ends) metrics.certificateEnd.set(ends.getTime() / 1_000);
          if (renewed) metrics.certificateRenewals.inc();
        },
      });
      certificates.start();
    },
    stop: () => certificates?.stop(),
  };
}
