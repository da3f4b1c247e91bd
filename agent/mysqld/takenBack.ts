/**
 * Resets options that are no longer specified, whether they were set at startup or at run time. Otherwise a
 * removed option would stay in effect until the next restart, and members would differ.
 *
 * mysqld itself reports which options were set, so it does not matter which agent set them.
 */
import { CLONE_BANDWIDTH_OPTION } from "../../api/mysql/clone";
import { canonicalOption, optionInfo } from "../../api/mysql/options";
import { isReserved } from "../../api/mysql/reserved";
import { SERIES } from "../../api/mysql/series";
import { DEFAULTS, ONLINE_DEFAULTS } from "./config";
import type { Row, Session } from "./session";

const LIMIT_MS = 5_000;

/** This also works with `performance_schema=OFF`. Only the agents may run SET GLOBAL. */
const TOLD =
  "SELECT variable_name name, variable_source source FROM performance_schema.variables_info WHERE variable_source IN ('DYNAMIC', 'EXPLICIT')";

/** The agent's own code sets and resets these. */
const ELSEWHERE: readonly string[] = [
  ...[CLONE_BANDWIDTH_OPTION, "clone_max_concurrency", "clone_valid_donor_list"],
  ...["clone_ssl_ca", "clone_ssl_cert", "clone_ssl_key"],
  ...SERIES.flatMap(({ online = {} }) => Object.keys(online)),
  ...["event_scheduler", "innodb_log_checksums", "max_binlog_cache_size", "max_binlog_size"],
];

/** For these options, DEFAULT means the value that mysqld was started with (measured on 9.7.4). */
const BY_VALUE: Readonly<Record<string, string>> = {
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

const OURS: Readonly<Record<string, string>> = { ...DEFAULTS, ...ONLINE_DEFAULTS };

/** An undefined value stands for MySQL's default. */
export type OnlineValues = Readonly<Record<string, string | undefined>>;

export interface Asked {
  /** The desired options. */
  readonly wanted: OnlineValues;
  /** The user's my.cnf that mysqld was started with. */
  readonly started: string;
}

/** Returns the reset value of each option that is set but not desired. @throws the server's error */
export async function takenBack(session: Pick<Session, "query">, asked: Asked): Promise<OnlineValues> {
  return unasked(await session.query(TOLD, LIMIT_MS), asked);
}

/** `setVariables` is the result of SET_VARIABLES_QUERY. */
export function unasked(told: readonly Row[], { wanted, started }: Asked): OnlineValues {
  const written = namesIn(started);
  const present = new Set(Object.keys(wanted).map(oneName));
  // Setting the character set also sets the collation.
  if (present.has("character_set_server")) present.add("collation_server");
  const names = told
    .filter(({ name, source }) => source === "DYNAMIC" || written.has(String(name)))
    .map(({ name }) => String(name))
    .filter((name) => optionInfo(name)?.online === true && !isReserved(name) && !ELSEWHERE.includes(name))
    .filter((name) => !present.has(oneName(name)) && !written.has(`loose_${name}`));
  return Object.fromEntries(names.map((name) => [name, OURS[oneName(name)] ?? BY_VALUE[name]]));
}

const namesIn = (config: string): ReadonlySet<string> =>
  new Set(config.split("\n").map((line) => canonicalOption(line.split("=")[0] ?? "")));

/** An option with the `loose_` prefix is changed or reset only by a restart. */
export const isLoose = (config: string, name: string): boolean => namesIn(config).has(`loose_${name}`);

/** MySQL has two names for many options, and reports both. */
const oneName = (name: string): string => name.replaceAll("slave", "replica").replaceAll("master", "source");
