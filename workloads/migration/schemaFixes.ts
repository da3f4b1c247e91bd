/** Turns the source's schema into the objects that the cluster gets, fixing what has one safe answer. Pure. */
import { quoteIdentifier, quoteString } from "../../api/mysql/quote";
import type { MigrationDestination } from "../../api/wire/externalServer";
import { formatCount } from "../../utils/formatCount";
import { rewriteDefiner } from "./definer";
import type { ExternalServerSchema } from "./schema";
import type { SchemaObject } from "./trial/definitionSession";

interface SchemaFixOptions extends Pick<MigrationDestination, "owner" | "users"> {
  /** The source is MySQL 5.7 or MariaDB. */
  readonly isLegacySource: boolean;
  /** The zone that has, in the cluster, the offsets that SYSTEM has on the source. */
  readonly systemTimeZone: string;
}

export interface FixedSchema {
  readonly objects: readonly SchemaObject[];
  /** A sentence for each change. */
  readonly fixes: readonly string[];
}

/** Accepts any default that the source accepted, and tables in any order. */
const TABLE_SESSION = [
  "time_zone='+00:00'",
  "sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'",
  "foreign_key_checks=0",
  "sql_generate_invisible_primary_key=OFF",
];
/** The default utf8mb4 collation of MySQL 5.7 and MariaDB. */
const OLD_COLLATION = "default_collation_for_utf8mb4=utf8mb4_general_ci";
const SYSTEM_ZONE = "time_zone='SYSTEM'";

export function fixSchema(
  schema: Pick<ExternalServerSchema, "tables" | "programs">,
  options: SchemaFixOptions,
): FixedSchema {
  const { isLegacySource, systemTimeZone, owner } = options;
  const sessionSettings = isLegacySource ? [...TABLE_SESSION, OLD_COLLATION] : TABLE_SESSION;
  const renamed = renameDuplicateChecks(
    schema.tables.map(({ db, name, definition }) => ({
      kind: "TABLE",
      db,
      name,
      sessionSettings,
      definition,
    })),
  );
  const tables = renamed.objects.map(removeStorageOptions);
  const programs = schema.programs.map((program) => ({
    ...program,
    sessionSettings: [
      ...program.sessionSettings.map((one) =>
        one === SYSTEM_ZONE ? `time_zone=${quoteString(systemTimeZone)}` : one,
      ),
      // The RETURNS clause omits a default collation.
      ...(isLegacySource && program.kind === "FUNCTION" ? [OLD_COLLATION] : []),
    ],
    definition: rewriteDefiner(program.definition, options),
  }));
  const adopted = schema.programs.filter(
    ({ definition }, at) => programs[at]?.definition.equals(definition) === false,
  );
  const rezoned = schema.programs.filter(
    (one) => systemTimeZone !== "SYSTEM" && one.sessionSettings.includes(SYSTEM_ZONE),
  );
  return {
    objects: [...tables.flatMap(({ objects }) => objects), ...programs],
    fixes: [
      ...renamed.fixes,
      ...tables.flatMap(({ fixes }) => fixes),
      ...rezoned.map(
        ({ db, name }) =>
          `The event ${db}.${name} gets the time zone ${systemTimeZone} instead of SYSTEM, so that it keeps its schedule.`,
      ),
      ...(adopted.length === 0
        ? []
        : [
            `The account ${owner} becomes the definer of ${formatCount(adopted.length, "object")} whose definer is not migrated.`,
          ]),
    ],
  };
}

const CHECK_NAME = /(?<=^ {2}CONSTRAINT )`(?:[^`]|``)+`(?= CHECK \()/gm;
const MAX_NAME_LENGTH = 64;

/** A definition can contain binary defaults, so it is edited as latin1, which preserves every byte. */
const decodeName = (quoted: string): string =>
  Buffer.from(quoted.slice(1, -1), "latin1").toString().replaceAll("``", "`");

/** The name of a CHECK constraint is unique per table in MariaDB, but per database in MySQL. */
function renameDuplicateChecks(tables: readonly SchemaObject[]): FixedSchema {
  const buildKey = (db: string, name: string): string => JSON.stringify([db, name.toLowerCase()]);
  const uses = new Map<string, number>();
  for (const { db, definition } of tables)
    for (const quoted of definition.toString("latin1").match(CHECK_NAME) ?? []) {
      const key = buildKey(db, decodeName(quoted));
      uses.set(key, (uses.get(key) ?? 0) + 1);
    }
  const fixes: string[] = [];
  const rename = ({ db, name: table }: SchemaObject, quoted: string): string => {
    const old = decodeName(quoted);
    if (uses.get(buildKey(db, old)) === 1) return quoted;
    const build = (suffix: string): string =>
      `${table}_${old}`.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
    let name = build("");
    for (let number = 2; uses.has(buildKey(db, name)); number += 1) name = build(`_${number}`);
    uses.set(buildKey(db, name), 1);
    fixes.push(
      `The CHECK constraint ${old} of ${db}.${table} is renamed to ${name}, because another table uses the same name.`,
    );
    return Buffer.from(quoteIdentifier(name)).toString("latin1");
  };
  const objects = tables.map((table) => {
    const text = table.definition.toString("latin1").replace(CHECK_NAME, (quoted) => rename(table, quoted));
    return { ...table, definition: Buffer.from(text, "latin1") };
  });
  return { objects, fixes };
}

/** Matches a string, which is kept, or an option that MySQL's InnoDB rejects and that affects only storage. */
const STORAGE_OPTION =
  /'(?:[^'\\]|\\.)*'| (ROW_FORMAT=(?:FIXED|PAGE)|(?:PAGE_CHECKSUM|TRANSACTIONAL|`PAGE_COMPRESS\w+`)='?\w+'?|(?:DATA|INDEX) DIRECTORY='[^']*')/gi;

function removeStorageOptions(table: SchemaObject): FixedSchema {
  const removed: string[] = [];
  const text = table.definition.toString("latin1").replace(/^\) ENGINE=.*/m, (line) =>
    line.replace(STORAGE_OPTION, (whole, option: string | undefined) => {
      if (option === undefined) return whole;
      removed.push(option);
      return "";
    }),
  );
  return {
    objects: [{ ...table, definition: Buffer.from(text, "latin1") }],
    fixes:
      removed.length === 0
        ? []
        : [`The table ${table.db}.${table.name} is created without ${removed.join(" ")}.`],
  };
}
