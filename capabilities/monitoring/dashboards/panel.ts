/** The types that define a dashboard. grafana.ts converts them to Grafana's format. */

export type Unit =
  | "short"
  | "s"
  | "ms"
  | "bytes"
  | "Bps"
  | "percentunit"
  | "ops"
  | "dateTimeFromNow"
  | "none";

export interface Panel {
  readonly title: string;
  /** The panel's description: what it shows and which values indicate a problem. */
  readonly about?: string;
  readonly kind: "lines" | "figure" | "table";
  readonly unit?: Unit;
  /** Makes a stat panel show the series name instead of its value. */
  readonly isNamed?: true;
  /** Queries by legend. `$of` is a placeholder for the dashboard's label matchers. */
  readonly queries: Readonly<Record<string, string>>;
}

export interface Row {
  readonly title: string;
  readonly panels: readonly Panel[];
}

export interface Variable {
  readonly name: string;
  /** The query that lists the variable's values. */
  readonly query: string;
  /** Allows selecting several or all values. */
  readonly isMany?: true;
}

export interface Dashboard {
  /** Part of the dashboard's URL in Grafana, so it must never change. */
  readonly uid: string;
  readonly title: string;
  readonly variables: readonly Variable[];
  /** The label matchers that replace `$of` in each query. */
  readonly of: string;
  readonly rows: readonly Row[];
}

export const panelsOf = ({ rows }: Pick<Dashboard, "rows">): readonly Panel[] =>
  rows.flatMap(({ panels }) => panels);

/** Replaces `$of` with the label matchers. Grafana substitutes its own variables later. */
export const queryOf = (text: string, of: string): string =>
  of === "" ? text.replaceAll("{$of}", "").replaceAll("$of,", "") : text.replaceAll("$of", of);
