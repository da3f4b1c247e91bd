/** Checks whether a server can be migrated, and reports each blocker with its fix. */
import { escapeId } from "mysql2";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { describeAffected, hashFunctionsInTables } from "../../api/mysql/gone";
import { compareSeries } from "../../api/mysql/versions";
import type { Destination, MoveInConfig } from "../../api/wire/outside";
import { formatCount } from "../../lib/formatCount";
import { comesAlong } from "./otherDatabases";
import { PROVIDER_VARIABLES, providerOf } from "./providers";
import { isMariadb, type OutsideServer } from "./server";

export interface Facts {
  readonly variables: Readonly<Record<string, string>>;
  /** The output of SHOW GRANTS. */
  readonly grants: readonly string[];
  readonly tables: readonly TableFacts[];
  /** Descriptions of MariaDB features in use that MySQL does not support or stores differently. */
  readonly strange?: readonly string[];
  /** The source is copied once, without replication afterwards. */
  readonly isOnce?: boolean;
  /** The source is one of several endpoints. */
  readonly hasOthers?: boolean;
}

export interface TableFacts {
  readonly db: string;
  readonly name: string;
  readonly engine: string;
  readonly hasKey: boolean;
}

/** Each entry consists of complete sentences. */
export interface Findings {
  readonly obstacles: readonly string[];
  readonly notes: readonly string[];
}

const DEPENDENCIES = "binlog_transaction_dependency_tracking";
const VARIABLES = [
  ...["version", "log_bin", "gtid_mode", "binlog_format", "binlog_row_image", "binlog_checksum"],
  ...["log_slave_updates", "log_replica_updates", "lower_case_table_names", "log_bin_compress"],
  ...["binlog_expire_logs_seconds", "expire_logs_days", "log_bin_trust_function_creators"],
  ...[DEPENDENCIES, ...PROVIDER_VARIABLES],
];
const TABLES =
  "SELECT table_schema db, table_name name, engine engine FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table_schema NOT IN ('mysql', 'sys', 'performance_schema') ORDER BY 1, 2";
const KEYED =
  "SELECT DISTINCT table_schema db, table_name name FROM information_schema.statistics WHERE non_unique = 0";

const NOT_OWN = "table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
const STRANGE = [
  `SELECT table_schema db, CONCAT(table_schema, '.', table_name, ' is a ', table_type) what FROM information_schema.tables WHERE ${NOT_OWN} AND table_type IN ('SEQUENCE', 'SYSTEM VERSIONED')`,
  `SELECT table_schema db, CONCAT_WS(' ', CONCAT(table_schema, '.', table_name, '.', column_name), 'is', column_type, collation_name) what FROM information_schema.columns WHERE ${NOT_OWN} AND (data_type IN ('uuid', 'inet4', 'inet6') OR column_type LIKE '%*/' OR collation_name REGEXP 'uca1400|nopad')`,
  // Such a key adds a hidden column, which appears in row events.
  `SELECT DISTINCT table_schema db, CONCAT(table_schema, '.', table_name, ' has a unique key by hash') what FROM information_schema.statistics WHERE ${NOT_OWN} AND index_type = 'HASH' AND non_unique = 0`,
];

export async function check(
  server: OutsideServer,
  { outside, destination, isOnce }: Pick<MoveInConfig, "outside" | "destination" | "isOnce">,
): Promise<Findings> {
  const keyOf = ({ db, name }: Readonly<Record<string, unknown>>): string => JSON.stringify([db, name]);
  const keyed = new Set((await server.rows(KEYED)).map(keyOf));
  const tables = (await server.rows(TABLES)).map((row) => ({
    db: String(row["db"]),
    name: String(row["name"]),
    engine: String(row["engine"]),
    hasKey: keyed.has(keyOf(row)),
  }));
  const grants = (await server.rows("SHOW GRANTS")).map((row) => String(Object.values(row)[0]));
  const strange: string[] = [];
  for (const sql of server.isMariadb ? STRANGE : [])
    for (const { db, what } of await server.rows(sql))
      if (comesAlong(String(db), destination)) strange.push(String(what));
  const [variables, hasOthers] = [await server.variables(VARIABLES), outside.endpoints.length > 1];
  const { obstacles, notes } = judge({ variables, grants, tables, strange, isOnce, hasOthers }, destination);
  return { obstacles: [...obstacles, ...(await checkHashFunctions(server, destination))], notes };
}

