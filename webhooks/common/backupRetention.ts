/** Spells out retention periods, because 6m is easily read as six months. */
import { parseDurationMs, spellDuration } from "../../api/kinds/duration";
import { createAdvice, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";

/** `describe` states the effect of a period, such as "6 minutes". Only seconds and minutes are reported. */
export function warnShortPeriod(
  path: FieldPath,
  period: string | undefined,
  describe: (formatted: string) => string,
): ValidationProblem[] {
  const [, count, unit] = /^(\d+)([sm])$/.exec(period ?? "") ?? [];
  if (period === undefined || count === undefined) return [];
  const remedy = unit === "m" ? `m means minutes; for months, write ${30 * Number(count)}d.` : "Use h or d.";
  const field = path.slice(1).join(".");
  return [
    createAdvice(
      path,
      `with ${field} ${period}, ${describe(spellDuration(parseDurationMs(period)))}. ${remedy}`,
    ),
  ];
}

/** `at` is the path of a MySQLBackup's spec or of a schedule's template. */
export const warnShortBackupPeriods = (
  at: FieldPath,
  { expires, fullEvery }: { readonly expires?: string; readonly fullEvery?: string },
): ValidationProblem[] => [
  ...warnShortPeriod([...at, "expires"], expires, (age) => `a backup expires ${age} after it completes`),
  ...warnShortPeriod([...at, "fullEvery"], fullEvery, (age) => `a full backup is due every ${age}`),
];
