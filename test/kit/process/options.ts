/** Options for mysqlds and agents that share two cores with a test. */

/**
 * A small server that starts quickly (mysql.md, Test servers). performance_schema stays on, because the agent
 * reads clone progress from it.
 */
export const SMALL_MYSQLD_OPTIONS = {
  user: "root",
  innodb_redo_log_capacity: "16M",
  innodb_buffer_pool_size: "16M",
  max_connections: "100",
  table_open_cache: "64",
  auto_generate_certs: "OFF",
};

/**
 * For tests that do not measure failure detection. On a busy machine, agents stall for longer than the
 * default timeouts, and the resulting election would disturb the test.
 */
export const RELAXED_FAILOVER_TIMING = {
  timing: { heartbeatMs: 200, electionTimeoutMs: 4_000 },
  env: { PORPOISE_PEER_TIMEOUT_MS: "2000" },
};