async function checkHashFunctions(server: OutsideServer, destination: Destination): Promise<string[]> {
  const rule = hashFunctionsInTables(server.version);
  const isSupported = whyUnfit(server.version, destination) === undefined;
  if (!isSupported || compareSeries(destination.series, rule.series) < 0) return [];
  const rows = await server.texts(rule.sql);
  const copied = rows.filter(({ db = "" }) => !isReservedDatabase(db) && comesAlong(db, destination));
  const found = describeAffected(rule, copied);
  return found === undefined
    ? []
    : [
        `MySQL ${destination.series} does not allow ${found}. Change them on the source, or create this cluster with spec.version "8.4".`,
      ];
}

export const seriesIn = (version = ""): string => /^\d+\.\d+/.exec(version)?.[0] ?? version;

export function judge(facts: Facts, destination: Destination): Findings {
  const unfit = whyUnfit(facts.variables["version"] ?? "", destination);
  if (unfit !== undefined) return { obstacles: [unfit], notes: [] };
  const tables = facts.tables.filter(({ db }) => !isReservedDatabase(db) && comesAlong(db, destination));
  return {
    obstacles: [
      ...(facts.isOnce === true ? [] : ofLog(facts)),
      ...ofNames(facts, destination),
      ...ofRights(facts),
      ...ofEngines(tables),
      ...ofStrange(facts),
    ],
    notes: notesOf({ ...facts, tables }, destination),
  };
}

function whyUnfit(version: string, { series }: Destination): string | undefined {
  if (isMariadb(version))
    return seriesIn(version) === "10.11"
      ? undefined
      : `The source runs ${version}, but replication from MariaDB supports only 10.11: import a dump instead (docs/dumps.md).`;
  if (compareSeries(seriesIn(version), "5.7") < 0)
    return `The source runs MySQL ${version}: upgrade it to 5.7 first.`;
  return compareSeries(seriesIn(version), series) > 0
    ? `The source runs MySQL ${version}, which is newer than this cluster's ${series}: set spec.version to the same or a newer series.`
    : undefined;
}

const GTID_STEPS = ["OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"];
/** The settings that the applier and the replication link require. */
const NEEDED = { binlog_format: "ROW", binlog_row_image: "FULL", binlog_checksum: "CRC32" };

/** Checks whether replication must use binary log positions instead of GTIDs (positions.ts). */
const isByPositions = ({ variables: { gtid_mode: mode, version = "" }, isOnce }: Facts): boolean =>
  mode !== "ON" && !isMariadb(version) && isOnce !== true;

function ofLog(facts: Facts): string[] {
  const { variables, hasOthers } = facts;
  const { log_bin: log, gtid_mode: gtids = "OFF" } = variables;
  const provider = providerOf(variables);
  const mend = (run: string, settings: readonly string[]): string =>
    provider
      ? `${provider.describeHowToSet(settings.join(", then "))}.`
      : `${run}: ${settings.map((one) => `SET GLOBAL ${one};`).join(" ")}`;
  const steps = GTID_STEPS.slice(GTID_STEPS.indexOf(gtids) + 1).map((step) => `gtid_mode=${step}`);
  const logOn = provider?.log ?? "Add log_bin and server_id=1 to its my.cnf and restart it.";
  const problems: readonly (readonly [holds: boolean, text: string])[] = [
    [log !== "ON", `Binary logging is disabled on the source. ${logOn}`],
    [
      variables["log_bin_compress"] === "ON",
      `The source's binary log is compressed. ${mend("Run on the source", ["log_bin_compress=OFF"])}`,
    ],
    [
      isByPositions(facts) && hasOthers === true,
      `GTIDs are disabled on the source, so only one endpoint can be used: list only the primary, or enable GTIDs. ${mend("Run these statements on the source and save the settings in its my.cnf", ["enforce_gtid_consistency=ON", ...steps])}`,
    ],
    ...Object.entries(NEEDED).map(([name, value]) => {
      const remedy = mend("Run this on the source, then reconnect its clients", [`${name}=${value}`]);
      return [variables[name] !== value, `${name} is ${variables[name]} on the source. ${remedy}`] as const;
    }),
  ];
  return problems.flatMap(([holds, text]) => (holds ? [text] : []));
}

function ofNames({ variables }: Facts, { lowerCaseTableNames }: Destination): string[] {
  const { lower_case_table_names: names = "0" } = variables;
  const ours = names === "0" ? "0" : "1";
  return ours === lowerCaseTableNames
    ? []
    : [
        `lower_case_table_names is ${names} on the source. Create this cluster with the option set to ${ours} in spec.config.`,
      ];
}

/** Without the last three privileges, views, triggers and events would be omitted silently. */
const RIGHTS = ["REPLICATION SLAVE", "SELECT", "LOCK TABLES", "SHOW VIEW", "TRIGGER", "EVENT"];

