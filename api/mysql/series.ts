/**
 * MySQL's long-term support series, oldest first, with the differences between them. A new series is a new
 * row, whatever its number (series after 9.7 are numbered by year). Code that builds a statement or a my.cnf
 * reads the row instead of comparing versions. Pure.
 */
export interface MysqlSeries {
  /** "9.7" */
  readonly name: string;
  /** Whether admission accepts the series. Unsupported series are listed only to define upgrade paths. */
  readonly supported: boolean;
  /** The patch version for which this release of Porpoise publishes an image, if any. */
  readonly shippedVersion?: string;
  /** The last day of Oracle's support, including extended support. */
  readonly endOfLife: string;
  /**
   * The privileges needed to create views and stored programs with any definer, including a nonexistent one.
   */
  readonly definerPrivileges: readonly string[];
  /** Whether an account that may set any definer may also set a nonexistent one, with at most a warning. */
  readonly allowsMissingDefiners?: boolean;
  /**
   * Authentication plugins that later series removed. `enablingOption` is the option that enables one, if that is needed.
   */
  readonly legacyAuthPlugins?: Readonly<Record<string, { readonly enablingOption?: string }>>;
  /** The statement that deletes the server's binary logs and GTID history. */
  readonly resetBinlogSql: string;
  /** Column types that only later series have. */
  readonly lacksTypes?: readonly string[];
  /**
   * A TIME value with more hours than this is altered when stored in JSON. Absent if the series has no such
   * limit.
   */
  readonly jsonHoursMax?: number;
  /** Of two accounts whose hosts are in CIDR notation, a client gets the wider one. Seen in 8.0.33 and 8.4.2. */
  readonly prefersWiderCidr?: boolean;
  /** After COM_CHANGE_USER, the previous account's roles stay active. Seen in 8.4.2. */
  readonly keepsRolesOnUserChange?: boolean;
  /** Variables that are set on the running server unless the user configures them. */
  readonly runtimeDefaults?: Readonly<Record<string, string>>;
}

/**
 * MySQL 8.2 split one privilege into two. `since` is that version in the format of a versioned SQL comment.
 */
export const DEFINER_PRIVILEGES = {
  before: "SET_USER_ID",
  since: 80_200,
  now: ["SET_ANY_DEFINER", "ALLOW_NONEXISTENT_DEFINER"],
} as const;

const BEFORE_9 = {
  lacksTypes: ["vector"],
  jsonHoursMax: 31,
  prefersWiderCidr: true,
  keepsRolesOnUserChange: true,
};
const SINCE_8_4 = {
  definerPrivileges: DEFINER_PRIVILEGES.now,
  resetBinlogSql: "RESET BINARY LOGS AND GTIDS",
};

export const MYSQL_SERIES: readonly MysqlSeries[] = [
  {
    name: "8.0",
    supported: true,
    endOfLife: "2026-04-30",
    ...BEFORE_9,
    definerPrivileges: [DEFINER_PRIVILEGES.before],
    allowsMissingDefiners: true,
    resetBinlogSql: "RESET MASTER",
    legacyAuthPlugins: { mysql_native_password: {} },
    // 8.4 and later always do this. Otherwise replicas parallelise only transactions that committed together.
    runtimeDefaults: { binlog_transaction_dependency_tracking: "WRITESET" },
  },
  {
    name: "8.4",
    supported: true,
    endOfLife: "2032-04-30",
    ...BEFORE_9,
    ...SINCE_8_4,
    legacyAuthPlugins: { mysql_native_password: { enablingOption: "mysql_native_password" } },
  },
  { name: "9.7", supported: true, shippedVersion: "9.7.4", endOfLife: "2034-04-21", ...SINCE_8_4 },
];

export const findMysqlSeries = (name: string, table = MYSQL_SERIES): MysqlSeries | undefined =>
  table.find((series) => series.name === name);

/** Accepts a version from a spec or as a server reports it. An unknown series is treated as the newest. */
export const getSeriesFeatures = (version: string | number): MysqlSeries => {
  const [name = ""] = /^\d+\.\d+/.exec(String(version)) ?? [];
  return findMysqlSeries(name) ?? (MYSQL_SERIES.at(-1) as MysqlSeries);
};

/**
 * Returns the only series to which this one can be upgraded, or undefined for the newest or an unknown
 * series.
 */
export function findNextSeries(name: string, table = MYSQL_SERIES): string | undefined {
  const at = table.findIndex((series) => series.name === name);
  return at < 0 ? undefined : table[at + 1]?.name;
}

/**
 * Returns the series through which an upgrade must pass, in order, because MySQL cannot skip a long-term
 * series. The list is empty for a direct upgrade, a downgrade or an unknown series.
 */
export function listIntermediateSeries(
  before: string,
  after: string,
  table = MYSQL_SERIES,
): readonly string[] {
  const [from, to] = [before, after].map((name) => table.findIndex((series) => series.name === name));
  if (from === undefined || to === undefined || from < 0 || to < 0) return [];
  return table.slice(from + 1, Math.max(to, from + 1)).map(({ name }) => name);
}

const END_OF_LIFE_WARNING_DAYS = 180;

/** Returns whether the series is supported, close to its end of life, or past it. */
export function getSeriesSupportStatus(
  name: string,
  now: Date,
  table = MYSQL_SERIES,
): "supported" | "ending" | "ended" {
  const endOfLife = findMysqlSeries(name, table)?.endOfLife;
  if (endOfLife === undefined) return "supported";
  const days = (Date.parse(endOfLife) - now.getTime()) / 86_400_000 + 1;
  if (days <= 0) return "ended";
  return days <= END_OF_LIFE_WARNING_DAYS ? "ending" : "supported";
}
