/** Formats the output of `top`. */
import type { StatementCost, StatementExample } from "../../../api/wire/statements";
import { harmless, table, type Paint } from "../frame/output";
import { duration, whole } from "./figures";

/** Long enough to identify a query with --digest. */
const NAME = 8;
const HEAD = ["SHARE", "TIME", "CALLS", "AVG", "ROWS/CALL", "ERRORS", "DIGEST", "STATEMENT"];

export interface Shown {
  readonly statements: readonly StatementCost[];
  /** The total time of all statements. */
  readonly seconds: number;
  /** The terminal's width. If undefined, lines are not truncated. */
  readonly columns: number | undefined;
  readonly paint: Paint;
}

export function tableOf({ statements, seconds, columns, paint }: Shown): string[] {
  if (statements.length === 0) return ["No queries found."];
  const rows = statements.map((one) => [
    `${Math.round((100 * one.seconds) / Math.max(seconds, one.seconds, 1e-9))} %`,
    duration(one.seconds),
    whole(one.count),
    duration(one.seconds / one.count),
    whole(one.rowsExamined / one.count),
    whole(one.errors),
    one.digest.slice(0, NAME),
    harmless(one.text.replace(/\s+/g, " ")),
  ]);
  const [head = "", ...lines] = table([HEAD, ...rows]);
  const cut = (line: string): string =>
    columns !== undefined && line.length > columns ? `${line.slice(0, columns - 1)}…` : line;
  return [paint("dim", head), ...lines.map(cut)];
}

export function aboutOne(cost: StatementCost, { example, plan, noPlan }: StatementExample): string[] {
  const figures = [
    ["Digest", cost.digest],
    ["Database", cost.database ?? "none selected"],
    ["Calls", whole(cost.count)],
    [
      "Time",
      `${duration(cost.seconds)} total, ${duration(cost.seconds / cost.count)} average, ${duration(cost.longestSeconds)} maximum`,
    ],
    ["Rows", `${whole(cost.rowsExamined)} examined, ${whole(cost.rowsSent)} sent`],
    ["Errors", whole(cost.errors)],
  ];
  const indented = (text: string): string[] =>
    harmless(text)
      .split("\n")
      .map((line) => `  ${line}`);
  return [
    ...table(figures),
    ...["", "Statement", ...indented(cost.text)],
    ...["", "Slowest recorded sample", ...indented(example ?? "MySQL no longer has a sample of this query")],
    ...(example === undefined ? [] : ["", "Plan", ...indented(plan ?? noPlan ?? "none")]),
  ];
}

/** Returns undefined if the agent's response is not an error. */
export const refusalIn = (answer: unknown): string | undefined =>
  typeof answer === "object" && answer !== null && "reason" in answer ? String(answer.reason) : undefined;
