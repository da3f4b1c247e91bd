/** Console output for commands: short aligned lines, coloured on a terminal. */
import { formatCount } from "../../../utils/formatCount";
import { formatThrownValue } from "../errors";

const colours = process.stdout.isTTY && process.env["NO_COLOR"] === undefined;
const paint =
  (code: number) =>
  (text: string): string =>
    colours ? `\u001b[${code}m${text}\u001b[0m` : text;

export const styleBold = paint(1);
export const styleDim = paint(2);
export const styleRed = paint(31);
export const styleGreen = paint(32);

export const formatMsAsSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** Prints an indented line below the last step. */
export const printProgressLine = (text: string): void => console.log(`    ${text}`);

export function printCompletedStep(text: string, ms?: number): void {
  const took = ms === undefined ? "" : styleDim(`  ${formatMsAsSeconds(ms)}`);
  console.log(`${styleGreen("  ok")} ${text}${took}`);
}

/** Runs one step and prints how long it took; a failure is printed with the step's name and thrown again. */
export async function runTimedStep<T>(name: string, work: () => Promise<T>): Promise<T> {
  const from = Date.now();
  try {
    const result = await work();
    printCompletedStep(name, Date.now() - from);
    return result;
  } catch (cause) {
    console.log(`${styleRed("fail")} ${name}${styleDim(`  ${formatMsAsSeconds(Date.now() - from)}`)}`);
    throw cause;
  }
}

/** Pads each column to its widest cell. `right` lists the indexes of right-aligned columns. */
export function formatTextTable(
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

const MAX_OUTPUT_LINES = 20;

/** Returns the first lines of a tool's output, without npm's warnings. */
export function truncateToolOutput(text: string): string {
  const lines = text.split("\n").filter((line) => line.trim() !== "" && !line.startsWith("npm warn"));
  const more =
    lines.length > MAX_OUTPUT_LINES ? [`… ${formatCount(lines.length - MAX_OUTPUT_LINES, "more line")}`] : [];
  return [...lines.slice(0, MAX_OUTPUT_LINES), ...more].join("\n");
}

/** Prints the error and troubleshooting hints, and sets the exit code to 1. */
export function reportCommandFailure(cause: unknown, hints: readonly string[]): void {
  const text = formatThrownValue(cause);
  console.error(`\n${styleRed("failed:")} ${truncateToolOutput(text)}`);
  for (const line of hints) console.error(`  ${line}`);
  process.exitCode = 1;
}

export const SANDBOX_TROUBLESHOOTING_HINTS = [
  "To investigate, run make sandbox-shell, then: kubectl get mysql,pods -o wide; kubectl describe mysql; kubectl logs <pod>",
  "Node logs are in .sandbox/logs/. See docs/quickstart.md, Troubleshooting the quickstart",
];
