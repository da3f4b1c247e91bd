import { stripVTControlCharacters } from "node:util";
import { dump } from "js-yaml";
import type { KubeObject } from "../../../lib/kube/objects";
import type { OutputFormat } from "./flags";

/** Standard output or standard error, connected to a terminal or a pipe. */
export interface CliOutputStream {
  write(text: string): void;
  /** Resolves when a slow reader, such as a pager, has caught up. */
  drain?(): Promise<unknown>;
  readonly isTerminal: boolean;
  /** The terminal's width. Undefined for a pipe. */
  readonly columns?: number;
}

export type TerminalTextStyle = "good" | "bad" | "busy" | "strong" | "dim";
/** Applies a style to text, or returns the text unchanged if colours are off. */
export type TextColouriser = (tone: TerminalTextStyle, text: string) => string;

const ANSI_CODES: Readonly<Record<TerminalTextStyle, number>> = {
  good: 32,
  bad: 31,
  busy: 33,
  strong: 1,
  dim: 2,
};
export const noOpColouriser: TextColouriser = (_, text) => text;
const ansiColouriser: TextColouriser = (tone, text) =>
  text === "" ? "" : `\u001b[${ANSI_CODES[tone]}m${text}\u001b[0m`;

/** Uses colours only in a terminal, and respects https://no-color.org. */
export const selectColouriser = (
  sink: CliOutputStream,
  environment: Readonly<Record<string, string | undefined>>,
): TextColouriser =>
  sink.isTerminal && (environment["NO_COLOR"] ?? "") === "" && environment["TERM"] !== "dumb"
    ? ansiColouriser
    : noOpColouriser;

// Anyone who can write an object controls its names and messages, so they could inject terminal commands.
const CONTROL_CHARACTERS = /\u001b(?!\[\d*m)|[\u0000-\u0008\u000b-\u001a\u001c-\u001f\u007f-\u009f]/g;

/** Replaces control characters, except for colour codes, tabs and newlines. */
export const sanitiseForTerminal = (text: string): string => text.replace(CONTROL_CHARACTERS, "�");

const getVisibleWidth = (text: string): number => stripVTControlCharacters(text).length;

/** Pads each column to its widest cell, without trailing spaces. */
export function formatTextTable(rows: readonly (readonly string[])[], indent = ""): string[] {
  const widths = rows.reduce<number[]>((widest, row) => {
    row.forEach((cell, at) => (widest[at] = Math.max(widest[at] ?? 0, getVisibleWidth(cell))));
    return widest;
  }, []);
  const padded = (cell: string, at: number): string =>
    cell + " ".repeat(Math.max(0, (widths[at] ?? 0) - getVisibleWidth(cell)));
  return rows.map((row) => `${indent}${row.map(padded).join("   ")}`.trimEnd());
}

/** @param columns the terminal's width. If undefined, the line is not truncated. */
export const truncateLine = (line: string, columns: number | undefined): string =>
  columns !== undefined && line.length > columns ? `${line.slice(0, columns - 1)}…` : line;

/** JSON.stringify leaves DEL and the C1 control characters unescaped. */
const formatJson = (data: object, indent?: number): string =>
  JSON.stringify(data, undefined, indent).replace(
    /[\u007f-\u009f]/g,
    (character) => `\\u00${character.charCodeAt(0).toString(16)}`,
  );

/** Shown for missing values, such as those that an older controller does not report. */
export const UNKNOWN_PLACEHOLDER = "unknown";

export class CommandOutput {
  constructor(
    private readonly out: CliOutputStream,
    private readonly err: CliOutputStream,
    /** The value of -o. Undefined selects human-readable text. */
    readonly format: OutputFormat | undefined,
    readonly colourise: TextColouriser,
  ) {}

  /** Prints a result: `data` for a machine-readable format, and otherwise the lines from `page`. */
  show(data: object, page: () => readonly string[]): void {
    switch (this.format) {
      case "json":
        return this.out.write(`${formatJson(wrapInList(data), 2)}\n`);
      case "yaml":
        return this.out.write(formatYamlDocuments(data));
      case "name":
        return this.printLines(formatResourceNames(data));
      default:
        return this.printLines(page());
    }
  }

  /** Prints one item of a stream. JSON output has one object per line. */
  stream(data: object, line: string): void {
    if (this.format === "json") return this.out.write(`${formatJson(data)}\n`);
    if (this.format === "yaml") return this.out.write(`---\n${formatYamlDocuments(data)}`);
    this.printLines([line]);
  }

  printLines(lines: readonly string[]): void {
    if (lines.length > 0) this.out.write(lines.map((line) => `${sanitiseForTerminal(line)}\n`).join(""));
  }

  /** Prints progress or advice on standard error, so that it stays out of piped output. */
  printNotice(line: string): void {
    this.err.write(`${sanitiseForTerminal(line)}\n`);
  }
}

/** Wraps an array in a List, as kubectl does. */
const wrapInList = (data: object): object =>
  Array.isArray(data) ? { apiVersion: "v1", kind: "List", items: data as object[] } : data;

/** Formats one object, or an array as a multi-document manifest. */
export function formatYamlDocuments(data: object): string {
  const each = Array.isArray(data) ? (data as object[]) : [data];
  return each.map((one) => dump(one, { lineWidth: -1, noRefs: true })).join("---\n");
}

/** Formats objects like `kubectl get -o name`. */
function formatResourceNames(data: object): string[] {
  const each = (Array.isArray(data) ? data : [data]) as readonly Partial<KubeObject>[];
  return each.flatMap(({ apiVersion = "", kind, metadata }) => {
    if (kind === undefined || metadata === undefined) return [];
    const [group, version] = apiVersion.split("/");
    return [`${kind.toLowerCase()}${version === undefined ? "" : `.${group}`}/${metadata.name}`];
  });
}
