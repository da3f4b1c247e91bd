/**
 * Applies the installation's objects with retries, including the namespace that other Pepr modules may share.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { KubeError, type KubeClient } from "../../../lib/kube/port";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  CONTROLLER_DEPLOYMENT_NAME,
  isWebhookConfiguration,
  type KubernetesManifest,
} from "../../install/manifest";
import {
  RELAX_POD_SECURITY_COMMAND,
  enforcePodSecurity,
  isPodSecurityEnforced,
} from "../../install/podSecurity";
import { preserveWebhookCaBundle } from "./preserveWebhooks";
import { INSTALL_POLL_INTERVAL_MS } from "./poll";

export type ProgressPrinter = (line: string) => void;

/** A CRD or namespace may not be ready a moment after it was applied. */
const MAX_ATTEMPTS = 20;

/**
 * Uses server-side apply, in the given order.
 * @throws KubeError, after retries if the error is transient
 */
export async function applyManifests(
  kube: Pick<KubeClient, "get" | "apply">,
  manifests: readonly KubernetesManifest[],
): Promise<void> {
  for (const manifest of manifests) await applyWithRetries(kube, manifest);
}

async function applyWithRetries(
  kube: Pick<KubeClient, "get" | "apply">,
  manifest: KubernetesManifest,
): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      // Read again at each try: the controller may have renewed its certificate during the rollouts.
      const isKept = isWebhookConfiguration(manifest);
      const stored = isKept
        ? await kube.get<KubernetesManifest & KubeObject>(toObjectRef(manifest))
        : undefined;
      await kube.apply(isKept ? preserveWebhookCaBundle(manifest, stored) : manifest);
      return;
    } catch (error) {
      if (!isTransientError(error) || tries >= MAX_ATTEMPTS) throw error;
      await sleep(INSTALL_POLL_INTERVAL_MS);
    }
  }
}

/** Matches a connection error, a missing prerequisite, a conflict or a server error. */
function isTransientError(error: unknown): boolean {
  if (!(error instanceof KubeError)) return false;
  return [0, 404, 409].includes(error.status) || error.status >= 500;
}

/** All Pepr modules share one namespace. */
async function listOtherPeprDeployments(kube: Pick<KubeClient, "list">): Promise<string[]> {
  const query = { apiVersion: "apps/v1", kind: "Deployment", namespace: OPERATOR_NAMESPACE };
  const names = (await kube.list<KubeObject>(query)).map(({ metadata }) => metadata.name);
  return names.filter((name) => name !== PEPR_MODULE_NAME && name !== CONTROLLER_DEPLOYMENT_NAME);
}

/**
 * Enforces the restricted Pod Security Standard only if Porpoise is alone in the namespace, because it could
 * reject another module's pods when they are next created. Enforcement that someone else has enabled is kept
 * and reported.
 */
export async function applyOperatorNamespace(
  kube: Pick<KubeClient, "get" | "apply" | "list">,
  namespaces: readonly KubernetesManifest[],
  print: ProgressPrinter,
): Promise<void> {
  const others = await listOtherPeprDeployments(kube);
  await applyManifests(kube, others.length === 0 ? namespaces.map(enforcePodSecurity) : namespaces);
  if (others.length === 0) return;
  const shared = `namespace ${OPERATOR_NAMESPACE} also contains ${others.join(", ")}`;
  const ref = { apiVersion: "v1", kind: "Namespace", name: OPERATOR_NAMESPACE };
  const stored = await kube.get<KubernetesManifest & KubeObject>(ref);
  const isRefused = stored !== undefined && isPodSecurityEnforced(stored);
  print(
    isRefused
      ? `${shared} and already enforces the "restricted" Pod Security Standard, which may reject those pods. To stop enforcing it, run: ${RELAX_POD_SECURITY_COMMAND}`
      : `${shared}, so the "restricted" Pod Security Standard is set to warn instead of enforce`,
  );
}
