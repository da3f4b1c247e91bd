/** Sorts and formats query statistics. */
import type { StatementCost } from "../../../api/wire/statements";

export const ORDERS = ["time", "rows", "errors", "calls"] as const;
export type Order = (typeof ORDERS)[number];

const FIGURE: Readonly<Record<Order, (cost: StatementCost) => number>> = {
  time: ({ seconds }) => seconds,
  rows: ({ rowsExamined }) => rowsExamined,
  errors: ({ errors }) => errors,
  calls: ({ count }) => count,
};

/** Sorts in descending order, and omits queries whose value for the sort key is zero. */
export const ordered = (statements: readonly StatementCost[], by: Order): StatementCost[] =>
  statements.filter((one) => FIGURE[by](one) > 0).sort((a, b) => FIGURE[by](b) - FIGURE[by](a));

export const whole = (value: number): string => Math.round(value).toLocaleString("en");

export function duration(seconds: number): string {
  if (seconds >= 10) return `${whole(seconds)} s`;
  if (seconds >= 1) return `${seconds.toFixed(1)} s`;
  const ms = seconds * 1_000;
  return ms >= 10 ? `${Math.round(ms)} ms` : `${ms.toFixed(ms >= 1 ? 1 : 2)} ms`;
}

/** Returns, for example, "59 min". The result follows the words "in the last". */
export function span(since: string, nowMs: number): string {
  const minutes = Math.round((nowMs - Date.parse(since)) / 60_000);
  return minutes < 1 ? "minute" : `${minutes} min`;
}
