/** Runs Prometheus and Alertmanager against the sandbox, configured as in examples/monitoring/. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildAlertmanagerExample } from "../../capabilities/monitoring/rules/alertmanager";
import {
  buildClusterRuleGroups,
  buildInstallationRuleGroups,
} from "../../capabilities/monitoring/rules/groups";
import { startAlertmanager, type TestAlertmanager } from "../kit/monitoring/alertmanager";
import { loadMysqldExporterImage } from "../kit/monitoring/image";
import { TestProcessGroup } from "../kit/monitoring/processes";
import { startPrometheus, type TestPrometheus } from "../kit/monitoring/prometheus";
import { loadSandboxScrapeConfigs } from "../kit/monitoring/scrapeConfigs";
import { SCRAPE_INTERVAL_SECONDS, shortenRules } from "./shortenRules";

const PORTS = { prometheus: 29_291, alertmanager: 29_293 };

export const NAMESPACE_PREFIX = { hostDisk: "porpoise-drill-", ownFileSystems: "porpoise-disk-drill-" };

const DROP_HOST_DISK_SPACE = {
  source_labels: ["__name__", "namespace"],
  regex: `porpoise_volume_free_bytes;${NAMESPACE_PREFIX.hostDisk}.*`,
  action: "drop",
};

export interface DrillMonitoring {
  readonly prometheus: TestPrometheus;
  readonly alertmanager: TestAlertmanager;
  close(): Promise<void>;
}

/** Installs the programs and the exporter's image if necessary. */
export async function startDrillMonitoring({ shortensRules = true } = {}): Promise<DrillMonitoring> {
  const rules = [...buildClusterRuleGroups(), ...buildInstallationRuleGroups()];
  await loadMysqldExporterImage();
  const processes = new TestProcessGroup(await mkdtemp(join(tmpdir(), "porpoise-drills-")));
  try {
    const alertmanager = await startAlertmanager(processes, PORTS.alertmanager, buildAlertmanagerExample());
    const scrapes = await loadSandboxScrapeConfigs();
    const prometheus = await startPrometheus(processes, {
      port: PORTS.prometheus,
      scrapeConfigs: scrapes.map((job) => ({
        ...job,
        metric_relabel_configs: [...job.metric_relabel_configs, DROP_HOST_DISK_SPACE],
      })),
      intervalSeconds: shortensRules ? SCRAPE_INTERVAL_SECONDS : 15,
      rules: shortensRules ? shortenRules(rules) : rules,
      alertmanagerAddress: alertmanager.address,
      externalLabels: { cluster: "production" },
    });
    const close = async (): Promise<void> => {
      await processes.close();
      alertmanager.close();
      await rm(processes.directory, { recursive: true });
    };
    return { prometheus, alertmanager, close };
  } catch (cause) {
    await processes.close();
    throw cause;
  }
}
