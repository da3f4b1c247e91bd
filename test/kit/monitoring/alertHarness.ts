/**
 * Triggers alerts through real faults, using Debian's Prometheus and Alertmanager, and measures how quickly
 * each one fires and resolves. It uses the shipped rules with `for` set to zero.
 */
import {
  buildClusterRuleGroups,
  buildInstallationRuleGroups,
  type PrometheusRuleGroup,
} from "../../../capabilities/monitoring/rules/groups";
import { waitUntil } from "../waits";
import { startAlertmanager, type TestAlertmanager } from "./alertmanager";
import { installMonitoringPackages } from "./packages";
import { TestProcessGroup } from "./processes";
import { startPrometheus } from "./prometheus";

/** This scrapes twice as often as is advisable in production. */
const SCRAPE_INTERVAL_SECONDS = 5;
const ALERT_TIMEOUT_MS = 120_000;
/** The namespace and name of the test clusters. */
const SCOPE = { namespace: "retail", cluster: "shop" };

const RULES_WITHOUT_DELAY: readonly PrometheusRuleGroup[] = [
  ...buildClusterRuleGroups(SCOPE),
  ...buildInstallationRuleGroups(),
].map(({ name, rules }) => ({
  name,
  rules: rules.map((rule) => ("alert" in rule ? { ...rule, for: "0s" } : rule)),
}));

export interface AlertTrigger {
  /** Injects the fault. If that takes a while, returns when it took effect, in epoch milliseconds. */
  readonly inject: () => Promise<number | void>;
  /** Reverts the fault. If that takes a while, returns when the fault ended. */
  readonly revert: () => Promise<number | void>;
  /** The timeout for the alert to fire, and again for it to resolve. */
  readonly limitMs?: number;
}

export class AlertTestHarness {
  /** The timings of each alert, as table rows for docs/monitoring.md. */
  private readonly timingRows: string[] = [];

  private constructor(
    private readonly processes: TestProcessGroup,
    private readonly alertmanager: TestAlertmanager,
  ) {}

  /**
   * `startTargets` starts any processes and returns the addresses to scrape. Prometheus listens on `port`,
   * and Alertmanager on `port + 2`.
   */
  static async start(
    port: number,
    startTargets: (processes: TestProcessGroup) => Promise<readonly string[]>,
  ): Promise<AlertTestHarness> {
    await installMonitoringPackages();
    const processes = await TestProcessGroup.createTemporary("causes");
    try {
      const targets = await startTargets(processes);
      const alertmanager = await startAlertmanager(processes, port + 2);
      const prometheus = await startPrometheus(processes, {
        port,
        intervalSeconds: SCRAPE_INTERVAL_SECONDS,
        alertmanagerAddress: alertmanager.address,
        rules: RULES_WITHOUT_DELAY,
        scrapeConfigs: targets.map((one) => ({
          job_name: one,
          honor_labels: true,
          static_configs: [{ targets: [one] }],
        })),
      });
      const areTargetsUp = async (): Promise<boolean> =>
        (await prometheus.queryInstant("up == 1")).length === targets.length;
      await waitUntil("all scrape targets to be up", areTargetsUp);
      return new AlertTestHarness(processes, alertmanager);
    } catch (error) {
      await processes.close();
      throw error;
    }
  }

  async expectFiresAndResolves(name: string, cause: AlertTrigger): Promise<void> {
    const clears = await this.expectFires(name, cause);
    await clears();
  }

  /**
   * Injects the fault, waits for the alert and reverts the fault. The returned function waits for the alert
   * to resolve.
   */
  async expectFires(
    name: string,
    { inject, revert, limitMs = ALERT_TIMEOUT_MS }: AlertTrigger,
  ): Promise<() => Promise<void>> {
    await this.alertmanager.waitForResolved(name, limitMs);
    const from = Date.now();
    const since = (await inject()) ?? from;
    const firedAt = await this.alertmanager.waitForFiring(name, limitMs);
    const revertStartedAt = Date.now();
    const revertedAt = (await revert()) ?? revertStartedAt;
    return async () => {
      const resolvedAt = await this.alertmanager.waitForResolved(name, limitMs);
      const seconds = [firedAt - since, resolvedAt - revertedAt].map((ms) => Math.round(ms / 1_000));
      this.timingRows.push(`| ${[name, ...seconds].join(" | ")} |`);
    };
  }

  async close(): Promise<void> {
    if (this.timingRows.length > 0) console.log(["", ...this.timingRows].join("\n"));
    this.alertmanager.close();
    await this.processes.close();
    await this.processes.removeDirectory();
  }
}
