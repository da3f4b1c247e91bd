/** Puts the verdicts of both builds side by side. */
import type { BuildName } from "./plan";
import type { IncidentRecord } from "./record";
import { GOALS, evaluateGoal, type Goal, type GoalResult } from "./verdicts";

type ReportRow = Pick<Goal, "id" | "incident" | "goal"> & Partial<Record<BuildName, GoalResult>>;

export interface IncidentReport {
  /** A build has several commits if its rows were run or resumed at different times. */
  readonly commits: Readonly<Record<BuildName, readonly string[]>>;
  readonly rows: readonly ReportRow[];
}

export function buildIncidentReport(trials: readonly IncidentRecord[]): IncidentReport {
  const baseline = trials.filter(({ build }) => build === "baseline");
  const current = trials.filter(({ build }) => build === "current");
  const listCommits = (some: readonly IncidentRecord[]): string[] => [
    ...new Set(some.map(({ commit }) => commit)),
  ];
  return {
    commits: { baseline: listCommits(baseline), current: listCommits(current) },
    rows: GOALS.map((goal) => ({
      id: goal.id,
      incident: goal.incident,
      goal: goal.goal,
      baseline: evaluateGoal(goal, baseline),
      current: evaluateGoal(goal, current),
    })),
  };
}

export function formatMarkdownReport({ commits, rows }: IncidentReport): string {
  const head = [
    "Row",
    "Incident",
    "Goal",
    ["Baseline", ...commits.baseline].join(" "),
    ["Current", ...commits.current].join(" "),
  ];
  const body = rows.map((row) => [
    row.id,
    row.incident,
    row.goal,
    formatResult(row.baseline),
    formatResult(row.current),
  ]);
  return [head, head.map(() => "---"), ...body].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

function formatResult(result: GoalResult | undefined): string {
  if (!result) return "not run";
  const { verdict, summary, ratio, n, failed, load } = result;
  const conditions = [`n = ${n}`, ...(failed > 0 ? [`${failed} failed`] : []), `load ${load.join(" to ")}`];
  return `**${verdict}**${ratio === undefined ? "" : `, ratio ${ratio}`}: ${summary} (${conditions.join(", ")})`;
}
