/**
 * The `[mysqld]` options that a mysqld gets, and what a change of them needs: nothing, SET GLOBAL, or a
 * restart. Pure. Admission announces by these functions, the controller acts by them (plan.ts).
 */
import { ADMIN_PORT } from "../wire/agent";
import { enforcedInFile } from "../mysql/enforcedOptions";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import { canonicalOption, optionInfo } from "../mysql/options";
import { parseMysqlSize } from "../kinds/quantity";
import { logOptions } from "./logs";
import { isLeftOut } from "../mysql/reserved";

/** Canonical name → value as my.cnf has it. */
export type Options = Readonly<Record<string, string>>;

const GIB = 1024 ** 3;
const MIB = 1024 ** 2;

const clamp = (value: number, least: number, most: number) => Math.min(most, Math.max(least, value));
/** The buffer pool grows in chunks; whole MiB read better in my.cnf. */
const wholeMib = (bytes: number) => Math.floor(bytes / MIB) * MIB;

/**
 * Defaults for a container of so much memory. Half for the buffer pool leaves room for connections, the
 * performance schema and the agent. `temptable_max_ram` is 1 GiB in MySQL 9.7: more than a small container
 * has.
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

/** Whether clients are shown a certificate of others: then members have an entrance of their own. */
export const isCertified = ({ tls }: Pick<MySQLClusterSpec, "tls">): boolean =>
  tls?.issuer !== undefined || tls?.secretName !== undefined;

/** A group has it from its first day: its members cannot change the address by which they know each other. */
export const hasEntrance = (spec: Pick<MySQLClusterSpec, "tls" | "topology">): boolean =>
  isCertified(spec) || spec.topology === "group";

/** What asks for options. */
export interface Asked extends Pick<MySQLClusterSpec, "config" | "tls" | "logs" | "topology"> {
  /** Of `spec.configFrom`, as the controller has read them. */
  readonly fileOptions?: Readonly<Record<string, unknown>>;
}

/** The options that a spec asks for: those of its own words for TLS and logs, of its files, and `config`. */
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
 * Options as mysqld gets them: defaults, the user's over them, percentages of the container's memory
 * resolved.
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
 * SET GLOBAL takes a collation with its character set; a mysqld that starts ends where it is told the
 * collation alone.
 */
function characterSet({ collation_server: collation }: Options): Options {
  return collation === undefined ? {} : { character_set_server: characterSetOf(collation) };
}

/** utf8mb4_bin is one of utf8mb4. */
export const characterSetOf = (collation: string): string =>
  (collation.toLowerCase().split("_")[0] ?? "").replace(/^utf8$/, "utf8mb3");

/** An option's value as my.cnf has it: a switch as ON or OFF, a share as so much of the memory, in bytes. */
export function rendered(name: string, value: unknown, memoryBytes: number): string {
  if (typeof value === "boolean") return value ? "ON" : "OFF";
  const text = String(value).trim();
  if (isShare(text)) return String(wholeMib((memoryBytes * parseFloat(text)) / 100));
  return optionInfo(name)?.type === "int" ? wholeSize(text) : text;
}

/** mysqld knows 512M and nothing else; people write 512Mi, as everywhere in Kubernetes, and 1.5G. */
function wholeSize(text: string): string {
  const [, whole = "", part, unit = ""] = /^(\d+)(\.\d+)? ?([KMGTPE])i?B?$/i.exec(text) ?? [];
  if (whole === "") return text;
  const bytes = parseMysqlSize(`1${unit}`) ?? 0;
  return part === undefined ? `${whole}${unit}` : String(Math.floor(Number(whole + part) * bytes));
}

/** "70%": of the container's memory. */
export const isShare = (value: unknown): boolean =>
  typeof value === "string" && /^\s*\d+(\.\d+)?%\s*$/.test(value);

/** As SET GLOBAL takes it: "512M" is an option file's spelling only. */
export function sqlValue(value: string): string {
  const bytes = /\d[a-z]$/i.test(value) ? parseMysqlSize(value) : undefined;
  // A number itself prints zeros behind its 17th digit.
  return bytes === undefined ? value : BigInt(bytes).toString();
}

/** SET GLOBAL takes their default alone, or nothing but what they are (measured, 9.7.4). */
const ONLY_AT_START: readonly string[] = ["innodb_commit_concurrency"];

/**
 * True when SET GLOBAL changes the option. One we do not know waits for a restart: never wrong, only slower.
 */
export function isDynamic(name: string): boolean {
  // SET GLOBAL knows no "loose_".
  if (name.startsWith("loose_") || ONLY_AT_START.includes(name)) return false;
  return optionInfo(name)?.online === true;
}

/** Options the agents set online, as SET GLOBAL takes them. */
export function onlineOptions(options: Options): Record<string, string> {
  const online = Object.entries(options).filter(([name]) => isDynamic(name));
  return Object.fromEntries(online.map(([name, value]) => [name, sqlValue(value)]));
}

/**
 * Options that a mysqld started with `started` takes only at its next start: static ones that differ, also
 * those that were removed. The agents bring the others back to their defaults while mysqld runs
 * (agent/mysqld/takenBack.ts).
 */
export function restartNeeded(started: Options, wanted: Options): string[] {
  const names = new Set([...Object.keys(started), ...Object.keys(wanted)]);
  return [...names]
    .filter((name) => !isDynamic(name) && started[name] !== wanted[name])
    .filter((name) => wanted[name] !== undefined || !isLeftOut(name))
    .sort();
}
