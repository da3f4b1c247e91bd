/**
 * Computes the effective `[mysqld]` options and whether a change needs SET GLOBAL or a restart. Admission and
 * the controller share these functions (plan.ts).
 */
import { MYSQL_ADMIN_PORT } from "../wire/agent";
import { getCollationCharset, replaceUtf8Alias } from "../mysql/characterSets";
import { getEnforcedConfigValue } from "../mysql/enforcedOptions";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import {
  canonicaliseOptionName,
  findMysqlOptionInfo,
  findOptionEntry,
  toBareOptionName,
} from "../mysql/options";
import { parseMysqlSize } from "../kinds/quantity";
import {
  BUFFER_POOL_SIZE,
  computeMaxPoolBytes,
  fitPoolSize,
  MIN_DIVIDED_POOL_BYTES,
  POOL_CHUNK_BYTES,
} from "./bufferPool";
import { isPlainFileOption } from "./encryption";
import { deriveMysqlLogOptions } from "./logs";
import { isIgnoredLegacyOption } from "../mysql/reservedOptions";
import { parseBooleanOption, resolveOptionSpellings } from "../mysql/optionSpellings";

/** Maps canonical option names to values in my.cnf notation. */
export type MyCnfOptions = Readonly<Record<string, string>>;

const GIB = 1024 ** 3;
const MIB = 1024 ** 2;

const clamp = (value: number, min: number, max: number) => Math.min(max, Math.max(min, value));
/** The buffer pool grows in chunks, and whole MiB are easier to read in my.cnf. */
const floorToMib = (bytes: number) => Math.floor(bytes / MIB) * MIB;

const computeRedoLogCapacity = (poolBytes: number): string =>
  String(floorToMib(clamp(poolBytes / 2, 64 * MIB, 8 * GIB)));

/**
 * Returns the default options for a container with this much memory. The buffer pool gets half, unless a full
 * pool would then exceed the container's limit. MySQL 9.7's default `temptable_max_ram` of 1 GiB would exceed
 * a small container.
 */
export function computeDefaultOptions(memoryBytes: number, limitBytes = Infinity): MyCnfOptions {
  const pool = floorToMib(clamp(memoryBytes / 2, 32 * MIB, computeMaxPoolBytes(limitBytes)));
  return {
    binlog_expire_logs_seconds: "604800",
    innodb_buffer_pool_size: String(pool),
    innodb_redo_log_capacity: computeRedoLogCapacity(pool),
    max_connections: String(Math.round(clamp((memoryBytes / GIB) * 100, 50, 1000))),
    temptable_max_ram: String(floorToMib(clamp(memoryBytes / 16, 16 * MIB, GIB))),
  };
}

/**
 * InnoDB does not start without enough redo log for `innodb_thread_concurrency`. Admission checks that option
 * against the default for the memory alone, so a small memory limit must not reduce the redo log.
 */
function keepRedoLogForThreads(memoryBytes: number, requested: MyCnfOptions): MyCnfOptions {
  const limitsThreads = Object.entries(requested).some(
    ([name, value]) => toBareOptionName(name) === "innodb_thread_concurrency" && value !== "0",
  );
  return limitsThreads ? { innodb_redo_log_capacity: computeRedoLogCapacity(memoryBytes / 2) } : {};
}

/** Four applier workers and MySQL's default table caches suit a container with up to this much memory. */
const BASE_MEMORY_BYTES = 8 * GIB;

/**
 * Returns the options that grow in proportion to the memory beyond that. All are dynamic, so a change restarts
 * nothing. The workers have a low cap because a failover waits for each of them to stop.
 */
function computeLargeInstanceOptions(memoryBytes: number, requested: MyCnfOptions): MyCnfOptions {
  const factor = memoryBytes / BASE_MEMORY_BYTES;
  if (factor <= 1) return {};
  const scale = (base: number, max: number): string => String(Math.min(max, Math.floor(base * factor)));
  const options = {
    replica_parallel_workers: scale(4, 16),
    table_definition_cache: scale(2_000, 32_000),
    table_open_cache: scale(4_000, 64_000),
  };
  return omitRequested(options, requested);
}

/** With thousands of tables, MySQL's default table caches take a fifth of a container that is limited to 1 GiB. */
function computeSmallLimitOptions(limitBytes: number, requested: MyCnfOptions): MyCnfOptions {
  const tables = Math.floor(1_000 * Math.max(1, limitBytes / GIB));
  if (tables >= 4_000) return {};
  const options = {
    table_definition_cache: String(Math.floor(tables / 2)),
    table_open_cache: String(tables),
  };
  return omitRequested(options, requested);
}

function omitRequested(options: MyCnfOptions, requested: object): MyCnfOptions {
  const named = Object.keys(requested).map((name) => toBareOptionName(name).replace(/^slave_/, "replica_"));
  return Object.fromEntries(Object.entries(options).filter(([name]) => !named.includes(name)));
}

