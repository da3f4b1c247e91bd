/** Runs the Go compiler and prints its progress, since a first build takes minutes. */
import { spawn } from "node:child_process";
import { statSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { startProgressHeartbeat } from "../scripts/lib/log";

export interface GoBuildOptions {
  /** The name shown in progress messages. */
  readonly name: string;
  readonly dir: string;
  /** The main package of each program. */
  readonly packages: readonly string[];
  /** A file, or a directory if there are several programs. */
  readonly output: string;
  readonly ldflags: readonly string[];
  /** Turns optimisation off, which shortens the build. */
  readonly isUnoptimised?: boolean;
  readonly env: Readonly<Record<string, string>>;
}

const GO_TIMEOUT_MS = 3_600_000;
/** Linking takes about as long as compiling this many bytes of source. */
const LINK_BYTES = 6_000_000;

/** Downloads the sources, then compiles and links. @throws with the compiler's message. */
export async function runGoBuild(build: GoBuildOptions): Promise<void> {
  const sizes = await measureSourceSizes(build);
  const total = [...sizes.values()].reduce((sum, size) => sum + size, LINK_BYTES * build.packages.length);
  const from = Date.now();
  let compiled = 0;
  const stop = startProgressHeartbeat(
    build.name,
    () => `: ${formatCompileProgress(compiled / total, Date.now() - from)}`,
  );
  const ldflags = ["-s", "-w", ...build.ldflags].join(" ");
  // The linker strips debug information, so the compiler need not generate it.
  const args = [
    "-v",
    ...buildParallelismFlags(),
    "-trimpath",
    `-gcflags=all=-dwarf=false${build.isUnoptimised ? " -N -l" : ""}`,
    "-ldflags",
    ldflags,
    "-o",
    build.output,
  ];
  try {
    // With -v, Go prints each package as it starts to compile it.
    await runGo(["build", ...args, ...build.packages], build, {
      onError: (line) => (compiled += sizes.get(line) ?? 0),
    });
  } finally {
    stop();
  }
}

/** Runs one more compiler than there are cores, because each sometimes waits for the disk. */
const buildParallelismFlags = (): string[] => ["-p", String(availableParallelism() + 1)];

/** Formats progress such as `43 % compiled, about 4 min left`. Below 5%, an estimate would be unreliable. */
export function formatCompileProgress(share: number, elapsedMs: number): string {
  const percent = `${Math.floor(share * 100)} %`;
  if (share < 0.05) return `${percent} compiled`;
  const leftMs = (elapsedMs * (1 - share)) / share;
  const left =
    leftMs < 90_000 ? `${Math.ceil(leftMs / 10_000) * 10} s` : `${Math.round(leftMs / 60_000)} min`;
  return `${percent} compiled, about ${left} left`;
}

/** Returns the source size in bytes of every package in the program, and downloads missing modules. */
async function measureSourceSizes(build: GoBuildOptions): Promise<ReadonlyMap<string, number>> {
  let modules = 0;
  const stop = startProgressHeartbeat(
    build.name,
    () => `: downloading the sources (modules so far: ${modules})`,
  );
  const format = '{{.ImportPath}}|{{.Dir}}|{{join .GoFiles "|"}}';
  const sizes = new Map<string, number>();
  const onOutput = (line: string): void => {
    const [name = "", dir = "", ...files] = line.split("|");
    sizes.set(
      name,
      files.reduce((sum, file) => sum + statSync(join(dir, file)).size, 0),
    );
  };
  try {
    const onError = (line: string): void => void (modules += line.startsWith("go: downloading ") ? 1 : 0);
    await runGo(["list", "-deps", "-f", format, ...build.packages], build, { onOutput, onError });
  } finally {
    stop();
  }
  return sizes;
}

interface LineHandlers {
  readonly onOutput?: (line: string) => void;
  readonly onError: (line: string) => void;
}

/** The number of trailing output lines to show when the compiler fails. */
const MAX_ERROR_LINES = 20;

function runGo(
  args: readonly string[],
  { dir, env, name }: GoBuildOptions,
  lines: LineHandlers,
): Promise<void> {
  return new Promise((done, fail) => {
    const child = spawn("go", [...args], {
      cwd: dir,
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "pipe"],
      timeout: GO_TIMEOUT_MS,
      killSignal: "SIGKILL",
    });
    const last: string[] = [];
    createInterface(child.stderr).on("line", (line) => {
      last.push(line);
      if (last.length > MAX_ERROR_LINES) last.shift();
      lines.onError(line);
    });
    createInterface(child.stdout).on("line", (line) => lines.onOutput?.(line));
    child.on("error", fail);
    child.on("close", (code, signal) =>
      code === 0
        ? done()
        : fail(new Error(`go ${args[0]} for ${name} exited with ${signal ?? code}:\n${last.join("\n")}`)),
    );
  });
}
