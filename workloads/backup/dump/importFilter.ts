/**
 * A dump from another server contains statements that a cluster rejects. examples/import.sed, which
 * docs/dumps.md recommends, rewrites them. The filter relies on the line format of dump tools, so it is not
 * applied to handwritten SQL.
 */
import { spawn } from "node:child_process";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createInterface } from "node:readline";

/** Dump tools identify themselves in one of the first lines. */
const DUMP_TOOL_HEADER = /^-- (MySQL dump|MariaDB dump|phpMyAdmin SQL Dump|Dump created by MySQL pump)/m;
const START_BYTES = 4_096;

/** The script is next to the bundle, both in the image and in tests. */
const getScriptPath = (): string => join(dirname(process.argv[1] ?? ""), "import.sed");

/** Checks the start of a file for the header of a dump tool. */
export const isDumpToolOutput = (start: Buffer): boolean =>
  DUMP_TOOL_HEADER.test(start.subarray(0, START_BYTES).toString("latin1"));

/** @throws the source's error, or Error if sed is missing or fails */
export async function* applyImportFilter(
  source: AsyncIterable<Buffer>,
  extraArgs: readonly string[] = [],
): AsyncGenerator<Buffer> {
  const env = { ...process.env, LC_ALL: "C" };
  const sed = spawn("sed", ["-E", ...extraArgs, "-f", getScriptPath()], {
    env,
    stdio: ["pipe", "pipe", "pipe"],
  });
  let stderr = "";
  sed.stderr.on("data", (text: Buffer) => (stderr += text.toString()));
  const ended = new Promise<number | null>((resolve, reject) => {
    sed.once("error", () =>
      reject(
        new Error("the image does not contain sed, which is required to import dumps from other servers"),
      ),
    );
    sed.once("close", resolve);
  });
  const feeding = pipeline(Readable.from(source, { objectMode: false }), sed.stdin);
  for (const each of [ended, feeding]) each.catch(() => undefined);
  try {
    yield* sed.stdout as AsyncIterable<Buffer>;
    const code = await ended;
    await feeding;
    if (code !== 0) throw new Error(`the import filter (sed) failed: ${stderr.trim()}`);
  } finally {
    sed.kill("SIGKILL");
  }
}

/** Maps an output line back to the input, by making sed print each input line's number before its output. */
export async function findUnfilteredLineNumber(source: AsyncIterable<Buffer>, line: number): Promise<number> {
  const numbered = createInterface({
    input: Readable.from(applyImportFilter(source, ["-e", "="]), { objectMode: false }),
  });
  let [original, outputLine] = [0, 0];
  for await (const text of numbered) {
    if (/^[1-9]\d*$/.test(text) && Number(text) > original) original = Number(text);
    else if (++outputLine === line) break;
  }
  return original;
}
