/** Prints command output as text, tables, YAML or JSON. */
import { dump } from "js-yaml";
import type { KubeObject } from "../../../kube/objects";
import type { Format } from "./switches";

/** Standard output or standard error, connected to a terminal or a pipe. */
export interface Sink {
  write(text: string): void;
  readonly isTerminal: boolean;
  /** The terminal's width. Undefined for a pipe. */
  readonly columns?: number;
}

export type Tone = "good" | "bad" | "busy" | "strong" | "dim";
/** Applies a style to text, or returns the text unchanged if colours are off. */
export type Paint = (tone: Tone, text: string) => string;

const CODES: Readonly<Record<Tone, number>> = { good: 32, bad: 31, busy: 33, strong: 1, dim: 2 };
export const plain: Paint = (_, text) => text;
const coloured: Paint = (tone, text) => (text === "" ? "" : `\u001b[${CODES[tone]}m${text}\u001b[0m`);

/** Uses colours only in a terminal, and respects https://no-color.org. */
export const paintFor = (sink: Sink, environment: Readonly<Record<string, string | undefined>>): Paint =>
  sink.isTerminal && (environment["NO_COLOR"] ?? "") === "" && environment["TERM"] !== "dumb"
    ? coloured
    : plain;

const COLOUR = /\u001b\[\d*m/g;
// Anyone who can write an object controls its names and messages, so they could inject terminal commands.
const ORDERS = /\u001b(?!\[\d*m)|[\u0000-\u0008\u000b-\u001a\u001c-\u001f\u007f-\u009f]/g;

/** Replaces control characters, except for colour codes, tabs and newlines. */
export const harmless = (text: string): string => text.replace(ORDERS, "�");

const widthOf = (text: string): number => text.replace(COLOUR, "").length;

/** Pads each column to its widest cell, without trailing spaces. */
export function table(rows: readonly (readonly string[])[], indent = ""): string[] {
  const widths = rows.reduce<number[]>((most, row) => {
    row.forEach((cell, at) => (most[at] = Math.max(most[at] ?? 0, widthOf(cell))));
    return most;
  }, []);
  const padded = (cell: string, at: number): string =>
    cell + " ".repeat(Math.max(0, (widths[at] ?? 0) - widthOf(cell)));
  return rows.map((row) => `${indent}${row.map(padded).join("   ")}`.trimEnd());
}

/** Shown for missing values, such as those that an older controller does not report. */
export const UNKNOWN = "unknown";

export class Output {
  constructor(
    private readonly out: Sink,
    private readonly err: Sink,
    /** The value of -o. Undefined selects human-readable text. */
    readonly format: Format | undefined,
    readonly paint: Paint,
  ) {}

  /** Prints a result: `data` for a machine-readable format, and otherwise the lines from `page`. */
  show(data: object, page: () => readonly string[]): void {
    switch (this.format) {
      case "json":
        return this.out.write(`${JSON.stringify(listed(data), undefined, 2)}\n`);
      case "yaml":
        return this.out.write(yamlOf(data));
      case "name":
        return this.lines(namesIn(data));
      default:
        return this.lines(page());
    }
  }

  /** Prints one item of a stream. JSON output has one object per line. */
  stream(data: object, line: string): void {
    if (this.format === "json") return this.out.write(`${JSON.stringify(data)}\n`);
    if (this.format === "yaml") return this.out.write(`---\n${yamlOf(data)}`);
    this.lines([line]);
  }

  lines(lines: readonly string[]): void {
    if (lines.length > 0) this.out.write(lines.map((line) => `${harmless(line)}\n`).join(""));
  }

  /** Prints progress or advice on standard error, so that it stays out of piped output. */
  note(line: string): void {
    this.err.write(`${harmless(line)}\n`);
  }
}

/** Wraps an array in a List, as kubectl does. */
const listed = (data: object): object =>
  Array.isArray(data) ? { apiVersion: "v1", kind: "List", items: data as object[] } : data;

/** Formats one object, or an array as a multi-document manifest. */
export function yamlOf(data: object): string {
  const each = Array.isArray(data) ? (data as object[]) : [data];
  return each.map((one) => dump(one, { lineWidth: -1, noRefs: true })).join("---\n");
}

/** Formats objects like `kubectl get -o name`. */
function namesIn(data: object): string[] {
  const each = (Array.isArray(data) ? data : [data]) as readonly Partial<KubeObject>[];
  return each.flatMap(({ apiVersion = "", kind, metadata }) => {
    if (kind === undefined || metadata === undefined) return [];
    const [group, version] = apiVersion.split("/");
    return [`${kind.toLowerCase()}${version === undefined ? "" : `.${group}`}/${metadata.name}`];
  });
}
