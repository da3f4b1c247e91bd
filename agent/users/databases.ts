/**
 * Plans the changes for declared databases. MySQL databases have no attributes, so their owners are recorded
 * in a replicated table.
 */
import { escape } from "mysql2";
import type { WantedDatabase } from "../../api/wire/users";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { identifier } from "../../api/mysql/scopes";
import type { Row } from "../mysqld/session";
import type { Change } from "./change";
import type { Decision } from "./decide";

/** The table is created when the first database is declared, so older clusters do not have it. */
export const DATABASE_TABLE =
  "CREATE TABLE IF NOT EXISTS porpoise.declared_database (name VARCHAR(64) COLLATE utf8mb4_bin NOT NULL PRIMARY KEY, owner VARCHAR(320) NOT NULL) ENGINE=InnoDB";

export interface FoundDatabase {
  readonly charset: string;
  readonly collation: string;
  readonly readOnly: boolean;
  /** True if new tables are encrypted by default. */
  readonly encrypted: boolean;
}

export interface FoundDatabases {
  readonly databases: ReadonlyMap<string, FoundDatabase>;
  /** Owners by database name. */
  readonly owners: ReadonlyMap<string, string>;
}

/** `names` must not be empty. */
export function readDatabases(names: readonly string[]): readonly string[] {
  const all = names.map((name) => escape(name)).join(", ");
  return [
    `SELECT s.schema_name name, s.default_character_set_name charset, s.default_collation_name collation, s.default_encryption encryption, e.options options FROM information_schema.schemata s JOIN information_schema.schemata_extensions e USING (schema_name) WHERE s.schema_name IN (${all})`,
    `SELECT name name, owner owner FROM porpoise.declared_database WHERE name IN (${all})`,
  ];
}

/** Parses the results of `buildSelectDatabasesSql`. */
export function foundDatabases([rows = [], notes = []]: readonly (readonly Row[])[]): FoundDatabases {
  return {
    databases: new Map(
      rows.map(({ name, charset, collation, encryption, options }) => [
        String(name),
        {
          charset: String(charset),
          collation: String(collation),
          readOnly: /READ ONLY=1/.test(String(options)),
          encrypted: encryption === "YES",
        },
      ]),
    ),
    owners: new Map(notes.map(({ name, owner }) => [String(name), String(owner)])),
  };
}

/** `owners` identifies all declared MySQLDatabases. */
export function decideDatabase(
  wanted: WantedDatabase,
  found: FoundDatabases,
  owners: ReadonlySet<string>,
): Decision {
  const { owner, name, present, adopt } = wanted;
  const decision = { owner, isAbsent: !present };
  if (isReservedDatabase(name))
    return { ...decision, changes: [], why: `The database name ${name} is reserved. Choose another name.` };
  const database = found.databases.get(name);
  const noted = found.owners.get(name);
  const isOthers = noted !== undefined && noted !== owner && owners.has(noted);
  const isOwn = noted === owner || (adopt && !isOthers);
  if (database !== undefined && !isOwn) {
    const why = isOthers
      ? `Database ${name} belongs to MySQLDatabase ${noted}.`
      : `Database ${name} already exists in MySQL and was not created by this MySQLDatabase. Set spec.adopt: true to adopt it.`;
    return { ...decision, changes: [], why };
  }
  if (!present)
    return {
      ...decision,
      changes: removal(name, { isThere: database !== undefined, isNoted: noted === owner }),
    };
  // Record the owner first, so that a failure cannot leave a database without one.
  const note = noted === owner ? [] : [{ sql: noteOf(name, owner), what: `database ${name} adopted` }];
  return { ...decision, changes: [...note, ...(database ? altered(wanted, database) : created(wanted))] };
}

const noteOf = (name: string, owner: string): string =>
  `REPLACE INTO porpoise.declared_database (name, owner) VALUES (${escape(name)}, ${escape(owner)})`;

function removal(
  name: string,
  { isThere, isNoted }: { readonly isThere: boolean; readonly isNoted: boolean },
): Change[] {
  const forget = `DELETE FROM porpoise.declared_database WHERE name = ${escape(name)}`;
  return [
    // A read-only database cannot be dropped.
    ...(isThere
      ? [`ALTER DATABASE ${identifier(name)} READ ONLY = 0`, `DROP DATABASE ${identifier(name)}`]
      : []),
    ...(isThere || isNoted ? [forget] : []),
  ].map((sql) => ({ sql, what: `database ${name} dropped` }));
}

const ENCRYPTED = "ENCRYPTION 'Y'";

function created(wanted: WantedDatabase): Change[] {
  const { name, charset, collation, readOnly, encrypted = false } = wanted;
  const more = [
    ...(charset === undefined ? [] : [`CHARACTER SET ${escape(charset)}`]),
    ...(collation === undefined ? [] : [`COLLATE ${escape(collation)}`]),
    ...(encrypted ? [ENCRYPTED] : []),
  ];
  const make = {
    sql: [`CREATE DATABASE ${identifier(name)}`, ...more].join(" "),
    what: `database ${name} created`,
  };
  return [make, ...(readOnly ? [setReadOnly(name, true)] : [])];
}

/** A read-only database must be made writable before any other change. */
function altered(wanted: WantedDatabase, found: FoundDatabase): Change[] {
  const { name, charset, collation, readOnly, encrypted = false } = wanted;
  const isOther = (wanted: string | undefined, is: string): boolean =>
    wanted !== undefined && currentName(wanted) !== is;
  const defaults = [
    ...(isOther(charset, found.charset) ? [`CHARACTER SET ${escape(charset)}`] : []),
    ...(isOther(collation, found.collation) ? [`COLLATE ${escape(collation)}`] : []),
    ...(encrypted && !found.encrypted ? [ENCRYPTED] : []),
  ];
  if (defaults.length === 0) return readOnly === found.readOnly ? [] : [setReadOnly(name, readOnly)];
  const what = `defaults of database ${name} set`;
  return [
    ...(found.readOnly ? [setReadOnly(name, false)] : []),
    { sql: `ALTER DATABASE ${identifier(name)} ${defaults.join(" ")}`, what },
    ...(readOnly ? [setReadOnly(name, true)] : []),
  ];
}

/** MySQL reports the alias utf8 as utf8mb3. */
const currentName = (name: string): string => name.replace(/^utf8(?=_|$)/, "utf8mb3");

const setReadOnly = (name: string, on: boolean): Change => ({
  sql: `ALTER DATABASE ${identifier(name)} READ ONLY = ${Number(on)}`,
  what: `database ${name} made ${on ? "read-only" : "writable"}`,
});
