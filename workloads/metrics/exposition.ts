/**
 * Parses, merges and formats the Prometheus text format, which requires each metric family to appear only
 * once. Pure.
 */

export interface MetricFamily {
  readonly help: string;
  readonly type: string;
  /** Complete sample lines. */
  readonly samples: readonly string[];
}

export type MetricFamilies = ReadonlyMap<string, MetricFamily>;
export type MetricLabels = Readonly<Record<string, string>>;

type MutableFamily = { help: string; type: string; samples: string[] };

const METADATA_LINE = /^# (HELP|TYPE) (\S+) ?(.*)$/;
const NAME = /^[a-zA-Z_:][\w:]*/;

/** Parses one response and prepends `labels` to each sample's labels. */
export function parseMetricFamilies(text: string, labels: MetricLabels = {}): MetricFamilies {
  const found = new Map<string, MutableFamily>();
  const getOrCreateFamily = (name: string): MutableFamily => {
    const known = found.get(name) ?? { help: "", type: "untyped", samples: [] };
    found.set(name, known);
    return known;
  };
  const added = formatMetricLabels(labels);
  let current = "";
  for (const line of text.split("\n")) {
    const [, keyword, named = "", rest = ""] = METADATA_LINE.exec(line) ?? [];
    const [name] = NAME.exec(line) ?? [];
    if (keyword !== undefined) {
      current = named;
      getOrCreateFamily(named)[keyword === "HELP" ? "help" : "type"] = rest;
    } else if (name !== undefined) {
      // A histogram's sample names extend the family name.
      if (current === "" || !name.startsWith(current)) current = name;
      getOrCreateFamily(current).samples.push(withLabels(line, name, added));
    }
  }
  return found;
}

function withLabels(line: string, name: string, added: string): string {
  if (added === "") return line;
  const rest = line.slice(name.length);
  if (!rest.startsWith("{")) return `${name}{${added}}${rest}`;
  return rest.startsWith("{}") ? `${name}{${added}}${rest.slice(2)}` : `${name}{${added},${rest.slice(1)}`;
}

const escapeLabelValue = (value: string): string =>
  value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");

export const formatMetricLabels = (labels: MetricLabels): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}="${escapeLabelValue(value)}"`)
    .join(",");

export function mergeMetricFamilies(all: readonly MetricFamilies[]): MetricFamilies {
  const result = new Map<string, MutableFamily>();
  for (const [name, { help, type, samples }] of all.flatMap((families) => [...families])) {
    const known = result.get(name);
    // Spreading could exceed the argument limit, because a per-table collector can return very many samples.
    if (known) for (const sample of samples) known.samples.push(sample);
    else result.set(name, { help, type, samples: [...samples] });
  }
  return result;
}

export function formatMetricFamilies(families: MetricFamilies): string {
  const lines: string[] = [];
  for (const [name, { help, type, samples }] of families) {
    if (samples.length === 0) continue;
    if (help !== "") lines.push(`# HELP ${name} ${help}`);
    lines.push(`# TYPE ${name} ${type}`);
    for (const sample of samples) lines.push(sample);
  }
  return `${lines.join("\n")}\n`;
}

/** Returns one gauge with a value for each set of labels. */
export function buildGauge(
  name: string,
  help: string,
  ...values: readonly (readonly [labels: MetricLabels, value: number])[]
): MetricFamilies {
  const samples = values.map(([labels, value]) => `${name}{${formatMetricLabels(labels)}} ${value}`);
  return new Map([[name, { help, type: "gauge", samples }]]);
}
