/** Converts a dashboard definition to Grafana's JSON model. */
import { queryOf, type Dashboard, type Panel, type Row, type Variable } from "./panel";

const COLUMNS = 24;
const SOURCE = { type: "prometheus", uid: "${source}" };
const TYPES = { lines: "timeseries", figure: "stat", table: "table" } as const;
const SIZES: Readonly<Record<Panel["kind"], readonly [width: number, height: number]>> = {
  lines: [8, 7],
  figure: [4, 4],
  table: [24, 8],
};

/** `defaults` holds the initial values of the dashboard's variables. */
export function grafanaOf(dashboard: Dashboard, chosen: Readonly<Record<string, string>> = {}): object {
  return {
    uid: dashboard.uid,
    title: dashboard.title,
    tags: ["porpoise", "mysql"],
    schemaVersion: 39,
    version: 1,
    editable: true,
    refresh: "30s",
    time: { from: "now-3h", to: "now" },
    templating: {
      list: [
        { name: "source", label: "Prometheus", type: "datasource", query: "prometheus" },
        ...dashboard.variables.map((variable) => variableOf(variable, chosen[variable.name])),
      ],
    },
    panels: panelsIn(dashboard),
  };
}

const variableOf = ({ name, query, isMany }: Variable, value: string | undefined): object => ({
  name,
  type: "query",
  datasource: SOURCE,
  refresh: 2,
  sort: 1,
  definition: query,
  query: { query, refId: name },
  ...(isMany && { multi: true, includeAll: true, allValue: ".*" }),
  ...(value !== undefined && { current: { text: value, value } }),
  ...(value === undefined && isMany && { current: { text: "All", value: "$__all" } }),
});

function panelsIn({ rows, of }: Dashboard): object[] {
  let [id, y] = [0, 0];
  const next = (): number => (id += 1);
  return rows.flatMap((row: Row) => {
    const head = { id: next(), type: "row", title: row.title, collapsed: false };
    const heading = { ...head, gridPos: { x: 0, y, w: COLUMNS, h: 1 }, panels: [] };
    y += 1;
    let [x, height] = [0, 0];
    const panels = row.panels.map((panel) => {
      const [w, h] = SIZES[panel.kind];
      if (x + w > COLUMNS) [x, y, height] = [0, y + height, 0];
      const made = panelOf(panel, { of, id: next(), gridPos: { x, y, w, h } });
      [x, height] = [x + w, Math.max(height, h)];
      return made;
    });
    y += height;
    return [heading, ...panels];
  });
}

interface Place {
  readonly of: string;
  readonly id: number;
  readonly gridPos: object;
}

function panelOf(panel: Panel, { of, id, gridPos }: Place): object {
  const { title, about, kind, unit = "short", queries, isNamed } = panel;
  return {
    id,
    title,
    type: TYPES[kind],
    datasource: SOURCE,
    gridPos,
    ...(about !== undefined && { description: about }),
    fieldConfig: { defaults: { unit, ...(kind === "lines" && { min: 0 }) }, overrides: [] },
    ...(kind === "figure" && {
      options: { reduceOptions: { calcs: ["lastNotNull"] }, textMode: isNamed ? "name" : "auto" },
    }),
    targets: Object.entries(queries).map(([legend, query], at) => ({
      refId: String.fromCharCode(65 + at),
      datasource: SOURCE,
      expr: queryOf(query, of),
      ...(kind === "lines" ? { legendFormat: legend } : { legendFormat: legend, instant: true }),
      ...(kind === "table" && { format: "table" }),
    })),
  };
}
