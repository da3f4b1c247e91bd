/**
 * Lets an empty mysqld of the target version judge a schema: creates every object without rows, and returns
 * all that fail. It needs only definitions and a session on the server that they came from, so it suits a
 * version upgrade as well as a migration.
 */
import type { JobMysqld } from "../../job/mysqld";
import { quoteObjectName } from "../schema";
import { DefinitionSession, type SchemaObject, type ServerRejection } from "./definitionSession";
import { listDefinitionWords, type DefinitionWord } from "./definitionWords";
import { findMissingFunctions, findNewReservedWords, SYNTAX_ERROR, type DialectQuery } from "./dialect";

export interface SchemaTrialInput {
  /** In an order in which they can be created, tables first. Their databases and definers must exist. */
  readonly objects: readonly SchemaObject[];
  readonly querySource: DialectQuery;
  /**
   * Grants the definers' privileges. It runs after the tables and again after the other objects: a view on a
   * view needs its definer's privileges, while a privilege on a view needs the view.
   */
  readonly grantPrivileges?: () => Promise<void>;
}

export type SchemaTrialCause =
  /** `reservedWords` and `hashFunctions` are the likely reasons that the definition shows. */
  | {
      readonly kind: "rejected";
      readonly error: ServerRejection;
      readonly reservedWords: readonly string[];
      readonly hashFunctions: readonly string[];
    }
  /** The object was created once the option was OFF. */
  | { readonly kind: "needsOptionOff"; readonly error: ServerRejection; readonly option: string }
  | { readonly kind: "unusableView"; readonly error: ServerRejection }
  | { readonly kind: "missingFunctions"; readonly functions: readonly string[] }
  | { readonly kind: "dependent"; readonly dependency: SchemaObject };

export interface SchemaTrialFailure {
  readonly object: SchemaObject;
  readonly cause: SchemaTrialCause;
}

export interface SchemaTrialResult {
  readonly failures: readonly SchemaTrialFailure[];
  /** The words, in upper case, that only the target reserves. */
  readonly reservedWords: ReadonlySet<string>;
}

/** The errors that a server option can turn off. */
const OPTION_BY_ERROR: Readonly<Record<number, string>> = {
  1118: "innodb_strict_mode",
  3750: "sql_require_primary_key",
  6125: "restrict_fk_on_non_standard_key",
};
/** An unknown table or function, or an invalid view. */
export const MISSING_DEPENDENCY: ReadonlySet<number> = new Set([1049, 1146, 1305, 1356]);
/** A function that is not allowed in an index, a generated column, a default or a CHECK constraint. */
const DISALLOWED_FUNCTION: ReadonlySet<number> = new Set([3758, 3763, 3770, 3814]);
/** These occur as keywords in almost every trigger or function. */
const COMMON_KEYWORDS = ["ROW", "FUNCTION"];

/** The objects that the server accepts remain on it. */
export async function runSchemaTrial(
  server: JobMysqld,
  { objects, querySource, grantPrivileges }: SchemaTrialInput,
): Promise<SchemaTrialResult> {
  const servers = { source: querySource, target: (sql: string) => server.query(sql) };
  const [tables, others] = [
    objects.filter(({ kind }) => kind === "TABLE"),
    objects.filter(({ kind }) => kind !== "TABLE"),
  ];
  const reservedWords = await findNewReservedWords(servers);
  const missing = await findMissingFunctions(new Set(others.flatMap(listCalls)), servers);
  const failures: SchemaTrialFailure[] = [];
  const rejectedObjects: SchemaObject[] = [];
  await DefinitionSession.use(server.socket, async (session) => {
    for (const group of [tables, others]) {
      for (const object of group) {
        const { error, causes } = await createRelaxingOptions(session, object);
        if (error) {
          causes.push(explainRejection(object, error, { rejectedObjects, reservedWords }));
          rejectedObjects.push(object);
        }
        failures.push(...causes.map((cause) => ({ object, cause })));
      }
      await grantPrivileges?.();
    }
    for (const object of others.filter((one) => one.kind === "VIEW" && !rejectedObjects.includes(one))) {
      const error = await session.probeView(object);
      if (error) failures.push({ object, cause: { kind: "unusableView", error } });
    }
  });
  return { failures: [...failures, ...findCallers(others, missing)], reservedWords };
}

/** Retrying with an option turned off proves the remedy, and lets the object's dependents be judged too. */
async function createRelaxingOptions(
  session: DefinitionSession,
  object: SchemaObject,
): Promise<{ readonly error?: ServerRejection; readonly causes: SchemaTrialCause[] }> {
  const relaxed = new Map<string, ServerRejection>();
  for (;;) {
    const error = await session.create(
      object,
      [...relaxed.keys()].map((option) => `${option}=OFF`),
    );
    const option = error && OPTION_BY_ERROR[error.errno];
    if (error && option !== undefined && !relaxed.has(option)) {
      relaxed.set(option, error);
      continue;
    }
    const helpful = [...relaxed].filter(([name]) => name !== option);
    return {
      error,
      causes: helpful.map(([name, first]) => ({ kind: "needsOptionOff", option: name, error: first })),
    };
  }
}

function explainRejection(
  object: SchemaObject,
  error: ServerRejection,
  {
    rejectedObjects,
    reservedWords,
  }: { readonly rejectedObjects: readonly SchemaObject[]; readonly reservedWords: ReadonlySet<string> },
): SchemaTrialCause {
  const dependency =
    MISSING_DEPENDENCY.has(error.errno) && rejectedObjects.find((other) => dependsOn(object, other));
  if (dependency) return { kind: "dependent", dependency };
  const reserved = listWords(object).filter(
    ({ word, isCall }) => !isCall && reservedWords.has(word) && !COMMON_KEYWORDS.includes(word),
  );
  return {
    kind: "rejected",
    error,
    reservedWords: error.errno === SYNTAX_ERROR ? [...new Set(reserved.map(({ word }) => word))] : [],
    hashFunctions: DISALLOWED_FUNCTION.has(error.errno)
      ? listCalls(object).filter((name) => /^(MD5|SHA1?)$/.test(name))
      : [],
  };
}

function dependsOn({ db, table, definition }: SchemaObject, other: SchemaObject): boolean {
  if (table !== undefined) return other.kind === "TABLE" && other.db === db && other.name === table;
  if (other.kind === "FUNCTION") return definition.includes(`\`${other.name}\`(`);
  return (other.kind === "TABLE" || other.kind === "VIEW") && definition.includes(quoteObjectName(other));
}

/** MySQL accepts a stored program that calls an unknown function, and fails only when the call is reached. */
function findCallers(objects: readonly SchemaObject[], missing: ReadonlySet<string>): SchemaTrialFailure[] {
  const stored = new Set(
    objects.filter(({ kind }) => kind === "FUNCTION").map(({ db, name }) => `${db}.${name.toUpperCase()}`),
  );
  return objects.flatMap((object) => {
    const functions = listCalls(object).filter(
      (name) => missing.has(name) && !stored.has(`${object.db}.${name}`),
    );
    return functions.length === 0 ? [] : [{ object, cause: { kind: "missingFunctions", functions } }];
  });
}

const listWords = ({ definition, sessionSettings }: SchemaObject): DefinitionWord[] =>
  listDefinitionWords(definition.toString(), {
    backslashEscapes: !sessionSettings.join().includes("NO_BACKSLASH_ESCAPES"),
  });

const listCalls = (object: SchemaObject): string[] => [
  ...new Set(listWords(object).flatMap(({ word, isCall }) => (isCall ? [word] : []))),
];
