/**
 * Rejects values that MySQL accepts but that break a cluster, for example because no member could become the
 * primary or no replica could connect. `make test-sweep` searches for such values.
 */
import {
  belongsToCharset,
  isKnownCharset,
  isKnownCollation,
  suggestCharset,
  suggestCollation,
} from "../../api/mysql/characterSets";
import { toBareOptionName } from "../../api/mysql/options";
import { getSeriesFeatures, type MysqlSeries } from "../../api/mysql/series";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";

interface HarmfulValueRule {
  readonly name: RegExp;
  /** `getOption` returns the value of another option, by its unprefixed name. */
  readonly isHarmful: (value: string, getOption: (name: string) => string, series: MysqlSeries) => boolean;
  readonly problem: string;
  readonly remedy: string | ((value: string) => string);
}

const isOn = (value: string): boolean => /^(on|1|true)$/i.test(value);

/** The TLS 1.3 cipher suites that every client supports. mysqld supports one more. */
const SUITES = "TLS_AES_128_GCM_SHA256|TLS_AES_256_GCM_SHA384|TLS_CHACHA20_POLY1305_SHA256";
const USABLE_SUITE_LIST = new RegExp(
  `^(TLS_AES_128_CCM_SHA256:)*(${SUITES})(:(${SUITES}|TLS_AES_128_CCM_SHA256))*$`,
);

function listPasswordPlugins(
  { legacyAuthPlugins = {} }: MysqlSeries,
  getOption: (name: string) => string,
): string[] {
  const former = Object.entries(legacyAuthPlugins).filter(
    ([, { enablingOption }]) => enablingOption === undefined || isOn(getOption(enablingOption)),
  );
  return ["caching_sha2_password", "sha256_password", ...former.map(([name]) => name)];
}

/**
 * A policy has up to three factors, of which the first is required. Each factor is a plugin, or `*` with an
 * optional default plugin.
 */
function isValidAuthenticationPolicy(value: string, builtIn: readonly string[]): boolean {
  const plugin = `(${builtIn.join("|")}|authentication_\\w+|auth_socket|mysql_no_login)`;
  const factor = `(${plugin}|\\*(:${plugin})?)`;
  return new RegExp(`^${factor}(,${factor}?){0,2}$`, "i").test(value);
}

const listsAlgorithm = (list: string, algorithm: string): boolean =>
  list.toLowerCase().split(",").includes(algorithm);

/** Replicas that compress their connection always use zlib, which a server allows by default. */
function blocksCompressedReplication(getOption: (name: string) => string): boolean {
  const isCompressed = ["replica", "slave"].some((term) => isOn(getOption(`${term}_compressed_protocol`)));
  return isCompressed && !listsAlgorithm(getOption("protocol_compression_algorithms") || "zlib", "zlib");
}

