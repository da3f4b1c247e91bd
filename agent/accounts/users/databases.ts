/**
 * Plans the changes for declared databases. MySQL databases have no attributes, so their owners are recorded
 * in a replicated table.
 */
import { normaliseCharsetName } from "../../../api/mysql/characterSets";
import { quoteIdentifier, quoteString, quoteStringList } from "../../../api/mysql/quote";
import type { AccountHandover, DesiredDatabase } from "../../../api/wire/users";
import { isReservedDatabase } from "../../../api/kinds/reservedNames";
import { foldNameCase } from "../../../api/mysql/scopes";
import type { SqlRow } from "../../mysqld/connections/session";
import type { DeclaredStateChange } from "./change";
import type { DeclaredResourcePlan } from "./resourcePlan";
import { isOwnedBy } from "./ownership";

export interface ExistingDatabase {
  readonly charset: string;
  readonly collation: string;
  readonly readOnly: boolean;
  readonly encrypted: boolean;
}

export interface ExistingDatabases {
  readonly databases: ReadonlyMap<string, ExistingDatabase>;
  readonly owners: ReadonlyMap<string, string>;
}

/** With lower_case_table_names, MySQL stores a database under its lower-case name. */
export const withStoredNames = (
  databases: readonly DesiredDatabase[],
  { foldsNames = false }: { readonly foldsNames?: boolean },
): readonly DesiredDatabase[] =>
  foldsNames ? databases.map((one) => ({ ...one, name: foldNameCase(one.name) })) : databases;

/** `names` must not be empty. */
export function buildSelectDatabasesSql(names: readonly string[]): readonly string[] {
  const all = quoteStringList(names);
  return [
    `SELECT s.schema_name name, s.default_character_set_name charset, s.default_collation_name collation, s.default_encryption encryption, e.options options FROM information_schema.schemata s JOIN information_schema.schemata_extensions e USING (schema_name) WHERE s.schema_name IN (${all})`,
    `SELECT name name, owner owner FROM porpoise.declared_database WHERE name IN (${all})`,
  ];
}

export function parseDatabaseRows([
  rows = [],
  ownerRows = [],
]: readonly (readonly SqlRow[])[]): ExistingDatabases {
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
    owners: new Map(ownerRows.map(({ name, owner }) => [String(name), String(owner)])),
  };
}

/** `owners` identifies all declared MySQLDatabases. */
export function planDatabaseChanges(
  desired: DesiredDatabase,
  found: ExistingDatabases,
  owners: ReadonlySet<string>,
  handover?: AccountHandover,
): DeclaredResourcePlan {
  const { owner, name, present, adopt } = desired;
  const database = found.databases.get(name);
  const decision = { owner, shouldBeAbsent: !present, ...(database && { existingDatabase: name }) };
  if (isReservedDatabase(name))
    return {
      ...decision,
      changes: [],
      problem: `The database name ${name} is reserved. Choose another name.`,
    };
  const recordedOwner = found.owners.get(name);
  const hasOtherOwner = recordedOwner !== undefined && recordedOwner !== owner && owners.has(recordedOwner);
  const isOwn = isOwnedBy(recordedOwner, desired, handover) || (adopt && !hasOtherOwner);
  if (database === undefined ? present && hasOtherOwner : !isOwn) {
    const problem = hasOtherOwner
      ? `Database ${name} belongs to MySQLDatabase ${recordedOwner}.`
      : `Database ${name} already exists in MySQL and was not created by this MySQLDatabase. Set spec.adopt: true to adopt it.`;
    return { ...decision, changes: [], problem };
  }
  if (!present) return { ...decision, changes: planRemoval(name, database, recordedOwner === owner) };
  // Record the owner first, so that a failure cannot leave a database without one.
  const ownerChanges =
    recordedOwner === owner
      ? []
      : [{ sql: buildRecordOwnerSql(name, owner), description: `database ${name} adopted` }];
  return {
    ...decision,
    changes: [...ownerChanges, ...(database ? planUpdate(desired, database) : planCreation(desired))],
  };
}

const buildRecordOwnerSql = (name: string, owner: string): string =>
  `REPLACE INTO porpoise.declared_database (name, owner) VALUES (${quoteString(name)}, ${quoteString(owner)})`;

function planRemoval(
  name: string,
  database: ExistingDatabase | undefined,
  isOwnerRecorded: boolean,
): DeclaredStateChange[] {
  const forget = `DELETE FROM porpoise.declared_database WHERE name = ${quoteString(name)}`;
  return [
    // A read-only database cannot be dropped.
    ...(database?.readOnly ? [setReadOnly(name, false).sql] : []),
    ...(database ? [`DROP DATABASE ${quoteIdentifier(name)}`] : []),
    ...(database || isOwnerRecorded ? [forget] : []),
  ].map((sql) => ({ sql, description: `database ${name} dropped` }));
}

const ENCRYPTED = "ENCRYPTION 'Y'";

function planCreation(desired: DesiredDatabase): DeclaredStateChange[] {
  const { name, charset, collation, readOnly, encrypted = false } = desired;
  const more = [
    ...(charset === undefined ? [] : [`CHARACTER SET ${quoteString(charset)}`]),
    ...(collation === undefined ? [] : [`COLLATE ${quoteString(collation)}`]),
    ...(encrypted ? [ENCRYPTED] : []),
  ];
  const create = {
    sql: [`CREATE DATABASE ${quoteIdentifier(name)}`, ...more].join(" "),
    description: `database ${name} created`,
  };
  return [create, ...(readOnly ? [setReadOnly(name, true)] : [])];
}

/**
 * A read-only database must be made writable for any other change. One statement does both, so that a mistyped
 * collation cannot leave it writable.
 */
function planUpdate(desired: DesiredDatabase, found: ExistingDatabase): DeclaredStateChange[] {
  const { name, charset, collation, readOnly, encrypted = false } = desired;
  const isOther = (desired: string | undefined, is: string): desired is string =>
    desired !== undefined && normaliseCharsetName(desired) !== is;
  const defaults = [
    ...(isOther(charset, found.charset) ? [`CHARACTER SET ${quoteString(charset)}`] : []),
    ...(isOther(collation, found.collation) ? [`COLLATE ${quoteString(collation)}`] : []),
    ...(encrypted && !found.encrypted ? [ENCRYPTED] : []),
  ];
  if (defaults.length === 0) return readOnly === found.readOnly ? [] : [setReadOnly(name, readOnly)];
  const description = `defaults of database ${name} set`;
  const clauses = [...(found.readOnly || readOnly ? ["READ ONLY = 0"] : []), ...defaults];
  return [
    ...(readOnly && !found.readOnly ? [setReadOnly(name, true)] : []),
    { sql: `ALTER DATABASE ${quoteIdentifier(name)} ${clauses.join(" ")}`, description },
    ...(readOnly ? [setReadOnly(name, true)] : []),
  ];
}

const setReadOnly = (name: string, on: boolean): DeclaredStateChange => ({
  sql: `ALTER DATABASE ${quoteIdentifier(name)} READ ONLY = ${Number(on)}`,
  description: `database ${name} made ${on ? "read-only" : "writable"}`,
});
