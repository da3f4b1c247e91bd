/**
 * Triggers alerts through real faults, using Debian's Prometheus and Alertmanager, and measures how quickly
 * each one fires and resolves. It uses the shipped rules with `for` set to zero.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  clusterGroups,
  installationGroups,
  type RuleGroup,
} from "../../capabilities/monitoring/rules/groups";
import { waitUntil } from "../waits";
import { startAlertmanager, type Pager } from "./alertmanager";
import { installMonitoring } from "./packages";
import { Started } from "./processes";
import { startPrometheus } from "./prometheus";

/** This scrapes twice as often as is advisable in production. */
const LOOKS_S = 5;
const LIMIT_MS = 120_000;
/** The namespace and name of the test clusters. */
const SCOPE = { namespace: "retail", cluster: "shop" };

const AT_ONCE: readonly RuleGroup[] = [...clusterGroups(SCOPE), ...installationGroups()].map(
  ({ name, rules }) => ({
    name,
    rules: rules.map((rule) => ("alert" in rule ? { ...rule, for: "0s" } : rule)),
  }),
);

export interface Cause {
  /** Injects the fault. If that takes a while, returns when it took effect, in epoch milliseconds. */
  readonly begins: () => Promise<number | void>;
  /** Reverts the fault. If that takes a while, returns when the fault ended. */
  readonly ends: () => Promise<number | void>;
  /** The timeout for the alert to fire, and again for it to resolve. */
  readonly limitMs?: number;
}

export class Trial {
  /** The timings of each alert, as table rows for docs/monitoring.md. */
  private readonly table: string[] = [];

  private constructor(
    private readonly started: Started,
    private readonly pager: Pager,
  ) {}

  /**
   * `startTargets` starts any processes and returns the addresses to scrape. Prometheus listens on `port`,
   * and Alertmanager on `port + 2`.
   */
  static async start(port: number, begin: (started: Started) => Promise<readonly string[]>): Promise<Trial> {
    await installMonitoring();
    const started = new Started(await mkdtemp(join(tmpdir(), "porpoise-causes-")));
    try {
      const at = await begin(started);
      const pager = await startAlertmanager(started, port + 2);
      const prometheus = await startPrometheus(started, {
        port,
        intervalSeconds: LOOKS_S,
        wakes: pager.address,
        rules: AT_ONCE,
        scrapes: at.map((one) => ({
          job_name: one,
          honor_labels: true,
          static_configs: [{ targets: [one] }],
        })),
      });
      const areAsked = async (): Promise<boolean> => (await prometheus.ask("up == 1")).length === at.length;
      await waitUntil("all scrape targets to be up", areAsked);
      return new Trial(started, pager);
    } catch (error) {
      await started.close();
      throw error;
    }
  }

  async play(name: string, cause: Cause): Promise<void> {
    const clears = await this.wakes(name, cause);
    await clears();
  }

  /**
   * Injects the fault, waits for the alert and reverts the fault. The returned function waits for the alert
   * to resolve.
   */
  async wakes(name: string, { begins, ends, limitMs = LIMIT_MS }: Cause): Promise<() => Promise<void>> {
    await this.pager.calms(name, limitMs);
    const from = Date.now();
    const since = (await begins()) ?? from;
    const woken = await this.pager.wakes(name, limitMs);
    const tried = Date.now();
    const mended = (await ends()) ?? tried;
    return async () => {
      const calm = await this.pager.calms(name, limitMs);
      const seconds = [woken - since, calm - mended].map((ms) => Math.round(ms / 1_000));
      this.table.push(`| ${[name, ...seconds].join(" | ")} |`);
    };
  }

  async close(): Promise<void> {
    if (this.table.length > 0) console.log(["", ...this.table].join("\n"));
    this.pager.close();
    await this.started.close();
    await rm(this.started.directory, { recursive: true });
  }
}
