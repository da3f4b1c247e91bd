/** Adapts examples/monitoring/prometheus.yaml to the sandbox. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { load } from "js-yaml";
import { getKubectlTarget } from "../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";

const EXAMPLE = join(CHECKOUT_ROOT, "examples/monitoring/prometheus.yaml");

interface ScrapeConfig {
  readonly kubernetes_sd_configs: readonly object[];
  readonly metric_relabel_configs: readonly object[];
}

/**
 * Returns the example's scrape configs with a kubeconfig added, because Prometheus runs outside the sandbox.
 */
export async function loadSandboxScrapeConfigs(): Promise<readonly ScrapeConfig[]> {
  const { scrape_configs: all } = load(await readFile(EXAMPLE, "utf8")) as {
    readonly scrape_configs: readonly ScrapeConfig[];
  };
  const kubeconfig_file = getKubectlTarget().kubeconfig;
  return all.map((one) => ({
    ...one,
    kubernetes_sd_configs: one.kubernetes_sd_configs.map((each) => ({ ...each, kubeconfig_file })),
  }));
}
