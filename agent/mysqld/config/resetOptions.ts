/**
 * Resets options that are no longer specified, whether they were set at startup or at run time. Otherwise a
 * removed option would stay in effect until the next restart, and members would differ.
 *
 * mysqld itself reports which options were set, so it does not matter which agent set them.
 */
import { CLONE_BANDWIDTH_OPTION } from "../../../api/mysql/clone";
import { canonicaliseOptionName, findMysqlOptionInfo } from "../../../api/mysql/options";
import { isReservedOption } from "../../../api/mysql/reservedOptions";
import { MYSQL_SERIES } from "../../../api/mysql/series";
import { MYSQL_OPTION_DEFAULTS, DYNAMIC_OPTION_DEFAULTS } from "./config";
import type { SqlRow, MysqlSession } from "../connections/session";

const QUERY_TIMEOUT_MS = 5_000;

/** This also works with `performance_schema=OFF`. Only the agents may run SET GLOBAL. */
const SET_VARIABLES_QUERY =
  "SELECT variable_name name, variable_source source FROM performance_schema.variables_info WHERE variable_source IN ('DYNAMIC', 'EXPLICIT')";

/** The agent's own code sets and resets these. */
const MANAGED_ELSEWHERE: readonly string[] = [
  ...[CLONE_BANDWIDTH_OPTION, "clone_max_concurrency", "clone_valid_donor_list"],
  ...["clone_ssl_ca", "clone_ssl_cert", "clone_ssl_key"],
  ...MYSQL_SERIES.flatMap(({ runtimeDefaults = {} }) => Object.keys(runtimeDefaults)),
  ...["event_scheduler", "innodb_log_checksums", "max_binlog_cache_size", "max_binlog_size"],
];

/** For these options, DEFAULT means the value that mysqld was started with (measured on 9.7.4). */
const EXPLICIT_DEFAULTS: Readonly<Record<string, string>> = {
  character_set_filesystem: "binary",
  character_set_server: "utf8mb4",
  collation_server: "utf8mb4_0900_ai_ci",
  default_storage_engine: "InnoDB",
  default_tmp_storage_engine: "InnoDB",
  // DEFAULT would be twice the innodb_io_capacity at startup.
  innodb_io_capacity_max: "20000",
  lc_messages: "en_US",
  lc_time_names: "en_US",
};

const OPERATOR_DEFAULTS: Readonly<Record<string, string>> = {
  ...MYSQL_OPTION_DEFAULTS,
  ...DYNAMIC_OPTION_DEFAULTS,
};

/** An undefined value stands for MySQL's default. */
export type DynamicOptionValues = Readonly<Record<string, string | undefined>>;

export interface OptionResetInput {
  readonly desiredOptions: DynamicOptionValues;
  readonly startupConfig: string;
}

/** Returns the reset value of each option that is set but not desired. @throws the server's error */
export async function queryOptionsToReset(
  session: Pick<MysqlSession, "query">,
  input: OptionResetInput,
): Promise<DynamicOptionValues> {
  return selectOptionsToReset(await session.query(SET_VARIABLES_QUERY, QUERY_TIMEOUT_MS), input);
}

/** `setVariables` is the result of SET_VARIABLES_QUERY. */
export function selectOptionsToReset(
  setVariables: readonly SqlRow[],
  { desiredOptions, startupConfig }: OptionResetInput,
): DynamicOptionValues {
  const written = parseOptionNames(startupConfig);
  const present = new Set(Object.keys(desiredOptions).map(normaliseAlias));
  // Setting the character set also sets the collation.
  if (present.has("character_set_server")) present.add("collation_server");
  const names = setVariables
    .filter(({ name, source }) => source === "DYNAMIC" || written.has(String(name)))
    .map(({ name }) => String(name))
    .filter(
      (name) =>
        findMysqlOptionInfo(name)?.isDynamic === true &&
        !isReservedOption(name) &&
        !MANAGED_ELSEWHERE.includes(name),
    )
    .filter((name) => !present.has(normaliseAlias(name)) && !written.has(`loose_${name}`));
  return Object.fromEntries(
    names.map((name) => [name, OPERATOR_DEFAULTS[normaliseAlias(name)] ?? EXPLICIT_DEFAULTS[name]]),
  );
}

const parseOptionNames = (config: string): ReadonlySet<string> =>
  new Set(config.split("\n").map((line) => canonicaliseOptionName(line.split("=")[0] ?? "")));

/** An option with the `loose_` prefix is changed or reset only by a restart. */
export const isOptionSetAsLoose = (config: string, name: string): boolean =>
  parseOptionNames(config).has(`loose_${name}`);

/** MySQL has two names for many options, and reports both. */
const normaliseAlias = (name: string): string =>
  name.replaceAll("slave", "replica").replaceAll("master", "source");
