/**
 * Installs or upgrades Porpoise. Unlike `pepr deploy`, it keeps the certificate and webhook URL, applies the
 * webhooks only when their pods are ready, waits with a timeout for the new pods only, and prunes objects
 * that the previous release or settings left behind.
 */
import { COMPONENT_IMAGES } from "../../../api/mysql/images";
import type { HttpKubeClient } from "../../../lib/kube/client";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  CONTROLLER_DEPLOYMENT_NAME,
  WEBHOOK_KINDS,
  isWebhookConfiguration,
  type InstallOptions,
  type KubernetesManifest,
} from "../../install/manifest";
import { findCustomOperatorImage, findWebhookPort } from "../../install/deployments";
import { applyManifests, applyOperatorNamespace, type ProgressPrinter } from "./apply";
import { diagnoseWebhooks } from "./doctor";
import { allWebhooksHaveCaBundle, preserveWebhookUrl } from "./preserveWebhooks";
import { waitForPendingDeletions } from "./pendingDeletions";
import { pruneObsoleteObjects } from "./prune";
import { waitForDeploymentRollout } from "./rollout";
import { pollWithTimeout } from "./poll";
import { fetchOperatorDeployment } from "./release";

const TRUST_TIMEOUT_MS = 60_000;

export type InstallerKubeClient = KubeClient & Pick<HttpKubeClient, "dryRunCreate">;

/** @throws if Kubernetes rejects an object or a wait times out */
export async function deployOperator(
  kube: InstallerKubeClient,
  manifests: readonly KubernetesManifest[],
  print: ProgressPrinter,
): Promise<void> {
  await waitForPendingDeletions(kube, manifests, { print });
  const kept = preserveWebhookUrl(manifests, await readWebhooks(kube));
  const isNamespace = ({ kind }: KubernetesManifest): boolean => kind === "Namespace";
  await applyOperatorNamespace(kube, kept.filter(isNamespace), print);
  const objects = kept.filter((manifest) => !isWebhookConfiguration(manifest) && !isNamespace(manifest));
  await applyManifests(kube, objects);
  print(`applied ${objects.length} objects`);
  const deployments = kept.filter(({ kind }) => kind === "Deployment");
  await Promise.all(deployments.map((deployment) => waitForDeploymentRollout(kube, deployment, print)));
  await applyManifests(kube, kept.filter(isWebhookConfiguration));
  await waitForCaBundle(kube);
  // Permissions that only the old pods needed are removed last.
  for (const ref of await pruneObsoleteObjects(kube, kept))
    print(`removed ${ref}, which is no longer needed`);
  await assertWebhooksReachable(kube, print);
}

/**
 * Carries two settings over from the installed release unless `environment` overrides them. One is the
 * webhook port, which may be the only port that a firewall allows. The other is the image, which the nodes
 * are known to be able to pull. An earlier Porpoise image contains Node.js, so it can run this release's
 * bundles from ConfigMaps.
 */
export async function inheritInstalledSettings(
  kube: Pick<KubeClient, "get">,
  desired: InstallOptions,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<InstallOptions> {
  const installed = await fetchOperatorDeployment(kube, PEPR_MODULE_NAME);
  if (!installed) return desired;
  const isNamed = (variable: string): boolean => environment[variable] !== undefined;
  const webhookPort = isNamed("PORPOISE_WEBHOOK_PORT") ? undefined : findWebhookPort(installed);
  const nodeImage = isNamed(COMPONENT_IMAGES.node.envVariable)
    ? undefined
    : findCustomOperatorImage(installed);
  return {
    ...desired,
    ...(webhookPort !== undefined && { webhookPort }),
    ...(desired.image === "" && nodeImage !== undefined && { nodeImage }),
  };
}

/** @throws if a namespace that Porpoise should watch does not exist */
export async function assertNamespacesExist(
  kube: Pick<KubeClient, "get">,
  names: readonly string[],
): Promise<void> {
  for (const name of names) {
    if (!(await kube.get({ apiVersion: "v1", kind: "Namespace", name })))
      throw new Error(
        `--namespaces (PORPOISE_NAMESPACES): namespace ${name} does not exist; create it with kubectl create namespace ${name}`,
      );
  }
}

/** @throws if the API server cannot reach the webhooks, in which case no MySQLCluster can be created */
async function assertWebhooksReachable(kube: InstallerKubeClient, print: ProgressPrinter): Promise<void> {
  const diagnosis = await diagnoseWebhooks(kube, print);
  if (diagnosis?.reachedPorpoise === true)
    throw new Error(`Porpoise is installed, but MySQLClusters cannot be created: ${diagnosis.problem}`);
  if (diagnosis) print(diagnosis.problem);
}

async function readWebhooks(kube: Pick<KubeClient, "get">): Promise<KubernetesManifest[]> {
  const ref = { apiVersion: "admissionregistration.k8s.io/v1", name: PEPR_MODULE_NAME };
  const found = await Promise.all(
    WEBHOOK_KINDS.map((kind) => kube.get<KubernetesManifest & KubeObject>({ ...ref, kind })),
  );
  return found.flatMap((one) => one ?? []);
}

/**
 * On a first installation, waits for the controller to publish the CA of the certificate that it generated.
 */
const waitForCaBundle = (kube: Pick<KubeClient, "get">): Promise<void> =>
  pollWithTimeout(
    TRUST_TIMEOUT_MS,
    async () => (await readWebhooks(kube)).every(allWebhooksHaveCaBundle),
    () =>
      `the controller has not set the webhooks' CA bundle; see kubectl -n ${OPERATOR_NAMESPACE} logs deployment/${CONTROLLER_DEPLOYMENT_NAME}`,
  );
