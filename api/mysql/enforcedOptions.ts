/**
 * Options that users may set, but whose unsafe values Porpoise overrides. Those values have no benefit, and
 * could make fencing miss a writer, break replication or delay a failover. All of these options are dynamic,
 * so existing clusters are corrected without a restart. Pure.
 */
import { bareOption } from "./options";
import { parseMysqlSize } from "../kinds/quantity";

interface Enforced {
  readonly value: string;
  /**
   * Makes `value` a maximum or a minimum. Values within the bound are allowed, as is 0, which disables the
   * setting.
   */
  readonly bound?: "most" | "least";
  readonly why: string;
  /** my.cnf keeps the user's value, and the agents enforce this one at run time. */
  readonly byAgents?: true;
}

const LARGEST: Enforced = { value: "1073741824", why: "a replica stops at any row that exceeds this limit" };

/**
 * A replica starts its workers one at a time after each failover. On a busy machine with 9.7.4, 1,024 workers
 * took 10 to 40 s, and four took 0.1 s.
 */
const WORKERS: Enforced = { value: "64", bound: "most", why: "more workers delay every failover" };

/**
 * A member that was down or was just cloned needs the logs written since. Without them it is cloned
 * repeatedly.
 */
const KEPT: Enforced = {
  value: "600",
  bound: "least",
  why: "a member that was offline needs the binary logs to catch up",
};

/** A donor rejects a clone if the value is smaller (error 3957). */
const PACKET: Enforced = {
  value: "2097152",
  bound: "least",
  why: "cloning a member fails with a smaller value",
};

/**
 * When mysqld starts with ON, crash recovery stops at redo that was written with OFF, which loses commits and
 * whole tables (measured on 9.7.4). A server that last started with OFF must therefore start with OFF again
 * (agent/mysqld/redoChecksums.ts).
 */
const CHECKED: Enforced = { value: "ON", why: "a crash could lose commits", byAgents: true };

const ENFORCED: Readonly<Record<string, Enforced>> = {
  binlog_expire_logs_seconds: KEPT,
  innodb_log_checksums: CHECKED,
  max_allowed_packet: PACKET,
  // With ON, the process list omits sessions for which the performance schema has no capacity.
  performance_schema_show_processlist: {
    value: "OFF",
    why: "the agents need a complete process list to find writing sessions",
  },
  replica_max_allowed_packet: LARGEST,
  replica_parallel_workers: WORKERS,
  slave_max_allowed_packet: LARGEST,
  slave_parallel_workers: WORKERS,
};

/** Returns the value that replaces `value` in my.cnf, or undefined if it is not replaced. */
export function enforcedInFile(option: string, value: string): string | undefined {
  const held = enforcedValue(option, value);
  return held?.byAgents === true ? undefined : held?.value;
}

/** Returns the override and its reason, or undefined if `value` (in my.cnf syntax) is allowed. */
export function enforcedValue(option: string, value: string): Enforced | undefined {
  const held = ENFORCED[bareOption(option)];
  if (held === undefined || plain(held.value) === plain(value)) return undefined;
  const [asked, bound] = [Number(plain(value)), Number(held.value)];
  if (held.bound === "most") return asked > bound ? held : undefined;
  if (held.bound === "least") return asked > 0 && asked < bound ? held : undefined;
  return held;
}

/** Converts booleans to 1 or 0, and sizes to bytes. */
function plain(value: string): string {
  if (/^(on|true)$/i.test(value)) return "1";
  if (/^(off|false)$/i.test(value)) return "0";
  return String(parseMysqlSize(value) ?? value);
}
