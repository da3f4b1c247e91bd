/** The space left after "plan: ". api/kinds/problem.ts wraps warnings at 120 characters. */
const MAX_PLAN_LINE_LENGTH = 114;

export interface PlanListParts {
  /** The label, for example "restart". */
  readonly label: string;
  readonly items: readonly string[];
  readonly separator: string;
  /** Text that follows the last item. */
  readonly suffix: string;
}

/** Formats "restart: a, b, c (reason)". A long list continues on lines that start with "then:". */
export function formatPlanList({ label, items, separator, suffix }: PlanListParts): string[] {
  const lines: string[] = [];
  let line = `${label}: `;
  items.forEach((item, at) => {
    const isLast = at === items.length - 1;
    const text = `${item}${isLast ? suffix : ""}`;
    const isFirst = line.endsWith(": ");
    if (!isFirst && line.length + separator.length + text.length + (isLast ? 0 : 1) > MAX_PLAN_LINE_LENGTH) {
      lines.push(`${line},`);
      line = `then: ${text}`;
    } else line += isFirst ? text : `${separator}${text}`;
  });
  return [...lines, line];
}

/** For example, "2027-01-03 03:00 UTC". */
export const formatPlanTime = (time: Date): string =>
  `${time.toISOString().slice(0, 16).replace("T", " ")} UTC`;

export function formatFieldValue(value: unknown): string {
  if (value === undefined) return "default";
  return typeof value === "string" ? value : JSON.stringify(value);
}
