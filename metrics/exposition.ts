/**
 * Parses, merges and formats the Prometheus text format, which requires each metric family to appear only
 * once. Pure.
 */

export interface Family {
  readonly help: string;
  readonly type: string;
  /** Complete sample lines. */
  readonly samples: readonly string[];
}

export type Families = ReadonlyMap<string, Family>;
export type Labels = Readonly<Record<string, string>>;

type Growing = { help: string; type: string; samples: string[] };

const HEAD = /^# (HELP|TYPE) (\S+) ?(.*)$/;
const NAME = /^[a-zA-Z_:][\w:]*/;

/** Parses one response and prepends `labels` to each sample's labels. */
export function familiesIn(text: string, labels: Labels = {}): Families {
  const found = new Map<string, Growing>();
  const familyOf = (name: string): Growing => {
    const known = found.get(name) ?? { help: "", type: "untyped", samples: [] };
    found.set(name, known);
    return known;
  };
  const added = labelText(labels);
  let current = "";
  for (const line of text.split("\n")) {
    const [, what, named = "", rest = ""] = HEAD.exec(line) ?? [];
    const [name] = NAME.exec(line) ?? [];
    if (what !== undefined) {
      current = named;
      familyOf(named)[what === "HELP" ? "help" : "type"] = rest;
    } else if (name !== undefined) {
      // A histogram's sample names extend the family name.
      if (current === "" || !name.startsWith(current)) current = name;
      familyOf(current).samples.push(withLabels(line, name, added));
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

const escaped = (value: string): string =>
  value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");

export const labelText = (labels: Labels): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(value)}"`)
    .join(",");

export function merged(all: readonly Families[]): Families {
  const result = new Map<string, Growing>();
  for (const [name, { help, type, samples }] of all.flatMap((families) => [...families])) {
    const known = result.get(name);
    // Spreading could exceed the argument limit, because a per-table collector can return very many samples.
    if (known) for (const sample of samples) known.samples.push(sample);
    else result.set(name, { help, type, samples: [...samples] });
  }
  return result;
}

export function textOf(families: Families): string {
  const lines: string[] = [];
  for (const [name, { help, type, samples }] of families) {
    if (samples.length === 0) continue;
    if (help !== "") lines.push(`# HELP ${name} ${help}`);
    lines.push(`# TYPE ${name} ${type}`);
    for (const sample of samples) lines.push(sample);
  }
  return `${lines.join("\n")}\n`;
}

/** One metric with a value for each set of labels. */
export const family = (
  help: string,
  type: "gauge" | "counter",
  samples: readonly (readonly [name: string, labels: Labels, value: number | string])[],
): Family => ({
  help,
  type,
  samples: samples.map(([name, labels, value]) => `${name}{${labelText(labels)}} ${String(value)}`),
});
