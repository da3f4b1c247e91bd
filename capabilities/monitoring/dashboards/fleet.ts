/** The overview dashboard for all clusters. */
import type { Dashboard } from "./panel";

const by = "by (namespace, cluster)";

export const FLEET: Dashboard = {
  uid: "porpoise-fleet",
  title: "Porpoise: all clusters",
  variables: [{ name: "namespace", query: "label_values(porpoise_agent_up, namespace)", isMany: true }],
  of: 'namespace=~"$namespace"',
  rows: [
    {
      title: "Now",
      panels: [
        {
          ...{ title: "Clusters", kind: "figure" },
          queries: { clusters: `count(count ${by} (porpoise_agent_up{$of}))` },
        },
        {
          ...{ title: "Take writes", kind: "figure" },
          queries: { clusters: `count(sum ${by} (porpoise_primary{$of}) > 0)` },
        },
        {
          title: "Without a spare voter",
          about: "The next loss of a member stops writes there.",
          kind: "figure",
          queries: {
            clusters: `count(max ${by} (porpoise_voters_alive{$of}) <= max ${by} (porpoise_voters_needed{$of})) or vector(0)`,
          },
        },
        {
          ...{ title: "Commits a second", kind: "figure", unit: "ops" },
          queries: {
            commits: `sum(rate(mysql_global_status_commands_total{$of,command="commit",role="primary"}[5m]))`,
          },
        },
        {
          ...{ title: "Oldest last backup", kind: "figure", unit: "s" },
          queries: {
            age: `max(time() - (porpoise_last_good_backup_timestamp_seconds{$of} > 0))`,
          },
        },
        {
          ...{ title: "Least free space", kind: "figure", unit: "percentunit" },
          queries: { free: `min(porpoise_volume_free_bytes{$of} / porpoise_volume_size_bytes{$of})` },
        },
      ],
    },
    {
      title: "Each cluster",
      panels: [
        {
          ...{ title: "Share of time in which writes succeeded", kind: "lines", unit: "percentunit" },
          queries: { "{{namespace}}/{{cluster}}": `porpoise:writable:ratio_1h{$of}` },
        },
        {
          ...{ title: "Queries a second", kind: "lines", unit: "ops" },
          queries: { "{{namespace}}/{{cluster}}": `sum ${by} (rate(mysql_global_status_queries{$of}[5m]))` },
        },
        {
          ...{ title: "Connections in use", kind: "lines", unit: "percentunit" },
          queries: {
            "{{namespace}}/{{cluster}}": `max ${by} (mysql_global_status_threads_connected{$of} / mysql_global_variables_max_connections{$of})`,
          },
        },
        {
          ...{ title: "Replicas are behind", kind: "lines", unit: "s" },
          queries: { "{{namespace}}/{{cluster}}": `max ${by} (porpoise_replication_lag_seconds{$of})` },
        },
        {
          ...{ title: "Changes of the primary within a day", kind: "lines" },
          queries: {
            "{{namespace}}/{{cluster}}": `sum ${by} (increase(porpoise_elections_total{$of,result="won"}[1d]))`,
          },
        },
        {
          ...{ title: "Size of the data volumes", kind: "lines", unit: "bytes" },
          queries: { "{{namespace}}/{{cluster}}": `sum ${by} (porpoise_volume_size_bytes{$of})` },
        },
      ],
    },
  ],
};
