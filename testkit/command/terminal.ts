/** Console output for commands: short aligned lines, coloured on a terminal. */
import { formatCount } from "../../lib/formatCount";
import { errorText } from "../errors";

const colours = process.stdout.isTTY && process.env["NO_COLOR"] === undefined;
const paint =
  (code: number) =>
  (text: string): string =>
    colours ? `\u001b[${code}m${text}\u001b[0m` : text;

export const bold = paint(1);
export const dim = paint(2);
export const red = paint(31);
export const green = paint(32);

export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** Prints an indented line below the last step. */
export const note = (text: string): void => console.log(`    ${text}`);

export function done(text: string, ms?: number): void {
  const took = ms === undefined ? "" : dim(`  ${seconds(ms)}`);
  console.log(`${green("  ok")} ${text}${took}`);
}

/** Runs one step and prints how long it took; a failure is printed with the step's name and thrown again. */
export async function step<T>(name: string, work: () => Promise<T>): Promise<T> {
  const from = Date.now();
  try {
    const result = await work();
    done(name, Date.now() - from);
    return result;
  } catch (cause) {
    console.log(`${red("fail")} ${name}${dim(`  ${seconds(Date.now() - from)}`)}`);
    throw cause;
  }
}

/** Pads each column to its widest cell. `right` lists the indexes of right-aligned columns. */
export function table(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  right: readonly number[] = [],
): string[] {
  const widths = head.map((cell, i) => Math.max(cell.length, ...rows.map((row) => (row[i] ?? "").length)));
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell, i) => (right.includes(i) ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0)))
      .join("   ")
      .trimEnd();
  return [head, ...rows].map((cells) => line(cells));
}

const LINES_MAX = 20;

/** Returns the first lines of a tool's output, without npm's warnings. */
export function shorten(text: string): string {
  const lines = text.split("\n").filter((line) => line.trim() !== "" && !line.startsWith("npm warn"));
  const more = lines.length > LINES_MAX ? [`… ${formatCount(lines.length - LINES_MAX, "more line")}`] : [];
  return [...lines.slice(0, LINES_MAX), ...more].join("\n");
}

/** Prints the error and troubleshooting hints, and sets the exit code to 1. */
export function fail(cause: unknown, where: readonly string[]): void {
  const text = errorText(cause);
  console.error(`\n${red("failed:")} ${shorten(text)}`);
  for (const line of where) console.error(`  ${line}`);
  process.exitCode = 1;
}

export const LOOK = [
  "To investigate, run make sandbox-shell, then: kubectl get mysql,pods -o wide; kubectl describe mysql; kubectl logs <pod>",
  "Node logs are in .sandbox/logs/. See docs/quickstart.md, Troubleshooting the quickstart",
];
