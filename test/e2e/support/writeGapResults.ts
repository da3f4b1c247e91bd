/** Collects the write gaps of all tests; at the end of the run they are written to out/<project>.json. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { summariseMeasurements, writeBenchmarkResult, TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";

// The gaps are collected in a file because each test file runs in its own process.
const FILE = join(TEST_OUTPUT_DIRECTORY, "test", "gaps.jsonl");

interface Gap {
  readonly row: string;
  readonly ms: number;
}

/** Records a measured duration under a row name. */
export function recordWriteGap(name: string, ms: number): void {
  mkdirSync(dirname(FILE), { recursive: true });
  appendFileSync(FILE, `${JSON.stringify({ row: name, ms } satisfies Gap)}\n`);
}

export const clearWriteGaps = (): void => rmSync(FILE, { force: true });

/** Writes out/<name>.json. `lost` and `divergent` are always 0, because either one fails its test. */
export function saveWriteGapResults(name: string): void {
  if (!existsSync(FILE)) return;
  const gaps = readFileSync(FILE, "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Gap);
  const titles = [...new Set(gaps.map((gap) => gap.row))];
  const rows = titles.flatMap((title) =>
    summariseMeasurements(
      title,
      "ms",
      gaps.filter((gap) => gap.row === title).map(({ ms }) => ms),
    ),
  );
  writeBenchmarkResult({
    name,
    seed: null,
    rows,
    lost: 0,
    divergent: 0,
    falseFailovers: 0,
    faults: gaps.length,
  });
}
