/** Decides which database receives a dump, and translates the dump's names into the server's. Pure. */
import { isReservedDatabase } from "../../../api/kinds/reservedNames";
import { createUsageError } from "../framework/errors";
import { toNameKey, type DumpEffects, type DumpName, type DumpObject } from "./effects";
import type { DestinationFacts, ServerFacts } from "./server";

export interface DestinationRequest {
  readonly dumpDatabases: readonly string[];
  /** The value of --database. */
  readonly requestedDatabase: string | undefined;
  /** The application's database. Undefined for root, which may use and create any database. */
  readonly applicationDatabase: string | undefined;
  readonly accessibleDatabases: readonly string[];
}

export interface ImportDestination {
  /** The session's default database. */
  readonly database: string | undefined;
  readonly replacedDatabase?: string;
}

/** @throws CliError if the dump's databases have no place in the cluster */
export function selectDestination({
  dumpDatabases,
  requestedDatabase,
  applicationDatabase,
  accessibleDatabases,
}: DestinationRequest): ImportDestination {
  const [first, second] = dumpDatabases;
  if (requestedDatabase !== undefined && isReservedDatabase(requestedDatabase))
    throw createUsageError(`--database must not be ${requestedDatabase}, which belongs to MySQL or Porpoise`);
  if (requestedDatabase === undefined && applicationDatabase === undefined && first === undefined)
    throw createUsageError("the dump does not name a database; choose one with --database");
  if (
    requestedDatabase === undefined &&
    (applicationDatabase === undefined || dumpDatabases.every((name) => accessibleDatabases.includes(name)))
  )
    return { database: applicationDatabase };
  if (second !== undefined)
    throw createUsageError(
      `the dump contains several databases (${dumpDatabases.join(", ")}); import it with --account=root and without --database`,
    );
  const database = requestedDatabase ?? applicationDatabase;
  return first === undefined || first === database ? { database } : { database, replacedDatabase: first };
}

export class ImportNames {
  readonly destination: ImportDestination;
  readonly isRedirected: boolean;
  /** The databases that the dump is loaded into. */
  readonly databases: readonly string[];
  private readonly ignoresCase: boolean;

  /** @throws CliError if the dump's databases have no place in the cluster */
  constructor(effects: DumpEffects, server: ServerFacts, requestedDatabase: string | undefined) {
    this.ignoresCase = server.options["lower_case_table_names"] !== undefined;
    const named = [...new Set([...effects.namedDatabases].map((name) => this.fold(name)))];
    // A dump without USE belongs in the default database, even if some of its statements name the original one.
    const header =
      effects.currentDatabase === undefined && effects.unqualifiedLine !== undefined
        ? effects.headerDatabase
        : undefined;
    const source =
      header !== undefined && named.every((name) => name === this.fold(header))
        ? this.fold(header)
        : undefined;
    const { database, replacedDatabase = source } = selectDestination({
      dumpDatabases: source === undefined ? named : [],
      requestedDatabase: requestedDatabase && this.fold(requestedDatabase),
      applicationDatabase: server.applicationDatabase,
      accessibleDatabases: [...server.databases.keys()],
    });
    this.isRedirected = replacedDatabase !== undefined && replacedDatabase !== database;
    this.destination = this.isRedirected ? { database, replacedDatabase } : { database };
    const usesDefault = named.length === 0 || effects.unqualifiedLine !== undefined;
    this.databases = [
      ...new Set([...(usesDefault ? [undefined] : []), ...named].map((db) => this.resolve(db))),
    ];
  }

  private fold(name: string): string {
    return this.ignoresCase ? name.toLowerCase() : name;
  }

  isRenamed(db: string): boolean {
    return this.fold(db) === this.destination.replacedDatabase;
  }

  isDestination(db: string): boolean {
    return this.resolve(db) === this.destination.database;
  }

  resolve(db: string | undefined): string {
    return db === undefined || this.isRenamed(db) ? (this.destination.database ?? "") : this.fold(db);
  }

  toKey({ db, name }: DumpName): string {
    return toNameKey(this.resolve(db), this.fold(name));
  }

  format({ db, name }: DumpName): string {
    return `${this.resolve(db)}.${name}`;
  }
}

export const formatObject = (names: ImportNames, object: DumpObject): string =>
  `${object.kind.toLowerCase()} ${names.format(object)}`;

/** Everything on which the decisions of an import are based. */
export interface ImportContext extends DestinationFacts {
  readonly effects: DumpEffects;
  readonly server: ServerFacts;
  readonly names: ImportNames;
}