function ofRights(facts: Facts): string[] {
  const { grants, isOnce } = facts;
  const needed = isByPositions(facts) ? [...RIGHTS, "REPLICATION CLIENT"] : RIGHTS;
  const everywhere = grants.flatMap((line) => {
    const [, rights, who] = /^GRANT (.+?) ON \*\.\* TO (\S+)/.exec(line) ?? [];
    return rights === undefined || who === undefined ? [] : [{ rights: rights.split(/, ?/), who }];
  });
  const has = new Set(everywhere.flatMap(({ rights }) => rights));
  if (isOnce === true) has.add("REPLICATION SLAVE");
  const lacks = has.has("ALL PRIVILEGES") ? [] : needed.filter((right) => !has.has(right));
  const revoked = grants.flatMap((line) => {
    const [, rights, db = "", who] = /^REVOKE (.+?) ON `(.+)`\.\* FROM (\S+)/.exec(line) ?? [];
    const hides =
      rights?.split(", ").some((right) => RIGHTS.includes(right)) === true && !isReservedDatabase(db);
    return hides
      ? [
          `A partial revoke restricts the migration account in database ${db}. Run on the source: GRANT ${rights} ON \`${db}\`.* TO ${who};`,
        ]
      : [];
  });
  const grant = `GRANT ${lacks.join(", ")} ON *.* TO ${everywhere[0]?.who ?? ""};`;
  return [
    ...(lacks.length === 0
      ? []
      : [`The migration account is missing privileges. Run on the source: ${grant}`]),
    ...revoked,
  ];
}

const NAMED_MAX = 5;

const sqlName = ({ db, name }: TableFacts): string => `${escapeId(db, true)}.${escapeId(name, true)}`;
const firstOf = (all: readonly string[], glue: string): string =>
  `${all.slice(0, NAMED_MAX).join(glue)}${all.length > NAMED_MAX ? ` and ${all.length - NAMED_MAX} more` : ""}`;

function ofEngines(tables: readonly TableFacts[]): string[] {
  const others = tables.filter(({ engine }) => engine !== "InnoDB");
  const statements = others.map((table) => `ALTER TABLE ${sqlName(table)} ENGINE=InnoDB ROW_FORMAT=DYNAMIC;`);
  return others.length === 0
    ? []
    : [`Only InnoDB tables can be copied consistently. Run on the source: ${firstOf(statements, " ")}`];
}

const ofStrange = ({ strange = [] }: Facts): string[] =>
  strange.length === 0
    ? []
    : [
        `MySQL does not support these MariaDB features, so change them on the source: ${firstOf(strange, "; ")}.`,
      ];

const DAY_S = 86_400;

function notesOf(facts: Facts, { owner, users }: Destination): string[] {
  const { variables, tables } = facts;
  const provider = providerOf(variables);
  const keyless = tables.filter(({ hasKey }) => !hasKey).map(sqlName);
  const keptS =
    Number(variables["binlog_expire_logs_seconds"] ?? 0) ||
    DAY_S * Number(variables["expire_logs_days"] ?? 0);
  const notes: readonly (readonly [holds: boolean, note: string])[] = [
    [
      users === undefined,
      `No accounts are migrated, so ${owner} becomes the definer of all views and stored programs.`,
    ],
    [
      variables[DEPENDENCIES] === "COMMIT_ORDER" && variables["version"]?.startsWith("8.") === true,
      `Set ${DEPENDENCIES}=WRITESET on the source for faster replication.`,
    ],
    [
      isByPositions(facts),
      "GTIDs are disabled on the source, so replication uses binary log positions. If the source fails over, this cluster must be recreated.",
    ],
    [provider !== undefined, provider?.keep ?? ""],
    [
      keyless.length > 0,
      `Tables without a primary or unique key replicate slowly: ${firstOf(keyless, ", ")}.`,
    ],
    [
      keptS > 0 && keptS < DAY_S,
      `The source keeps binary logs for only ${formatCount(keptS, "second")}, and the initial copy must finish within that time.`,
    ],
    [
      (variables["log_replica_updates"] ?? variables["log_slave_updates"]) === "OFF",
      "The source does not log replicated changes. If it is a replica, use its primary instead.",
    ],
    [
      variables["log_bin_trust_function_creators"] === "ON",
      "The source has log_bin_trust_function_creators enabled. Set it in spec.config too, or a new function on the source may stop replication.",
    ],
    [
      seriesIn(variables["version"]) === "5.7",
      "JSON documents are copied from MySQL 5.7 as text, so DECIMAL values inside them become DOUBLE.",
    ],
  ];
  return notes.flatMap(([holds, note]) => (holds ? [note] : []));
}
