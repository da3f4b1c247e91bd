/** Whether a server can be moved in: what stands in the way, each with the statement that mends it. */
import { escapeId } from "mysql2";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { compareSeries } from "../../api/mysql/versions";
import type { Destination } from "../../api/wire/outside";
import type { OutsideServer } from "./server";

export interface Facts {
  readonly variables: Readonly<Record<string, string>>;
  /** As SHOW GRANTS says them. */
  readonly grants: readonly string[];
  readonly tables: readonly TableFacts[];
}

export interface TableFacts {
  readonly db: string;
  readonly name: string;
  readonly engine: string;
  readonly hasKey: boolean;
}

/** A sentence or two each. */
export interface Findings {
  readonly obstacles: readonly string[];
  readonly notes: readonly string[];
}

const VARIABLES = [
  ...["version", "log_bin", "gtid_mode", "binlog_format", "binlog_row_image", "binlog_checksum"],
  ...["log_slave_updates", "log_replica_updates", "lower_case_table_names"],
  ...["binlog_expire_logs_seconds", "expire_logs_days", "log_bin_trust_function_creators"],
];
const TABLES =
  "SELECT table_schema db, table_name name, engine engine FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table_schema NOT IN ('mysql', 'sys', 'performance_schema') ORDER BY 1, 2";
const KEYED =
  "SELECT DISTINCT table_schema db, table_name name FROM information_schema.statistics WHERE non_unique = 0";

export async function check(server: OutsideServer, destination: Destination): Promise<Findings> {
  const keyOf = ({ db, name }: Readonly<Record<string, unknown>>): string => JSON.stringify([db, name]);
  const keyed = new Set((await server.rows(KEYED)).map(keyOf));
  const tables = (await server.rows(TABLES)).map((row) => ({
    ...{ db: String(row["db"]), name: String(row["name"]) },
    ...{ engine: String(row["engine"]), hasKey: keyed.has(keyOf(row)) },
  }));
  const grants = (await server.rows("SHOW GRANTS")).map((row) => String(Object.values(row)[0]));
  return judge({ variables: await server.variables(VARIABLES), grants, tables }, destination);
}

export const seriesIn = (version = ""): string => /^\d+\.\d+/.exec(version)?.[0] ?? version;

/** Pure. */
export function judge(facts: Facts, destination: Destination): Findings {
  const unfit = whyUnfit(facts.variables["version"] ?? "", destination);
  if (unfit !== undefined) return { obstacles: [unfit], notes: [] };
  const tables = facts.tables.filter(({ db }) => !isReservedDatabase(db));
  return {
    obstacles: [...ofSettings(facts, destination), ...ofRights(facts.grants), ...ofEngines(tables)],
    notes: notesOf({ ...facts, tables }, destination),
  };
}

function whyUnfit(version: string, { series }: Destination): string | undefined {
  if (/mariadb/i.test(version))
    return `It is MariaDB (${version}), which cannot be followed: import a dump (docs/dumps.md).`;
  if (compareSeries(seriesIn(version), "5.7") < 0) return `It is MySQL ${version}: upgrade it to 5.7 first.`;
  return compareSeries(seriesIn(version), series) > 0
    ? `It is MySQL ${version}, and this cluster ${series}: set spec.version to one that is not older.`
    : undefined;
}

const GTID_STEPS = ["OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"];
/** What the applier, and the link, need. */
const NEEDED = { binlog_format: "ROW", binlog_row_image: "FULL", binlog_checksum: "CRC32" };

function ofSettings({ variables }: Facts, { lowerCaseTableNames }: Destination): string[] {
  const { log_bin: log, gtid_mode: gtids = "OFF", lower_case_table_names: names = "0" } = variables;
  const steps = GTID_STEPS.slice(GTID_STEPS.indexOf(gtids) + 1).map(
    (step) => `SET GLOBAL gtid_mode=${step};`,
  );
  const ours = names === "0" ? "0" : "1";
  return [
    ...(log === "ON" ? [] : ["It has no binary log. Restart it with log_bin and server_id=1 in its my.cnf."]),
    ...(gtids === "ON"
      ? []
      : [
          `It has no GTIDs. Run, and keep in its my.cnf: SET GLOBAL enforce_gtid_consistency=ON; ${steps.join(" ")}`,
        ]),
    ...Object.entries(NEEDED).flatMap(([name, value]) =>
      variables[name] === value
        ? []
        : [
            `${name} is ${variables[name]}. Run, and let its clients connect anew: SET GLOBAL ${name}=${value};`,
          ],
    ),
    ...(ours === lowerCaseTableNames
      ? []
      : [`lower_case_table_names is ${names} there. Create this cluster with ${ours} in spec.config.`]),
  ];
}