const HARMFUL_VALUE_RULES: readonly HarmfulValueRule[] = [
  {
    name: /^authentication_policy$/,
    isHarmful: (value, getOption, series) =>
      !isValidAuthenticationPolicy(value.replaceAll(" ", ""), listPasswordPlugins(series, getOption)),
    problem: "must name authentication plugins that this MySQL version provides",
    remedy: "Set caching_sha2_password, or remove it.",
  },
  {
    name: /^default_authentication_plugin$/,
    isHarmful: (value, getOption, series) =>
      !listPasswordPlugins(series, getOption).includes(value.toLowerCase()),
    problem: "must name authentication plugins that this MySQL version provides",
    remedy: "Set caching_sha2_password, or remove it.",
  },
  {
    name: /^default_storage_engine$/,
    isHarmful: (value) => !/^innodb$/i.test(value),
    problem: "must be InnoDB, because other storage engines are disabled",
    remedy: "Remove it.",
  },
  {
    name: /^(default_table_encryption|innodb_redo_log_encrypt|innodb_undo_log_encrypt)$/,
    isHarmful: isOn,
    problem: "requires a keyring",
    remedy: "Remove it, and create a cluster with spec.encryption.",
  },
  {
    name: /^caching_sha2_password_enforce_storage_format$/,
    isHarmful: isOn,
    problem: "would expire every password stored in another format, including those of Porpoise's agents",
    remedy: "Remove it, and use caching_sha2_password_storage_format for new passwords.",
  },
  {
    name: /^thread_handling$/,
    isHarmful: (value) => !/^(one-thread-per-connection|0)$/i.test(value),
    problem: "would allow only one connection at a time",
    remedy: "Remove it.",
  },
  {
    name: /^tls_version$/,
    isHarmful: (value) => !/^TLSv1\.[23](,TLSv1\.[23])*$/i.test(value),
    problem:
      "must name TLSv1.2, TLSv1.3 or both, because mysqld supports no other versions and replication requires TLS",
    remedy: "Set TLSv1.2,TLSv1.3.",
  },
  {
    name: /^tls_ciphersuites$/,
    // With an empty list, a client that offers TLS 1.3 is rejected instead of falling back to TLS 1.2.
    isHarmful: (value, getOption) =>
      value === "" ? !/^TLSv1\.2$/i.test(getOption("tls_version")) : !USABLE_SUITE_LIST.test(value),
    problem: "must list cipher suites that replicas and clients support",
    remedy: "Set TLS_AES_256_GCM_SHA384 or TLS_AES_128_GCM_SHA256.",
  },
  {
    name: /^character_set_(server|filesystem)$/,
    isHarmful: (value) => !isKnownCharset(value),
    problem: "is not a MySQL character set",
    remedy: suggestCharset,
  },
  {
    name: /^collation_server$/,
    isHarmful: (value) => !isKnownCollation(value),
    problem: "is not a MySQL collation",
    remedy: suggestCollation,
  },
  {
    name: /^collation_server$/,
    isHarmful: (value, getOption) => {
      const characterSet = getOption("character_set_server");
      return characterSet !== "" && !belongsToCharset(value, characterSet);
    },
    problem: "does not match character_set_server",
    remedy: "Remove one of the two.",
  },
  {
    name: /^protocol_compression_algorithms$/,
    isHarmful: (value) => !listsAlgorithm(value, "uncompressed"),
    problem: "would reject uncompressed connections, including those of the agents and replicas",
    remedy: "Add uncompressed.",
  },
  {
    // Both options are reported, because either may come from an option file whose line must be ignored.
    name: /^(protocol_compression_algorithms|(replica|slave)_compressed_protocol)$/,
    isHarmful: (_value, getOption) => blocksCompressedReplication(getOption),
    problem: "would stop replication, because compressed replication requires zlib",
    remedy: "Add zlib to protocol_compression_algorithms, or turn off replica_compressed_protocol.",
  },
  {
    name: /^keyring_migration_/,
    isHarmful: (value) => !/^(0|off|false)$/i.test(value),
    problem: "would make mysqld migrate its keys and exit",
    remedy: "Remove it.",
  },
  {
    name: /^ndbcluster$/,
    isHarmful: (value) => !/^(off|0|false)$/i.test(value),
    problem: "would make mysqld wait for NDB Cluster data nodes that do not exist",
    remedy: "Remove it.",
  },
  {
    name: /^default_time_zone$/,
    isHarmful: (value) => !isTimeZone(value),
    problem: "is not a time zone that MySQL recognises",
    remedy: "Use a name such as Europe/Berlin, or an offset such as +02:00.",
  },
];

type Config = Readonly<Record<string, unknown>>;

interface VersionedConfig {
  readonly config: Config;
  readonly version: string | number;
}

export function rejectHarmfulOptionValue(
  path: FieldPath,
  key: string,
  { config, version }: VersionedConfig,
): ValidationProblem[] {
  const [name, text] = [toBareOptionName(key), formatValue(config[key])];
  const getOption = (optionName: string): string =>
    formatValue(Object.entries(config).find(([one]) => toBareOptionName(one) === optionName)?.[1] ?? "");
  const harm = HARMFUL_VALUE_RULES.find(
    (one) => one.name.test(name) && one.isHarmful(text, getOption, getSeriesFeatures(version)),
  );
  if (harm === undefined) return [];
  const remedy = typeof harm.remedy === "string" ? harm.remedy : harm.remedy(text);
  return [rejectField(path, harm.problem, { got: text, remedy })];
}

const formatValue = (value: unknown): string =>
  typeof value === "boolean" ? (value ? "ON" : "OFF") : String(value).trim();

function isTimeZone(text: string): boolean {
  if (/^system$/i.test(text)) return true;
  const offset = /^([+-])(\d{1,2}):([0-5]\d)$/.exec(text);
  if (offset !== null) {
    const minutes = Number(offset[2]) * 60 + Number(offset[3]);
    return minutes <= (offset[1] === "-" ? 13 * 60 + 59 : 14 * 60);
  }
  try {
    return new Intl.DateTimeFormat("en", { timeZone: text }).resolvedOptions().timeZone !== "";
  } catch {
    return false;
  }
}