/** A replica that flushes its commits applies at most one transaction for each worker and flush (ADR 150). */
const DURABLE_APPLIER_OPTIONS = { replica_parallel_workers: "32" };

/** Returns the defaults that `failover.durability` replaces. */
export const computeDurabilityOptions = (spec: MysqlOptionSources): MyCnfOptions =>
  spec.topology === "group" || spec.failover?.durability === "process"
    ? {}
    : omitRequested(DURABLE_APPLIER_OPTIONS, collectRequestedOptions(spec));

/** When clients are served an externally issued certificate, members replicate over a separate port. */
export const usesExternalCertificate = ({ tls }: Pick<MySQLClusterSpec, "tls">): boolean =>
  tls?.issuer !== undefined || tls?.secretName !== undefined;

/** Group Replication uses the port from the start, because its members cannot change their addresses. */
export const usesReplicationPort = (spec: Pick<MySQLClusterSpec, "tls" | "topology">): boolean =>
  usesExternalCertificate(spec) || spec.topology === "group";

export interface MysqlOptionSources extends Pick<
  MySQLClusterSpec,
  "config" | "tls" | "logs" | "topology" | "failover" | "encryption"
> {
  /** Options that the controller has read from `spec.configFrom`. */
  readonly fileOptions?: Readonly<Record<string, unknown>>;
}

/** Merges the options implied by the TLS and log settings with the option files and `spec.config`. */
export function collectRequestedOptions({
  config,
  tls,
  logs,
  topology,
  fileOptions,
  encryption,
}: MysqlOptionSources): Readonly<Record<string, unknown>> {
  const requested = Object.entries({ ...fileOptions, ...resolveOptionSpellings(config) }).filter(
    ([key]) => !encryption || !isPlainFileOption(key),
  );
  return {
    ...(tls?.required === true && { require_secure_transport: true }),
    ...(tls?.minVersion === "1.3" && { tls_version: "TLSv1.3" }),
    ...(usesReplicationPort({ tls, topology }) && { admin_port: MYSQL_ADMIN_PORT }),
    ...deriveMysqlLogOptions(logs),
    ...Object.fromEntries(requested.filter(([key, value]) => !findContradictedTlsField(tls, key, value))),
  };
}

/** Returns the field of `spec.tls` that an option would undo. That field wins, so the option is ignored. */
export function findContradictedTlsField(
  tls: MysqlOptionSources["tls"],
  key: string,
  value: unknown,
): "required" | "minVersion" | undefined {
  const name = toBareOptionName(key);
  if (tls?.required === true && name.endsWith("require_secure_transport"))
    return name === "require_secure_transport" && parseBooleanOption(value) ? undefined : "required";
  // An empty list of cipher suites turns off TLS 1.3.
  const isWeaker =
    name === "tls_version" ? /1\.2/.test(String(value)) : name === "tls_ciphersuites" && value === "";
  return tls?.minVersion === "1.3" && isWeaker ? "minVersion" : undefined;
}

/**
 * Returns the options that mysqld gets: the defaults overridden by the user's options, with percentages of
 * the container's memory converted to bytes.
 */