/** Without the last three, views, triggers and events would be missing without a word. */
const RIGHTS = ["REPLICATION SLAVE", "SELECT", "LOCK TABLES", "SHOW VIEW", "TRIGGER", "EVENT"];

function ofRights(grants: readonly string[]): string[] {
  const everywhere = grants.flatMap((line) => {
    const [, rights, who] = /^GRANT (.+?) ON \*\.\* TO (\S+)/.exec(line) ?? [];
    return rights === undefined || who === undefined ? [] : [{ rights: rights.split(/, ?/), who }];
  });
  const has = new Set(everywhere.flatMap(({ rights }) => rights));
  const lacks = has.has("ALL PRIVILEGES") ? [] : RIGHTS.filter((right) => !has.has(right));
  const revoked = grants.flatMap((line) => {
    const [, rights, db = "", who] = /^REVOKE (.+?) ON `(.+)`\.\* FROM (\S+)/.exec(line) ?? [];
    const hides =
      rights?.split(", ").some((right) => RIGHTS.includes(right)) === true && !isReservedDatabase(db);
    return hides ? [`The account is kept out of ${db}. Run: GRANT ${rights} ON \`${db}\`.* TO ${who};`] : [];
  });
  const grant = `GRANT ${lacks.join(", ")} ON *.* TO ${everywhere[0]?.who ?? ""};`;
  return [...(lacks.length === 0 ? [] : [`The account lacks rights. Run: ${grant}`]), ...revoked];
}

/** Of a list in a sentence. */
const NAMED_MAX = 5;

const sqlName = ({ db, name }: TableFacts): string => `${escapeId(db, true)}.${escapeId(name, true)}`;
const firstOf = (all: readonly string[], glue: string): string =>
  `${all.slice(0, NAMED_MAX).join(glue)}${all.length > NAMED_MAX ? ` and ${all.length - NAMED_MAX} more` : ""}`;

function ofEngines(tables: readonly TableFacts[]): string[] {
  const others = tables.filter(({ engine }) => engine !== "InnoDB");
  const statements = others.map((table) => `ALTER TABLE ${sqlName(table)} ENGINE=InnoDB ROW_FORMAT=DYNAMIC;`);
  return others.length === 0
    ? []
    : [`Only InnoDB's tables can be copied as of one moment. Run: ${firstOf(statements, " ")}`];
}

const DAY_S = 86_400;

function notesOf({ variables, tables }: Facts, { owner }: Destination): string[] {
  const keyless = tables.filter(({ hasKey }) => !hasKey).map(sqlName);
  const keptS =
    Number(variables["binlog_expire_logs_seconds"] ?? 0) ||
    DAY_S * Number(variables["expire_logs_days"] ?? 0);
  const notes: readonly (readonly [holds: boolean, note: string])[] = [
    [true, `Accounts do not come along: views and programs belong to ${owner} here.`],
    [keyless.length > 0, `Changes of tables without a key are followed slowly: ${firstOf(keyless, ", ")}.`],
    [keptS > 0 && keptS < DAY_S, `Its binary logs last ${keptS} s, and the copy must be done by then.`],
    [
      (variables["log_replica_updates"] ?? variables["log_slave_updates"]) === "OFF",
      "If it is a replica, its binary log lacks what it replicates: name its primary.",
    ],
    [
      variables["log_bin_trust_function_creators"] === "ON",
      "Set log_bin_trust_function_creators in spec.config as well, or a new function there may stop this cluster from following.",
    ],
    [
      seriesIn(variables["version"]) === "5.7",
      "JSON documents of MySQL 5.7 are copied as their text: a DECIMAL in one becomes a DOUBLE.",
    ],
  ];
  return notes.flatMap(([holds, note]) => (holds ? [note] : []));
}
