/** Converts a dashboard definition to Grafana's JSON model. */
import {
  expandPanelQuery,
  type DashboardDefinition,
  type DashboardPanel,
  type DashboardRow,
  type DashboardVariable,
} from "./panel";

const GRID_COLUMNS = 24;
const DATA_SOURCE = { type: "prometheus", uid: "${source}" };
const PANEL_TYPES = { lines: "timeseries", figure: "stat", table: "table" } as const;
const PANEL_SIZES: Readonly<Record<DashboardPanel["kind"], readonly [width: number, height: number]>> = {
  lines: [8, 7],
  figure: [4, 4],
  table: [24, 8],
};

/** `defaults` holds the initial values of the dashboard's variables. */
export function buildGrafanaDashboard(
  dashboard: DashboardDefinition,
  defaults: Readonly<Record<string, string>> = {},
): object {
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
        ...dashboard.variables.map((variable) => buildVariable(variable, defaults[variable.name])),
      ],
    },
    panels: layOutPanels(dashboard),
  };
}

const buildVariable = ({ name, query, isMany }: DashboardVariable, value: string | undefined): object => ({
  name,
  type: "query",
  datasource: DATA_SOURCE,
  refresh: 2,
  sort: 1,
  definition: query,
  query: { query, refId: name },
  ...(isMany && { multi: true, includeAll: true, allValue: ".*" }),
  ...(value !== undefined && { current: { text: value, value } }),
  ...(value === undefined && isMany && { current: { text: "All", value: "$__all" } }),
});

function layOutPanels({ rows, of }: DashboardDefinition): object[] {
  let [id, y] = [0, 0];
  const next = (): number => (id += 1);
  return rows.flatMap((row: DashboardRow) => {
    const head = { id: next(), type: "row", title: row.title, collapsed: false };
    const heading = { ...head, gridPos: { x: 0, y, w: GRID_COLUMNS, h: 1 }, panels: [] };
    y += 1;
    let [x, height] = [0, 0];
    const panels = row.panels.map((panel) => {
      const [w, h] = PANEL_SIZES[panel.kind];
      if (x + w > GRID_COLUMNS) [x, y, height] = [0, y + height, 0];
      const made = buildPanel(panel, { of, id: next(), gridPos: { x, y, w, h } });
      [x, height] = [x + w, Math.max(height, h)];
      return made;
    });
    y += height;
    return [heading, ...panels];
  });
}

interface PanelContext {
  readonly of: string;
  readonly id: number;
  readonly gridPos: object;
}

function buildPanel(panel: DashboardPanel, { of, id, gridPos }: PanelContext): object {
  const { title, about, kind, unit = "short", queries, isNamed } = panel;
  return {
    id,
    title,
    type: PANEL_TYPES[kind],
    datasource: DATA_SOURCE,
    gridPos,
    ...(about !== undefined && { description: about }),
    fieldConfig: { defaults: { unit, ...(kind === "lines" && { min: 0 }) }, overrides: [] },
    ...(kind === "figure" && {
      // Grafana's default thresholds would colour every value green below 80 and red above.
      options: {
        colorMode: "none",
        reduceOptions: { calcs: ["lastNotNull"] },
        textMode: isNamed ? "name" : "auto",
      },
    }),
    targets: Object.entries(queries).map(([legend, query], at) => ({
      refId: String.fromCharCode(65 + at),
      datasource: DATA_SOURCE,
      expr: expandPanelQuery(query, of),
      ...(kind === "lines" ? { legendFormat: legend } : { legendFormat: legend, instant: true }),
      ...(kind === "table" && { format: "table" }),
    })),
  };
}
