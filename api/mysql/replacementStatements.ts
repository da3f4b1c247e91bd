/**
 * The statements that may replace a failed transaction. They are committed under its GTID, so they must form
 * exactly one transaction. These rules catch mistakes and are not a security boundary. Pure.
 */
import { isReservedDatabase } from "../kinds/reservedNames";
import { tokeniseSql } from "./sqlTokens";
import { classifyStatement } from "./statementTargets";

export interface ReplacementProblem {
  readonly index: number;
  readonly cause: string;
  readonly remedy: string;
}

const STORED_PROGRAMS: readonly string[] = ["PROCEDURE", "FUNCTION", "TRIGGER", "EVENT"];

function stripFinalSemicolon(sql: string): string {
  const last = [...tokeniseSql(sql)].at(-1);
  return last?.text === ";" ? sql.slice(0, last.start) : sql;
}

function findProblem(sql: string, isAlone: boolean): Omit<ReplacementProblem, "index"> | undefined {
  const statement = classifyStatement(sql);
  if (!("items" in statement))
    return {
      cause: "is not a supported replacement",
      remedy: "Use DDL, or a single-table INSERT, REPLACE, UPDATE or DELETE without an alias.",
    };
  const targets = statement.items.flatMap((item) => item.targets);
  if (targets.some(({ db }) => db === undefined || isReservedDatabase(db)))
    return { cause: "must name an application database", remedy: "Write each name as database.name." };
  const hasBody = targets.some(({ kind }) => STORED_PROGRAMS.includes(kind));
  if (!hasBody && [...tokeniseSql(sql)].some(({ text }) => text === ";"))
    return { cause: "contains several statements", remedy: "List each statement separately." };
  if (statement.kind === "schema" && !isAlone)
    return {
      cause: "is DDL, which cannot share a transaction",
      remedy: "Use either one DDL statement or only row changes.",
    };
  return statement.lacksDefiner === true
    ? {
        cause: "would make Porpoise's own account the definer",
        remedy: "Add a DEFINER clause that names an application account.",
      }
    : undefined;
}

export const findReplacementProblems = (statements: readonly string[]): ReplacementProblem[] =>
  statements.flatMap((sql, index) => {
    const problem = findProblem(stripFinalSemicolon(sql), statements.length === 1);
    return problem ? [{ index, ...problem }] : [];
  });

/** Without statements, the transaction is empty. The line break ends a trailing comment. */
export function buildReplacementTransaction(statements: readonly string[]): string[] {
  const body = statements.map((sql) => `${stripFinalSemicolon(sql)}\n`);
  return classifyStatement(body[0] ?? "").kind === "schema" ? body : ["BEGIN", ...body, "COMMIT"];
}
