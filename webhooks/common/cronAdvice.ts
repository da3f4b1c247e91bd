import { createAdvice, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";

/** "0 3 1-7 * 0" looks like the first Sunday of a month, but also matches each of its first seven days. */
export function warnDayOrWeekday(path: FieldPath, schedule: string): ValidationProblem[] {
  const [, , day = "*", , weekday = "*"] = schedule.trim().split(/ +/);
  if ([day, weekday].some((one) => one.startsWith("*"))) return [];
  const message = `${schedule} runs when either the day of month (${day}) or the weekday (${weekday}) matches. Set one of them to *.`;
  return [createAdvice(path, message)];
}