export function computeEffectiveOptions(
  config: Readonly<Record<string, unknown>> = {},
  memoryBytes: number,
  limitBytes = Infinity,
): MyCnfOptions {
  const user = Object.entries(config).map(([name, value]) => {
    const text = renderOptionValue(name, value, memoryBytes);
    return [canonicaliseOptionName(name), getEnforcedConfigValue(name, text) ?? resolveAlias(name, text)];
  });
  const requested = Object.fromEntries(user) as MyCnfOptions;
  const all = {
    ...computeDefaultOptions(memoryBytes, limitBytes),
    ...keepRedoLogForThreads(memoryBytes, requested),
    ...computeLargeInstanceOptions(memoryBytes, requested),
    ...computeSmallLimitOptions(limitBytes, requested),
    ...deriveCharacterSetOption(requested),
    ...requested,
  };
  const fitted = { ...all, ...fitPoolToLayout(all, limitBytes) };
  return Object.fromEntries(Object.entries(fitted).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** SET GLOBAL accepts the alias utf8, but MySQL 9.7 does not start with it. */
const resolveAlias = (name: string, value: string): string =>
  /^(character_set|collation)_/.test(toBareOptionName(name)) ? replaceUtf8Alias(value) : value;

/** With the user's own instances or chunks, InnoDB could round the pool far beyond the limit as it starts. */
function fitPoolToLayout(options: MyCnfOptions, limitBytes: number): MyCnfOptions {
  const [bytes = 0, instances, chunkBytes] = ["size", "instances", "chunk_size"].map((name) =>
    parseMysqlSize(findOptionEntry(options, `innodb_buffer_pool_${name}`)?.value ?? ""),
  );
  if (instances === undefined && chunkBytes === undefined) return {};
  const unitBytes = (chunkBytes || POOL_CHUNK_BYTES) * (bytes < MIN_DIVIDED_POOL_BYTES ? 1 : instances || 1);
  const fitted = fitPoolSize(bytes, unitBytes, computeMaxPoolBytes(limitBytes));
  return fitted === bytes ? {} : { [BUFFER_POOL_SIZE]: String(fitted) };
}

/** Returns the age at which mysqld purges binary logs, or 0 if it never does. */
export function computeBinlogExpiryMs(spec: MysqlOptionSources): number {
  const options = computeEffectiveOptions(collectRequestedOptions(spec), GIB);
  if (parseBooleanOption(options["binlog_expire_logs_auto_purge"]) === false) return 0;
  return 1_000 * Number(toSetGlobalValue(options["binlog_expire_logs_seconds"] ?? "0"));
}

/**
 * SET GLOBAL derives the character set from a collation, but mysqld fails to start with the collation alone.
 */
function deriveCharacterSetOption({ collation_server: collation }: MyCnfOptions): MyCnfOptions {
  return collation === undefined ? {} : { character_set_server: getCollationCharset(collation) };
}

/** Formats a value for my.cnf: a boolean as ON or OFF, and a percentage of memory in bytes. */
export function renderOptionValue(name: string, value: unknown, memoryBytes: number): string {
  if (typeof value === "boolean") return value ? "ON" : "OFF";
  const text = String(value).trim();
  if (isMemoryPercentage(text)) return String(floorToMib((memoryBytes * parseFloat(text)) / 100));
  const { type, range } = findMysqlOptionInfo(name) ?? {};
  if (type !== "int") return text;
  // MySQL prints "unlimited" as 18446744073709551615, which YAML rounds up unless it is quoted.
  const isRoundedUp = range && value === Number(range.max) && BigInt(text) > BigInt(range.max);
  return isRoundedUp ? range.max : normalizeSize(text);
}

/** Converts sizes such as 512Mi (the Kubernetes notation) and 1.5G, because mysqld accepts only 512M. */
function normalizeSize(text: string): string {
  const [, whole = "", part, unit = ""] = /^(\d+)(\.\d+)? ?([KMGTPE])i?B?$/i.exec(text) ?? [];
  if (whole === "") return text;
  const bytes = parseMysqlSize(`1${unit}`) ?? 0;
  return part === undefined ? `${whole}${unit}` : String(Math.floor(Number(whole + part) * bytes));
}

/** Matches a percentage of the container's memory, such as "70%". */
export const isMemoryPercentage = (value: unknown): boolean =>
  typeof value === "string" && /^\s*\d+(\.\d+)?%\s*$/.test(value);

/** Expands a size suffix, because "512M" is valid in an option file but not in SET GLOBAL. */
export function toSetGlobalValue(value: string): string {
  const bytes = /\d[a-z]$/i.test(value) ? parseMysqlSize(value) : undefined;
  // A JavaScript number would print zeros after its 17th digit.
  return bytes === undefined ? value : BigInt(bytes).toString();
}

/** For these options, SET GLOBAL accepts only the default or the current value (measured on 9.7.4). */
const STARTUP_ONLY_OPTIONS: readonly string[] = ["innodb_commit_concurrency"];

/**
 * Returns true if SET GLOBAL can change the option. An unknown option needs a restart, which is slower but
 * always safe.
 */
export function isDynamicOption(name: string): boolean {
  // SET GLOBAL does not support the "loose_" prefix.
  if (name.startsWith("loose_") || STARTUP_ONLY_OPTIONS.includes(name)) return false;
  return findMysqlOptionInfo(name)?.isDynamic === true;
}

/** Returns the options that the agents set online, formatted for SET GLOBAL. */
export function selectDynamicOptions(options: MyCnfOptions): Record<string, string> {
  const online = Object.entries(options).filter(([name]) => isDynamicOption(name));
  return Object.fromEntries(online.map(([name, value]) => [name, toSetGlobalValue(value)]));
}

/**
 * Returns the static options that were changed or removed since mysqld started. The agents reset removed
 * dynamic options to their defaults online (agent/mysqld/config/resetOptions.ts).
 */
export function listOptionsNeedingRestart(started: MyCnfOptions, desired: MyCnfOptions): string[] {
  const names = new Set([...Object.keys(started), ...Object.keys(desired)]);
  const read = (options: MyCnfOptions, name: string): string | undefined =>
    options[name] && resolveAlias(name, options[name]);
  return [...names]
    .filter((name) => !isDynamicOption(name) && read(started, name) !== read(desired, name))
    .filter((name) => desired[name] !== undefined || !isIgnoredLegacyOption(name))
    .sort();
}
