/** Background reconcilers that maintain the Porpoise installation itself. */
import { setTimeout as sleep } from "node:timers/promises";
import { getErrorMessage } from "../../../utils/errorMessage";
import { HttpKubeClient } from "../../../lib/kube/client";
import type { ControllerLogger } from "../../../lib/kube/log";
import { withKubeRequestMetrics } from "../../../lib/kube/metered";
import type { BackgroundReconciler } from "../../capability";
import { PACKAGE_CHECK_INTERVAL_MS, type PackageConfigMapManager } from "../bundles/packageConfigMaps";
import type { ControllerMetrics } from "../metrics/metrics";
import { CERTIFICATE_FIELD_MANAGER, WebhookCertificateRenewer } from "./renewal";

/**
 * Maintains the ConfigMaps from which pods load Porpoise's bundles. It also runs when an image provides the
 * bundles, because older pods may still mount the ConfigMaps.
 */
export function createBundleMaintenance(
  bundles: PackageConfigMapManager,
  log: ControllerLogger,
): BackgroundReconciler {
  const logFailure = (error: unknown) =>
    log.warn({ error: getErrorMessage(error) }, "failed to reconcile the bundle ConfigMaps");
  return {
    start: () =>
      void setInterval(() => void bundles.maintain().catch(logFailure), PACKAGE_CHECK_INTERVAL_MS).unref(),
  };
}

/** Issues and renews the webhook certificate, unless cert-manager or an administrator provides it. */
export function createWebhookCertificateRenewal(
  metrics: ControllerMetrics,
  log: ControllerLogger,
): BackgroundReconciler {
  let certificates: WebhookCertificateRenewer | undefined;
  return {
    start() {
      if (process.env["PORPOISE_WEBHOOK_CERTIFICATE"] === "external") return;
      certificates = new WebhookCertificateRenewer({
        kube: withKubeRequestMetrics(
          HttpKubeClient.fromEnvironment(CERTIFICATE_FIELD_MANAGER),
          metrics.recordApiRequest,
        ),
        log,
        now: () => new Date(),
        sleep,
        onCertificate: ({ expiresAt, renewed }) => {
          if (expiresAt) metrics.certificateExpiry.set(expiresAt.getTime() / 1_000);
          if (renewed) metrics.certificateRenewals.inc();
        },
      });
      certificates.start();
    },
    stop: () => certificates?.stop(),
  };
}
