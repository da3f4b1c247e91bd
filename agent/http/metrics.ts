/**
 * The agent's Prometheus metrics. Gauges are read at scrape time, and counters track the topology's activity.
 */
import { Counter, Gauge, Histogram, Registry } from "prom-client";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { AcknowledgementWaits } from "../mysqld/snapshot";
import type { History } from "../topology/history";
import type { Traffic } from "../topology/surroundings";

export interface Metrics {
  readonly traffic: Traffic;
  /** The exposition text. */
  text(): Promise<string>;
  readonly contentType: string;
}

export interface MetricsSource {
  status(): MemberStatus;
  history(): History;
  canCommit(): boolean;
  /** Returns the number of commits that are waiting for an acknowledgement. */
  waiting(): number | undefined;
  waits?(): AcknowledgementWaits | undefined;
  /** Returns the certificate's expiry as Unix time in milliseconds. */
  certificateEndsAt?(): number | undefined;
}

const ROLES = ["primary", "replica", "learner", "witness", "unknown"] as const;

export function createMetrics(source: MetricsSource): Metrics {
  const registry = new Registry();
  addGauges(registry, source);
  return {
    traffic: countTraffic(registry),
    text: () => registry.metrics(),
    contentType: registry.contentType,
  };
}

function addGauges(registry: Registry, source: MetricsSource): void {
  const gauge = (name: string, help: string, read: () => number | undefined): void => {
    new Gauge({
      name: `porpoise_${name}`,
      help,
      registers: [registry],
      collect() {
        const value = read();
        this.reset();
        if (value !== undefined) this.set(value);
      },
    });
  };
  gauge("term", "Raft term on disk", () => source.status().term);
  gauge("ready", "1 when the member serves", () => Number(source.status().ready));
  gauge("primary", "1 while open for writes under the lease", () => Number(source.canCommit()));
  gauge("mysqld_up", "1 when mysqld runs", () => Number(source.status().mysqld === "running"));
  gauge("diverged", "1 when the member holds transactions no leader has", () =>
    Number(source.status().errant !== ""),
  );
  gauge("replication_lag_seconds", "Delay of the applier", () => seconds(source.status().lagMs));
  gauge("commits_waiting", "Commits that wait for an acknowledgement", () => source.waiting());
  gauge("lossy", "1 on a primary whose commits wait for no replica", () =>
    source.status().role === "primary" ? Number(source.status().lossy === true) : undefined,
  );
  gauge("writers", "On the primary: members that take writes", () =>
    source.canCommit() ? (source.status().group?.writers.length ?? 1) : undefined,
  );
  gauge(
    "commits_certifying",
    "Commits that wait to be certified by a group",
    () => source.status().group?.certifying,
  );
  addSite(gauge, source);
  gauge("connections_used_up", "1 when clients are refused for want of connections", () =>
    Number(source.status().crowd !== undefined),
  );
  gauge("voters_alive", "Voters the leader hears from", () => source.status().quorum?.alive);
  gauge("voters", "Voters of the configuration", () => source.status().quorum?.voters);
  gauge("voters_needed", "Voters without which nobody can write", () => source.status().quorum?.needed);
  gauge("last_outage_seconds", "From the last answer to the former leader until open", () =>
    seconds(source.history().outageMs),
  );
  gauge("agent_resident_memory_bytes", "Memory of the agent", () => source.status().rssBytes?.agent);
  gauge("volume_free_bytes", "Free bytes of the data volume", () => source.status().disk?.freeBytes);
  gauge("volume_size_bytes", "Size of the data volume's file system", () => source.status().disk?.totalBytes);
  // mysqld_exporter cannot parse MySQL's expiry date if it falls on the first nine days of a month.
  gauge("certificate_expiration_timestamp_seconds", "Unix time at which mysqld's certificate ends", () =>
    seconds(source.certificateEndsAt?.()),
  );
  addCounters(registry, source);
  addOutages(registry, source);
  addWaits(registry, source);
  addRole(registry, source);
  addExternalAcknowledgers(registry, source);
}

/**
 * These gauges apply to the primary of a cluster that replicates from another cluster or an external server.
 */
