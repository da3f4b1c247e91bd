/** Selects and describes the Kubernetes cluster in which the quickstart runs. */
import { resolve } from "node:path";
import type { ClusterRef } from "../test/kit/cluster/read";
import type { PrimaryFaultInjector } from "../test/kit/faults/incident";
import { getSandboxPaths } from "../sandbox/config";

/** A fault that the quickstart injects into the primary. */
export interface PrimaryFaultScenario {
  /** The name of the scenario's row in out/quickstart.json. */
  readonly resultName: string;
  readonly title: string;
  readonly fault: PrimaryFaultInjector;
}

/** A Kubernetes cluster in which Porpoise is installed and the clients can run. */
export interface QuickstartCluster {
  readonly cluster: ClusterRef;
  readonly readyTimeoutMs: number;
  readonly faultScenarios: readonly PrimaryFaultScenario[];
}

/**
 * Returns the KUBECONFIG of the user's own cluster, or undefined to use the sandbox. The sandbox's
 * KUBECONFIG, which its shell sets, selects the sandbox unless PORPOISE_IMAGE is set. In that case the image
 * is installed as in any other cluster, and nothing is built.
 */
export function findExternalKubeconfig(
  environment: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const { KUBECONFIG: given = "", PORPOISE_IMAGE: image = "" } = environment;
  if (given === "" || (image === "" && resolve(given) === getSandboxPaths().kubeconfig)) return undefined;
  return given;
}
