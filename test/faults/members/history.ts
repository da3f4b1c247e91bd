/** Client operation histories, and the Porcupine linearizability checker in checker/main.go. */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { TEST_CACHE_DIRECTORY } from "../../kit/process/mysqlPackage";
import { runHostCommand } from "../../../scripts/lib/run";

/** The field names match those in checker/main.go. */
export interface HistoryOperation {
  readonly client: number;
  readonly object: "register" | "list";
  readonly key: number;
  readonly kind: "read" | "write" | "cas" | "append";
  /** The value that was written, appended or read. */
  readonly value: string;
  readonly expected: string;
  readonly found: boolean;
  /** The client received no result, so the outcome is unknown. */
  readonly unknown: boolean;
  /** `call` and `return` are nanoseconds on a shared monotonic clock. */
  readonly call: number;
  readonly return: number;
}

export interface LinearizabilityResult {
  readonly result: "ok" | "illegal" | "unknown";
  readonly operations: number;
  readonly unknown: number;
  /** The objects whose history is not linearizable, or null if there are none. */
  readonly illegal: readonly string[] | null;
  readonly undecided: readonly string[] | null;
}

const SOURCES = join(__dirname, "../checker");
const TIMEOUT_MS = 3_600_000;

/** Builds the checker unless it is cached, and returns its path. */
export async function buildLinearizabilityChecker(): Promise<string> {
  const sources = readdirSync(SOURCES).filter((name) => /\.(go|mod|sum)$/.test(name));
  const text = sources.map((name) => readFileSync(join(SOURCES, name), "utf8")).join("\0");
  const program = join(
    TEST_CACHE_DIRECTORY,
    `history-checker-${createHash("sha256").update(text).digest("hex").slice(0, 12)}`,
  );
  if (existsSync(program)) return program;
  mkdirSync(TEST_CACHE_DIRECTORY, { recursive: true });
  const partial = `${program}.${process.pid}`;
  await runHostCommand("go", ["build", "-o", partial, "."], { cwd: SOURCES, timeoutMs: TIMEOUT_MS });
  renameSync(partial, program);
  return program;
}

/**
 * Checks whether a single copy of the data, executing operations sequentially, could produce this history.
 */
export async function checkLinearizability(
  program: string,
  history: readonly HistoryOperation[],
  /** The directory for visualisations of violations. */
  diagramDirectory?: string,
): Promise<LinearizabilityResult> {
  const input = history.map((operation) => `${JSON.stringify(operation)}\n`).join("");
  const args = diagramDirectory === undefined ? [] : [diagramDirectory];
  return JSON.parse(
    await runHostCommand(program, args, { input, timeoutMs: TIMEOUT_MS }),
  ) as LinearizabilityResult;
}
