/** The dashboard for one cluster's availability, data safety and capacity. */
import type { Dashboard } from "./panel";

const of = 'namespace="$namespace",cluster="$cluster"';
export const CLUSTER_VARIABLES: Dashboard["variables"] = [
  { name: "namespace", query: "label_values(porpoise_agent_up, namespace)" },
  { name: "cluster", query: 'label_values(porpoise_agent_up{namespace="$namespace"}, cluster)' },
];

export const CLUSTER: Dashboard = {
  uid: "porpoise-cluster",
  title: "Porpoise: one cluster",
  variables: CLUSTER_VARIABLES,
  of,
  rows: [
    {
      title: "Writes",
      panels: [
        {
          ...{ title: "Leads", kind: "figure", isNamed: true },
          queries: { "{{instance}}": `porpoise_primary{$of} == 1` },
        },
        {
          ...{ title: "Term", about: "Grows with each election.", kind: "figure", unit: "none" },
          queries: { term: `max(porpoise_term{$of})` },
        },
        {
          ...{ title: "Last outage", kind: "figure", unit: "s" },
          about:
            "Of the last failover: from the last sign of life of the former primary until this one took writes.",
          queries: { "to {{instance}}": `porpoise_last_outage_seconds{$of} and porpoise_primary{$of} == 1` },
        },
        {
          ...{ title: "Voters that answer", kind: "figure", unit: "none" },
          queries: { alive: `max(porpoise_voters_alive{$of})`, needed: `max(porpoise_voters_needed{$of})` },
        },
        {
          ...{ title: "Writable, of 30 days", kind: "figure", unit: "percentunit" },
          queries: { share: `porpoise:writable:ratio_30d{$of}` },
        },
        {
          ...{ title: "MySQL runs since", kind: "figure", unit: "s" },
          queries: { "{{instance}}": `mysql_global_status_uptime{$of}` },
        },
      ],
    },
    {
      title: "Who serves",
      panels: [
        {
          ...{ title: "Role", about: "1 while it takes writes.", kind: "lines" },
          queries: { "{{instance}}": `max by (instance) (porpoise_primary{$of})` },
        },
        {
          ...{ title: "Commits that wait for a replica", kind: "lines" },
          queries: { "{{instance}}": `max by (instance) (porpoise_commits_waiting{$of})` },
        },
        {
          ...{ title: "Latency that replication adds to a commit", kind: "lines", unit: "s" },
          queries: {
            "{{instance}}": `rate(porpoise_acknowledgement_wait_seconds_total{$of}[5m]) / (rate(porpoise_acknowledgement_waits_total{$of}[5m]) > 0)`,
          },
        },
        {
          ...{ title: "Behind the primary", kind: "lines", unit: "s" },
          queries: { "{{instance}}": `max by (instance) (porpoise_replication_lag_seconds{$of})` },
        },
        {
          ...{ title: "Time without a primary, each hour", kind: "lines", unit: "s" },
          queries: { outage: `sum(increase(porpoise_outage_seconds_total{$of}[1h]))` },
        },
        {
          ...{ title: "Elections won, each hour", kind: "lines" },
          queries: { "{{instance}}": `increase(porpoise_elections_total{$of,result="won"}[1h])` },
        },
      ],
    },
    {
      title: "Topology",
      panels: [
        {
          ...{ title: "Members that take writes", kind: "lines", unit: "none" },
          queries: { writers: `max(porpoise_writers{$of})` },
        },
        {
          ...{ title: "Lossy", about: "1 while a failover may lose the last commits.", kind: "lines" },
          queries: { lossy: `max(porpoise_lossy{$of})` },
        },
        {
          ...{ title: "Commits that a group certifies", about: "0 without a group.", kind: "lines" },
          queries: {
            waiting: `max(porpoise_commits_certifying{$of})`,
            "refused, a second": `max(rate(porpoise_conflicts_total{$of}[5m]))`,
          },
        },
      ],
    },
    {
      title: "What can be restored",
      panels: [
        {
          ...{ title: "First moment", kind: "figure", unit: "dateTimeFromNow" },
          queries: { from: `porpoise_restorable_from_timestamp_seconds{$of} * 1000` },
        },
        {
          ...{ title: "Last moment", kind: "figure", unit: "dateTimeFromNow" },
          queries: { to: `porpoise_restorable_to_timestamp_seconds{$of} * 1000` },
        },
        {
          ...{ title: "Last good backup, age", kind: "figure", unit: "s" },
          queries: { age: `time() - porpoise_last_good_backup_timestamp_seconds{$of}` },
        },
        {
          ...{ title: "The archive is behind", kind: "figure", unit: "s" },
          queries: { lag: `porpoise_archive_lag_seconds{$of}` },
        },
      ],
    },
    {
      title: "Volumes",
      panels: [
        {
          ...{ title: "Free", kind: "lines", unit: "bytes" },
          queries: { "{{instance}}": `max by (instance) (porpoise_volume_free_bytes{$of})` },
        },
        {
          ...{ title: "Free in a day, at this pace", kind: "lines", unit: "bytes" },
          about: "At 0 the volume is full: ask for more before.",
          queries: {
            "{{instance}}": `clamp_min(max by (instance) (predict_linear(porpoise_volume_free_bytes{$of}[6h], 86400)), 0)`,
          },
        },
        {
          ...{ title: "Binary logs", kind: "lines", unit: "bytes" },
          queries: { "{{instance}}": `max by (instance) (mysql_binlog_size_bytes{$of})` },
        },
      ],
    },
  ],
};
