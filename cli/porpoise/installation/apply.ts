/**
 * Applies the installation's objects with retries, including the namespace that other Pepr modules may share.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { refOf, type KubeObject } from "../../../kube/objects";
import { KubeError, type Kube } from "../../../kube/port";
import { MODULE, NAMESPACE, WATCHER, isWebhook, type Manifest } from "../../../scripts/install/manifest";
import { RELAX, enforced, isEnforced } from "../../../scripts/install/podSecurity";
import { keepTrust } from "./keep";
import { POLL_MS } from "./waits";

export type Say = (line: string) => void;

/** A CRD or namespace may not be ready a moment after it was applied. */
const TRIES = 20;

/**
 * Uses server-side apply, in the given order.
 * @throws KubeError, after retries if the error is transient
 */
export async function applyAll(
  kube: Pick<Kube, "get" | "apply">,
  manifests: readonly Manifest[],
): Promise<void> {
  for (const manifest of manifests) await applyPatiently(kube, manifest);
}

async function applyPatiently(kube: Pick<Kube, "get" | "apply">, manifest: Manifest): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      // Read again at each try: the controller may have renewed its certificate during the rollouts.
      const isKept = isWebhook(manifest);
      const stored = isKept ? await kube.get<Manifest & KubeObject>(refOf(manifest)) : undefined;
      await kube.apply(isKept ? keepTrust(manifest, stored) : manifest);
      return;
    } catch (error) {
      if (!mayPass(error) || tries >= TRIES) throw error;
      await sleep(POLL_MS);
    }
  }
}

/** Matches a connection error, a missing prerequisite, a conflict or a server error. */
function mayPass(error: unknown): boolean {
  if (!(error instanceof KubeError)) return false;
  return [0, 404, 409].includes(error.status) || error.status >= 500;
}

/** All Pepr modules share one namespace. */
async function otherModules(kube: Pick<Kube, "list">): Promise<string[]> {
  const query = { apiVersion: "apps/v1", kind: "Deployment", namespace: NAMESPACE };
  const names = (await kube.list<KubeObject>(query)).map(({ metadata }) => metadata.name);
  return names.filter((name) => name !== MODULE && name !== WATCHER);
}

/**
 * Enforces the restricted Pod Security Standard only if Porpoise is alone in the namespace, because it could
 * reject another module's pods when they are next created. Enforcement that someone else has enabled is kept
 * and reported.
 */
export async function applyNamespace(
  kube: Pick<Kube, "get" | "apply" | "list">,
  namespaces: readonly Manifest[],
  say: Say,
): Promise<void> {
  const others = await otherModules(kube);
  await applyAll(kube, others.length === 0 ? namespaces.map(enforced) : namespaces);
  if (others.length === 0) return;
  const who = `namespace ${NAMESPACE} also contains ${others.join(", ")}`;
  const ref = { apiVersion: "v1", kind: "Namespace", name: NAMESPACE };
  const stored = await kube.get<Manifest & KubeObject>(ref);
  const isRefused = stored !== undefined && isEnforced(stored);
  say(
    isRefused
      ? `${who} and already enforces the "restricted" Pod Security Standard, which may reject those pods. To stop enforcing it, run: ${RELAX}`
      : `${who}, so the "restricted" Pod Security Standard is set to warn instead of enforce`,
  );
}
