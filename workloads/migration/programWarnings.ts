/** Finds what a stored program does that MySQL accepts in its definition, but rejects when it runs in a cluster. Pure. */
import { tokeniseSql, unquoteSqlName } from "../../api/mysql/sqlTokens";
import { compareSeries } from "../../api/mysql/versions";
import type { ExternalServerSchema } from "./schema";
import { formatSchemaObject } from "./trial/describeFailure";

/** Each pattern is applied to the upper-case tokens, separated by spaces and with empty strings. */
const RISKS: readonly {
  readonly pattern: RegExp;
  readonly sinceSeries?: string;
  readonly warning: string;
}[] = [
  {
    pattern: /(?<!\.) (MD5|SHA1?) \(/,
    sinceSeries: "9.6",
    warning:
      "calls MD5() or SHA1(), which fail with error 1123 in the cluster unless the argument is a string. Put CAST(… AS CHAR) around other arguments",
  },
  {
    pattern: / (SET|,) (@ @ )?(GLOBAL|PERSIST|PERSIST_ONLY) (\. )?\w+ (: )?= | SQL_LOG_BIN (: )?= /,
    warning:
      "sets a global variable or sql_log_bin, which no account of the cluster may do. Remove the statement",
  },
  {
    pattern: / INTO (OUTFILE|DUMPFILE) | LOAD_FILE \(/,
    warning: "uses files on the server, which no account of the cluster may do. Move that step to a client",
  },
];

export function describeProgramRisks(
  { programs, omittedDatabases = [] }: Pick<ExternalServerSchema, "programs" | "omittedDatabases">,
  series: string,
): string[] {
  // The schema trial queries the views.
  return programs
    .filter(({ kind }) => kind !== "VIEW")
    .flatMap((program) => {
      const tokens = [...tokeniseSql(program.definition.toString())];
      const code = tokens.map(({ kind, text }) => (kind === "string" ? "''" : text.toUpperCase())).join(" ");
      const qualifiers = tokens.filter((_, at) => tokens[at + 1]?.text === ".").map(unquoteSqlName);
      return [
        ...RISKS.filter(
          ({ pattern, sinceSeries = series }) =>
            compareSeries(series, sinceSeries) >= 0 && pattern.test(code),
        ).map(({ warning }) => warning),
        ...omittedDatabases
          .filter((db) => qualifiers.includes(db))
          .map(
            (db) =>
              `refers to the database ${db}, which is not migrated, and neither are privileges on it. Change the program, or provide what it needs after the cutover`,
          ),
      ].map((warning) => `The ${formatSchemaObject(program)} ${warning}.`);
    });
}
