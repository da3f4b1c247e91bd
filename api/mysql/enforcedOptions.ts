/**
 * Options that users may set, but whose unsafe values Porpoise overrides. Those values have no benefit, and
 * could make fencing miss a writer, break replication or delay a failover. All of these options are dynamic,
 * so existing clusters are corrected without a restart. Pure.
 */
import { toBareOptionName } from "./options";
import { parseMysqlSize } from "../kinds/quantity";

interface EnforcedOption {
  readonly value: string;
  /**
   * Makes `value` a maximum or a minimum. Values within the bound are allowed, as is 0, which disables the
   * setting.
   */
  readonly bound?: "max" | "min";
  readonly reason: string;
  /** my.cnf keeps the user's value, and the agents enforce this one at run time. */
  readonly isSetByAgents?: true;
}

const REPLICA_PACKET_SIZE: EnforcedOption = {
  value: "1073741824",
  reason: "a replica stops at any row that exceeds this limit",
};

/**
 * A replica starts its workers one at a time after each failover. On a busy machine with 9.7.4, 1,024 workers
 * took 10 to 40 s, and four took 0.1 s.
 */
const MAX_APPLIER_WORKERS: EnforcedOption = {
  value: "64",
  bound: "max",
  reason: "more workers delay every failover",
};

/**
 * A member that was down or was just cloned needs the logs written since. Without them it is cloned
 * repeatedly.
 */
const MIN_BINLOG_RETENTION: EnforcedOption = {
  value: "600",
  bound: "min",
  reason: "a member that was offline needs the binary logs to catch up",
};

/** A donor rejects a clone if the value is smaller (error 3957). */
const MIN_PACKET_SIZE: EnforcedOption = {
  value: "2097152",
  bound: "min",
  reason: "cloning a member fails with a smaller value",
};

/**
 * When mysqld starts with ON, crash recovery stops at redo that was written with OFF, which loses commits and
 * whole tables (measured on 9.7.4). A server that last started with OFF must therefore start with OFF again
 * (agent/mysqld/config/redoChecksums.ts).
 */
const REDO_CHECKSUMS: EnforcedOption = {
  value: "ON",
  reason: "a crash could lose commits",
  isSetByAgents: true,
};

const ENFORCED: Readonly<Record<string, EnforcedOption>> = {
  binlog_expire_logs_seconds: MIN_BINLOG_RETENTION,
  innodb_log_checksums: REDO_CHECKSUMS,
  max_allowed_packet: MIN_PACKET_SIZE,
  // With ON, the process list omits sessions for which the performance schema has no capacity.
  performance_schema_show_processlist: {
    value: "OFF",
    reason: "the agents need a complete process list to find writing sessions",
  },
  replica_max_allowed_packet: REPLICA_PACKET_SIZE,
  replica_parallel_workers: MAX_APPLIER_WORKERS,
  slave_max_allowed_packet: REPLICA_PACKET_SIZE,
  slave_parallel_workers: MAX_APPLIER_WORKERS,
};

/** Returns the value that replaces `value` in my.cnf, or undefined if it is not replaced. */
export function getEnforcedConfigValue(option: string, value: string): string | undefined {
  const enforced = findEnforcedOption(option, value);
  return enforced?.isSetByAgents === true ? undefined : enforced?.value;
}

/** Returns the override and its reason, or undefined if `value` (in my.cnf syntax) is allowed. */
export function findEnforcedOption(option: string, value: string): EnforcedOption | undefined {
  const enforced = ENFORCED[toBareOptionName(option)];
  if (enforced === undefined || normaliseValue(enforced.value) === normaliseValue(value)) return undefined;
  const [requested, bound] = [Number(normaliseValue(value)), Number(enforced.value)];
  if (enforced.bound === "max") return requested > bound ? enforced : undefined;
  if (enforced.bound === "min") return requested > 0 && requested < bound ? enforced : undefined;
  return enforced;
}

/** Converts booleans to 1 or 0, and sizes to bytes. */
function normaliseValue(value: string): string {
  if (/^(on|true)$/i.test(value)) return "1";
  if (/^(off|false)$/i.test(value)) return "0";
  return String(parseMysqlSize(value) ?? value);
}
