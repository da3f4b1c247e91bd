/**
 * Runs the harness in new network, mount and PID namespaces. Its bridge, mounts and processes disappear when
 * its first process exits or is killed. Addresses cannot collide, and faults cannot reach other processes.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const RUN_DIRECTORY_VARIABLE = "PORPOISE_FAULTS_DIR";
const PREFIX = "porpoise-faults-";

/** Returns the run's directory inside the namespaces, and undefined outside them. */
export const getIsolatedRunDirectory = (): string | undefined => process.env[RUN_DIRECTORY_VARIABLE];

/**
 * Runs the command in new namespaces; resolves to its exit code, and removes its directory. The shell is PID
 * 1 there and reaps orphaned processes.
 */
export async function runInNamespaces(
  command: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<number> {
  removeLeftovers();
  const directory = mkdtempSync(join(tmpdir(), PREFIX));
  writeFileSync(join(directory, "pid"), String(process.pid));
  const namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child=SIGKILL", "--mount-proc"];
  const shell = ["sh", "-c", '"$@"; exit $?', "sh", ...command];
  const child = spawn("unshare", [...namespaces, ...shell], {
    // Temporary files, too, are removed with the directory.
    env: { ...process.env, ...env, [RUN_DIRECTORY_VARIABLE]: directory, TMPDIR: directory },
    stdio: "inherit",
  });
  // Ctrl-C reaches the terminal's entire process group, so the inner harness exits and reports why.
  const wait = (): void => undefined;
  process.on("SIGINT", wait);
  process.on("SIGTERM", () => child.kill("SIGKILL"));
  const code = await new Promise<number>((done, failed) => {
    child.once("error", failed);
    child.once("exit", (status) => done(status ?? 1));
  });
  process.off("SIGINT", wait);
  rmSync(directory, { recursive: true, force: true });
  return code;
}

/** Removes the directories of runs that have exited. Their mounts disappeared with the namespaces. */
function removeLeftovers(): void {
  for (const name of readdirSync(tmpdir()).filter((each) => each.startsWith(PREFIX))) {
    const directory = join(tmpdir(), name);
    if (!isAlive(readPid(directory))) rmSync(directory, { recursive: true, force: true });
  }
}

function readPid(directory: string): number {
  try {
    return Number(readFileSync(join(directory, "pid"), "utf8"));
  } catch {
    return 0;
  }
}

function isAlive(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0);
  } catch {
    return false;
  }
}
