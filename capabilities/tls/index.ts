import type { CapabilityDefinition } from "../capability";
import { createWebhookCertificateRenewal } from "../core/startup/backgroundTasks";
import { watchOwned } from "../watching";
import { certificateRolloutReconciler, certificatesReconciler } from "./reconciler";

export const tlsCapability: CapabilityDefinition = {
  name: "tls",
  description: "Issues and renews the certificates of clusters and of the webhooks",
  setUp: ({ metrics, log }) => ({
    watches: [watchOwned("v1", "Secret")],
    reconcilers: [certificatesReconciler, certificateRolloutReconciler],
    backgroundReconcilers: [createWebhookCertificateRenewal(metrics, log)],
  }),
};
