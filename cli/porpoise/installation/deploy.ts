/**
 * Installs or upgrades Porpoise. Unlike `pepr deploy`, it keeps the certificate and webhook URL, applies the
 * webhooks only when their pods are ready, waits with a timeout for the new pods only, and prunes objects
 * that the previous release or settings left behind.
 */
import { PART_IMAGES } from "../../../api/mysql/images";
import type { HttpKube } from "../../../kube/client";
import type { KubeObject } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import {
  MODULE,
  NAMESPACE,
  WATCHER,
  WEBHOOK_KINDS,
  isWebhook,
  type InstallOptions,
  type Manifest,
} from "../../../scripts/install/manifest";
import { chosenImage, portOf } from "../../../scripts/install/workloads";
import { applyAll, applyNamespace, type Say } from "./apply";
import { examine } from "./doctor";
import { isTrusted, keepUrl } from "./keep";
import { awaitRemovals } from "./leaving";
import { prune } from "./prune";
import { rollout } from "./rollout";
import { waitUntil } from "./waits";

const TRUST_TIMEOUT_MS = 60_000;

export type Installer = Kube & Pick<HttpKube, "tryOut">;

/** @throws if Kubernetes rejects an object or a wait times out */
export async function deploy(kube: Installer, manifests: readonly Manifest[], say: Say): Promise<void> {
  await awaitRemovals(kube, manifests, { say });
  const kept = keepUrl(manifests, await readWebhooks(kube));
  const isNamespace = ({ kind }: Manifest): boolean => kind === "Namespace";
  await applyNamespace(kube, kept.filter(isNamespace), say);
  const objects = kept.filter((manifest) => !isWebhook(manifest) && !isNamespace(manifest));
  await applyAll(kube, objects);
  say(`applied ${objects.length} objects`);
  const deployments = kept.filter(({ kind }) => kind === "Deployment");
  await Promise.all(deployments.map((deployment) => rollout(kube, deployment, say)));
  await applyAll(kube, kept.filter(isWebhook));
  await awaitTrust(kube);
  // Permissions that only the old pods needed are removed last.
  for (const ref of await prune(kube, kept)) say(`removed ${ref}, which is no longer needed`);
  await requirePassage(kube, say);
}

/**
 * Carries two settings over from the installed release unless `environment` overrides them. One is the
 * webhook port, which may be the only port that a firewall allows. The other is the image, which the nodes
 * are known to be able to pull. An earlier Porpoise image contains Node.js, so it can run this release's
 * bundles from ConfigMaps.
 */
export async function keepInstalled(
  kube: Pick<Kube, "get">,
  wanted: InstallOptions,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<InstallOptions> {
  const ref = { apiVersion: "apps/v1", kind: "Deployment", namespace: NAMESPACE, name: MODULE };
  const installed = await kube.get<Manifest & KubeObject>(ref);
  if (!installed) return wanted;
  const isNamed = (variable: string): boolean => environment[variable] !== undefined;
  const webhookPort = isNamed("PORPOISE_WEBHOOK_PORT") ? undefined : portOf(installed);
  const nodeImage = isNamed(PART_IMAGES.node.variable) ? undefined : chosenImage(installed);
  return {
    ...wanted,
    ...(webhookPort !== undefined && { webhookPort }),
    ...(wanted.image === "" && nodeImage !== undefined && { nodeImage }),
  };
}

/** @throws if a namespace that Porpoise should watch does not exist */
export async function requireNamespaces(kube: Pick<Kube, "get">, names: readonly string[]): Promise<void> {
  for (const name of names) {
    if (!(await kube.get({ apiVersion: "v1", kind: "Namespace", name })))
      throw new Error(
        `--namespaces (PORPOISE_NAMESPACES): namespace ${name} does not exist; create it with kubectl create namespace ${name}`,
      );
  }
}

/** @throws if the API server cannot reach the webhooks, in which case no MySQLCluster can be created */
async function requirePassage(kube: Installer, say: Say): Promise<void> {
  const obstacle = await examine(kube, say);
  if (obstacle?.isOurs === true)
    throw new Error(`Porpoise is installed, but MySQLClusters cannot be created: ${obstacle.what}`);
  if (obstacle) say(obstacle.what);
}

/** The installed webhook configurations. */
async function readWebhooks(kube: Pick<Kube, "get">): Promise<Manifest[]> {
  const ref = { apiVersion: "admissionregistration.k8s.io/v1", name: MODULE };
  const found = await Promise.all(
    WEBHOOK_KINDS.map((kind) => kube.get<Manifest & KubeObject>({ ...ref, kind })),
  );
  return found.flatMap((one) => one ?? []);
}

/**
 * On a first installation, waits for the controller to publish the CA of the certificate that it generated.
 */
const awaitTrust = (kube: Pick<Kube, "get">): Promise<void> =>
  waitUntil(
    TRUST_TIMEOUT_MS,
    async () => (await readWebhooks(kube)).every(isTrusted),
    () =>
      `the controller has not set the webhooks' CA bundle; see kubectl -n ${NAMESPACE} logs deployment/${WATCHER}`,
  );
