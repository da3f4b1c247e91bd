/** The dashboard for the usual MySQL server metrics. */
import { CLUSTER_VARIABLES } from "./cluster";
import type { Dashboard, Panel } from "./panel";

const S = "mysql_global_status_";
const V = "mysql_global_variables_";

const counted = (name: string): string => `rate(${S}${name}{$of}[5m])`;
/** Sums by instance, so that a line continues when a failover changes the `role` label. */
const rate = (name: string): string => `sum by (instance) (${counted(name)})`;
const now = (metric: string): string => `max by (instance) (${metric}{$of})`;
const lines = (
  title: string,
  queries: Panel["queries"],
  unit: NonNullable<Panel["unit"]> = "short",
): Panel => ({ title, kind: "lines", unit, queries });

export const MYSQL: Dashboard = {
  uid: "porpoise-mysql",
  title: "Porpoise: MySQL",
  variables: [
    ...CLUSTER_VARIABLES,
    {
      name: "instance",
      query: 'label_values(mysql_up{namespace="$namespace",cluster="$cluster"}, instance)',
      isMany: true,
    },
  ],
  of: 'namespace="$namespace",cluster="$cluster",instance=~"$instance"',
  rows: [
    {
      title: "Overview",
      panels: [
        { title: "Up", kind: "figure", unit: "none", queries: { "{{instance}}": now("mysql_up") } },
        { title: "Uptime", kind: "figure", unit: "s", queries: { "{{instance}}": now(`${S}uptime`) } },
        {
          title: "Version",
          kind: "figure",
          unit: "none",
          isNamed: true,
          queries: { "{{version}}": `count by (version) (mysql_version_info{$of})` },
        },
        {
          title: "Buffer pool size",
          kind: "figure",
          unit: "bytes",
          queries: { "{{instance}}": now(`${V}innodb_buffer_pool_size`) },
        },
        {
          title: "Threads running",
          kind: "figure",
          queries: { "{{instance}}": now(`${S}threads_running`) },
        },
      ],
    },
    {
      title: "Workload",
      panels: [
        lines(
          "Questions",
          { "{{instance}}": rate("questions"), "{{instance}}, queries": rate("queries") },
          "ops",
        ),
        lines(
          "Commands",
          { "{{command}}": `topk(10, sum by (command) (${counted("commands_total")}) > 0)` },
          "ops",
        ),
        lines(
          "Handler operations",
          { "{{handler}}": `sum by (handler) (${counted("handlers_total")})` },
          "ops",
        ),
        lines("Slow queries", { "{{instance}}": rate("slow_queries") }, "ops"),
        lines("Sessions by state", {
          "{{command}} {{state}}": `topk(10, sum by (command, state) (mysql_info_schema_processlist_threads{$of}))`,
        }),
        lines(
          "Select types",
          {
            "full join": `sum(${counted("select_full_join")})`,
            "full range join": `sum(${counted("select_full_range_join")})`,
            range: `sum(${counted("select_range")})`,
            "range check": `sum(${counted("select_range_check")})`,
            scan: `sum(${counted("select_scan")})`,
          },
          "ops",
        ),
      ],
    },
    {
      title: "Connections and threads",
      panels: [
        lines("Connections", {
          "{{instance}}": now(`${S}threads_connected`),
          "{{instance}}, max used": now(`${S}max_used_connections`),
          "{{instance}}, limit": now(`${V}max_connections`),
        }),
        lines("Aborted connections", {
          "{{instance}}, aborted connects": rate("aborted_connects"),
          "{{instance}}, aborted clients": rate("aborted_clients"),
        }),
        lines("Threads", {
          "{{instance}}, running": now(`${S}threads_running`),
          "{{instance}}, cached": now(`${S}threads_cached`),
          "{{instance}}, cache size": now(`${V}thread_cache_size`),
          "{{instance}}, created per second": rate("threads_created"),
        }),
      ],
    },
    {
      title: "InnoDB",
      panels: [
        lines("Buffer pool pages", { "{{state}}": `sum by (state) (${S}buffer_pool_pages{$of})` }),
        lines(
          "Buffer pool hit ratio",
          {
            "{{instance}}": `1 - ${rate("innodb_buffer_pool_reads")} / (${rate("innodb_buffer_pool_read_requests")} > 0)`,
          },
          "percentunit",
        ),
        lines(
          "Disk I/O",
          {
            "{{instance}}, reads": rate("innodb_data_reads"),
            "{{instance}}, writes": rate("innodb_data_writes"),
            "{{instance}}, fsyncs": rate("innodb_data_fsyncs"),
          },
          "ops",
        ),
        lines("Redo log waits", { "{{instance}}": rate("innodb_log_waits") }, "ops"),
        lines(
          "Row lock waits",
          {
            "{{instance}}": rate("innodb_row_lock_waits"),
            "{{instance}}, wait time (ms)": rate("innodb_row_lock_time"),
          },
          "ops",
        ),
        lines("Table locks", {
          "{{instance}}, waited": rate("table_locks_waited"),
          "{{instance}}, immediate": rate("table_locks_immediate"),
        }),
      ],
    },
    {
      title: "Memory, files and network",
      panels: [
        lines("Temporary tables", {
          "in memory": `sum(${counted("created_tmp_tables")})`,
          "on disk": `sum(${counted("created_tmp_disk_tables")})`,
          files: `sum(${counted("created_tmp_files")})`,
        }),
        lines("Sorts", {
          rows: `sum(${counted("sort_rows")})`,
          "merge passes": `sum(${counted("sort_merge_passes")})`,
          ranges: `sum(${counted("sort_range")})`,
          scans: `sum(${counted("sort_scan")})`,
        }),
        lines(
          "Network",
          { "{{instance}}, in": rate("bytes_received"), "{{instance}}, out": rate("bytes_sent") },
          "Bps",
        ),
        lines("Open files", {
          "{{instance}}": now(`${S}open_files`),
          "{{instance}}, InnoDB": now(`${S}innodb_num_open_files`),
          "{{instance}}, limit": now(`${V}open_files_limit`),
          "{{instance}}, opened per second": rate("opened_files"),
        }),
        lines("Open tables", {
          "{{instance}}": now(`${S}open_tables`),
          "{{instance}}, cache size": now(`${V}table_open_cache`),
          "{{instance}}, opened per second": rate("opened_tables"),
        }),
        lines(
          "Table open cache hit ratio",
          {
            "{{instance}}": `${rate("table_open_cache_hits")} / (${rate("table_open_cache_hits")} + ${rate("table_open_cache_misses")} > 0)`,
          },
          "percentunit",
        ),
        lines("Table definition cache", {
          "{{instance}}": now(`${S}open_table_definitions`),
          "{{instance}}, cache size": now(`${V}table_definition_cache`),
        }),
      ],
    },
    {
      title: "Replication",
      panels: [
        lines("Replication threads running", {
          "{{instance}}, I/O thread": now("mysql_slave_status_replica_io_running"),
          "{{instance}}, SQL thread": now("mysql_slave_status_replica_sql_running"),
        }),
        lines("Replication lag", { "{{instance}}": now("mysql_slave_status_seconds_behind_source") }, "s"),
        lines("Relay log size", { "{{instance}}": now("mysql_slave_status_relay_log_space") }, "bytes"),
        lines("Binary log size", { "{{instance}}": now("mysql_binlog_size_bytes") }, "bytes"),
      ],
    },
  ],
};