function addSite(
  gauge: (name: string, help: string, read: () => number | undefined) => void,
  source: MetricsSource,
): void {
  const following = (): MemberStatus["site"] => {
    const { site } = source.status();
    return site?.phase === "follows" || site?.phase === "returns" ? site : undefined;
  };
  gauge("site_stalled", "1 while it should follow the other site, and cannot", () =>
    Number(following()?.problem !== undefined),
  );
  gauge("site_lag_seconds", "How far it is behind the other site", () => seconds(following()?.lagMs));
  gauge(
    "site_backlog",
    "Transactions of the other site that have come, and wait",
    () => following()?.backlog,
  );
}

/** The values come from mysqld and reset when it restarts, as Prometheus expects of a counter. */
function addWaits(registry: Registry, source: MetricsSource): void {
  const counter = (name: string, help: string, read: () => number | undefined): void => {
    new Counter({
      name: `porpoise_${name}_total`,
      help,
      registers: [registry],
      collect() {
        const count = read();
        this.reset();
        if (count !== undefined) this.inc(count);
      },
    });
  };
  counter(
    "acknowledgement_waits",
    "Groups of commits that have waited for an acknowledgement",
    () => source.waits?.()?.count,
  );
  counter("acknowledgement_wait_seconds", "Time that they have waited", () => source.waits?.()?.seconds);
  counter(
    "conflicts",
    "Commits that a group refused for another one's sake",
    () => source.status().group?.conflicts,
  );
}

/** The history holds the totals, so the counter is increased by the difference since the last scrape. */
function addCounters(registry: Registry, source: MetricsSource): void {
  let seen = { electionsStarted: 0, electionsWon: 0 };
  new Counter({
    name: "porpoise_elections_total",
    help: "Elections this member stood in, by result",
    labelNames: ["result"],
    registers: [registry],
    collect() {
      const { electionsStarted, electionsWon } = source.history();
      this.inc({ result: "started" }, electionsStarted - seen.electionsStarted);
      this.inc({ result: "won" }, electionsWon - seen.electionsWon);
      seen = { electionsStarted, electionsWon };
    },
  });
}

/**
 * Sums the outages that ended when this member became writable. Every second matters to a monthly
 * availability figure.
 */
function addOutages(registry: Registry, source: MetricsSource): void {
  let counted = 0;
  new Counter({
    name: "porpoise_outage_seconds_total",
    help: "Time without a primary before this member became it",
    registers: [registry],
    collect() {
      const { electionsWon, outageMs } = source.history();
      // The outage continues until the winner of the election is writable.
      if (electionsWon === counted || !source.canCommit()) return;
      counted = electionsWon;
      this.inc(seconds(outageMs) ?? 0);
    },
  });
}

function addRole(registry: Registry, source: MetricsSource): void {
  new Gauge({
    name: "porpoise_role",
    help: "1 for the role the member has",
    labelNames: ["role"],
    registers: [registry],
    collect() {
      const role = source.status().role;
      for (const each of ROLES) this.set({ role: each }, Number(each === role));
    },
  });
}

function addExternalAcknowledgers(registry: Registry, source: MetricsSource): void {
  new Gauge({
    name: "porpoise_external_acknowledger",
    help: "1 for each external semi-synchronous replica that was disconnected in the last hour",
    labelNames: ["account", "address"],
    registers: [registry],
    collect() {
      this.reset();
      for (const { user, host } of source.status().externalAcknowledgers ?? [])
        this.set({ account: user, address: host }, 1);
    },
  });
}

function countTraffic(registry: Registry): Traffic {
  const messages = new Counter({
    name: "porpoise_messages_total",
    help: "Messages between agents, by type and direction",
    labelNames: ["type", "direction"],
    registers: [registry],
  });
  const verbs = new Histogram({
    name: "porpoise_verb_seconds",
    help: "How long verbs on mysqld took",
    labelNames: ["verb", "result"],
    buckets: [0.005, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 60],
    registers: [registry],
  });
  return {
    message: (type, direction) => messages.inc({ type, direction }),
    verb: (verb, result, took) => verbs.observe({ verb, result }, took),
  };
}

function seconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000;
}
