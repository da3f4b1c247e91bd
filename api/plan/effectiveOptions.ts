/**
 * Computes the effective `[mysqld]` options and whether a change needs SET GLOBAL or a restart. Admission and
 * the controller share these functions (plan.ts).
 */
import { ADMIN_PORT } from "../wire/agent";
import { enforcedInFile } from "../mysql/enforcedOptions";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import { canonicalOption, optionInfo } from "../mysql/options";
import { parseMysqlSize } from "../kinds/quantity";
import { logOptions } from "./logs";
import { isLeftOut } from "../mysql/reserved";

/** Maps canonical option names to values in my.cnf notation. */
export type Options = Readonly<Record<string, string>>;

const GIB = 1024 ** 3;
const MIB = 1024 ** 2;

const clamp = (value: number, least: number, most: number) => Math.min(most, Math.max(least, value));
/** The buffer pool grows in chunks, and whole MiB are easier to read in my.cnf. */
const wholeMib = (bytes: number) => Math.floor(bytes / MIB) * MIB;

/**
 * Returns the default options for a container with this much memory. The buffer pool gets half, which leaves
 * enough for connections, the performance schema and the agent. MySQL 9.7's default `temptable_max_ram` of 1
 * GiB would exceed a small container.
 */
export function defaults(memoryBytes: number): Options {
  const pool = wholeMib(clamp(memoryBytes / 2, 32 * MIB, Infinity));
  return {
    binlog_expire_logs_seconds: "604800",
    innodb_buffer_pool_size: String(pool),
    innodb_redo_log_capacity: String(wholeMib(clamp(pool / 2, 64 * MIB, 8 * GIB))),
    max_connections: String(Math.round(clamp((memoryBytes / GIB) * 100, 50, 1000))),
    temptable_max_ram: String(wholeMib(clamp(memoryBytes / 16, 16 * MIB, GIB))),
  };
}

/** When clients are served an externally issued certificate, members replicate over a separate port. */
export const isCertified = ({ tls }: Pick<MySQLClusterSpec, "tls">): boolean =>
  tls?.issuer !== undefined || tls?.secretName !== undefined;

/** Group Replication uses the port from the start, because its members cannot change their addresses. */
export const hasEntrance = (spec: Pick<MySQLClusterSpec, "tls" | "topology">): boolean =>
  isCertified(spec) || spec.topology === "group";

/** The inputs that set MySQL options. */
export interface Asked extends Pick<MySQLClusterSpec, "config" | "tls" | "logs" | "topology"> {
  /** Options that the controller has read from `spec.configFrom`. */
  readonly fileOptions?: Readonly<Record<string, unknown>>;
}

/** Merges the options implied by the TLS and log settings with the option files and `spec.config`. */
export function configOf({
  config,
  tls,
  logs,
  topology,
  fileOptions,
}: Asked): Readonly<Record<string, unknown>> {
  return {
    ...(tls?.required === true && { require_secure_transport: true }),
    ...(tls?.minVersion === "1.3" && { tls_version: "TLSv1.3" }),
    ...(hasEntrance({ tls, topology }) && { admin_port: ADMIN_PORT }),
    ...logOptions(logs),
    ...fileOptions,
    ...config,
  };
}

/**
 * Returns the options that mysqld gets: the defaults overridden by the user's options, with percentages of
 * the container's memory converted to bytes.
 */
export function effective(config: Readonly<Record<string, unknown>> = {}, memoryBytes: number): Options {
  const user = Object.entries(config).map(([name, value]) => {
    const text = rendered(name, value, memoryBytes);
    return [canonicalOption(name), enforcedInFile(name, text) ?? text];
  });
  const asked = Object.fromEntries(user) as Options;
  const all = { ...defaults(memoryBytes), ...characterSet(asked), ...asked };
  return Object.fromEntries(Object.entries(all).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * SET GLOBAL derives the character set from a collation, but mysqld fails to start with the collation alone.
 */
function characterSet({ collation_server: collation }: Options): Options {
  return collation === undefined ? {} : { character_set_server: characterSetOf(collation) };
}

/** For example, returns utf8mb4 for utf8mb4_bin. */
export const characterSetOf = (collation: string): string =>
  (collation.toLowerCase().split("_")[0] ?? "").replace(/^utf8$/, "utf8mb3");

/** Formats a value for my.cnf: a boolean as ON or OFF, and a percentage of memory in bytes. */
export function rendered(name: string, value: unknown, memoryBytes: number): string {
  if (typeof value === "boolean") return value ? "ON" : "OFF";
  const text = String(value).trim();
  if (isShare(text)) return String(wholeMib((memoryBytes * parseFloat(text)) / 100));
  return optionInfo(name)?.type === "int" ? wholeSize(text) : text;
}

/** Converts sizes such as 512Mi (the Kubernetes notation) and 1.5G, because mysqld accepts only 512M. */
function wholeSize(text: string): string {
  const [, whole = "", part, unit = ""] = /^(\d+)(\.\d+)? ?([KMGTPE])i?B?$/i.exec(text) ?? [];
  if (whole === "") return text;
  const bytes = parseMysqlSize(`1${unit}`) ?? 0;
  return part === undefined ? `${whole}${unit}` : String(Math.floor(Number(whole + part) * bytes));
}

/** Matches a percentage of the container's memory, such as "70%". */
export const isShare = (value: unknown): boolean =>
  typeof value === "string" && /^\s*\d+(\.\d+)?%\s*$/.test(value);

/** Expands a size suffix, because "512M" is valid in an option file but not in SET GLOBAL. */
export function sqlValue(value: string): string {
  const bytes = /\d[a-z]$/i.test(value) ? parseMysqlSize(value) : undefined;
  // A JavaScript number would print zeros after its 17th digit.
  return bytes === undefined ? value : BigInt(bytes).toString();
}

/** For these options, SET GLOBAL accepts only the default or the current value (measured on 9.7.4). */
const ONLY_AT_START: readonly string[] = ["innodb_commit_concurrency"];

/**
 * Returns true if SET GLOBAL can change the option. An unknown option needs a restart, which is slower but
 * always safe.
 */
export function isDynamic(name: string): boolean {
  // SET GLOBAL does not support the "loose_" prefix.
  if (name.startsWith("loose_") || ONLY_AT_START.includes(name)) return false;
  return optionInfo(name)?.online === true;
}

/** Returns the options that the agents set online, formatted for SET GLOBAL. */
export function onlineOptions(options: Options): Record<string, string> {
  const online = Object.entries(options).filter(([name]) => isDynamic(name));
  return Object.fromEntries(online.map(([name, value]) => [name, sqlValue(value)]));
}

/**
 * Returns the static options that were changed or removed since mysqld started. The agents reset removed
 * dynamic options to their defaults online (agent/mysqld/takenBack.ts).
 */
export function restartNeeded(started: Options, wanted: Options): string[] {
  const names = new Set([...Object.keys(started), ...Object.keys(wanted)]);
  return [...names]
    .filter((name) => !isDynamic(name) && started[name] !== wanted[name])
    .filter((name) => wanted[name] !== undefined || !isLeftOut(name))
    .sort();
}
