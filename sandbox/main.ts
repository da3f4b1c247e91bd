/** The command line of the sandbox. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { CPU_ARCHITECTURES, isCpuArchitecture, type CpuArchitecture } from "../scripts/images/architecture";
import { installMissingAptPackages } from "../scripts/lib/apt";
import { CHECKOUT_ROOT } from "../scripts/lib/directories";
import { SANDBOX_OWNER_FILE, SANDBOX_NODES, getSandboxPaths } from "./config";
import { isApiServerReady } from "./controlPlane";
import { listSandboxLeftovers } from "./cleanup";
import { runFaultCommand, FAULT_COMMAND_USAGE } from "./faultCommand";
import { loadPorpoiseImage, loadImageArchive, savePorpoiseImage } from "./images";
import { kubectl } from "./kube";
import { logProgress } from "../scripts/lib/log";
import { findDaemonPid } from "./processes";
import { SANDBOX_REGISTRY, startSandboxRegistry } from "./registry";
import { UserFacingError } from "../scripts/lib/run";
import {
  fillSandboxCache,
  REQUIRED_SANDBOX_DAEMONS,
  tearDownSandbox,
  isSandboxRunning,
  prepareSandboxPath,
  startSandbox,
} from "./lifecycle";
import { readSandboxOwner } from "./lock";
import { isLockHolderAlive } from "../scripts/lib/fileLock";
import { saveMysqlImage } from "../scripts/images/cache";

const COMMANDS: Record<string, { readonly help: string; readonly run: (args: string[]) => Promise<void> }> = {
  up: { help: "Start the sandbox, unless it is already running", run: startSandbox },
  down: {
    help: "[--force]: Remove the sandbox. With --force, remove it even if another checkout owns it",
    run: (args) => tearDownSandbox({ force: args.includes("--force") }),
  },
  status: { help: "Show the owning checkout, the processes and the nodes", run: printStatus },
  build: { help: "Build all binaries and images without starting the sandbox", run: fillSandboxCache },
  load: {
    help: "[image.tar]: Import an image into the nodes. By default, build and import the Porpoise image",
    run: loadImage,
  },
  save: {
    help: "<image.tar> [porpoise|mysql [arm64]]: Write an image to an OCI archive, for a registry or another cluster",
    run: saveImage,
  },
  registry: { help: "Start an OCI registry on loopback, for the host and the nodes", run: startRegistry },
  shell: {
    help: "[command …]: Open a shell, or run a command, with KUBECONFIG and PATH set",
    run: openShell,
  },
  fault: { help: FAULT_COMMAND_USAGE, run: runFaultCommand },
};

async function printStatus(): Promise<void> {
  const held = readSandboxOwner();
  if (!held) return logProgress(`the sandbox is not running (no process holds ${SANDBOX_OWNER_FILE})`);
  logProgress(
    `held by ${held.checkout} (process ${held.pid}, ${isLockHolderAlive(held) ? "alive" : "dead"})`,
  );
  if (held.checkout !== CHECKOUT_ROOT) return;
  for (const name of REQUIRED_SANDBOX_DAEMONS) {
    const pid = findDaemonPid(name);
    logProgress(`  ${name}: ${pid === undefined ? "NOT RUNNING" : `process ${pid}`}`);
  }
  if (!(await isApiServerReady()))
    return logProgress(
      `the API server is not responding; sandbox resources on this machine: ${listSandboxLeftovers().length}`,
    );
  console.log(await kubectl(["get", "nodes", "-o", "wide"]));
}

async function loadImage([file]: string[]): Promise<void> {
  await requireUp();
  await (file === undefined ? loadPorpoiseImage() : loadImageArchive(file));
}

async function startRegistry(): Promise<void> {
  await requireUp();
  await startSandboxRegistry();
  logProgress(`the registry is running. To fill it, run: make publish REGISTRY=${SANDBOX_REGISTRY}`);
}

const IMAGE_WRITERS: Readonly<
  Record<string, (file: string, architecture?: CpuArchitecture) => Promise<void>>
> = { porpoise: savePorpoiseImage, mysql: saveMysqlImage };

async function saveImage([file, image = "porpoise", architecture = "amd64"]: string[]): Promise<void> {
  const write = IMAGE_WRITERS[image];
  if (file === undefined || !write) {
    const names = Object.keys(IMAGE_WRITERS).join("|");
    throw new UserFacingError(`Usage: save <image.tar> [${names} [arm64]]`);
  }
  if (!isCpuArchitecture(architecture))
    throw new UserFacingError(
      `The architecture must be ${Object.keys(CPU_ARCHITECTURES).join(" or ")}; got ${architecture}.`,
    );
  await installMissingAptPackages();
  await write(file, architecture);
}

async function openShell(command: string[]): Promise<void> {
  await requireUp();
  const { kubeconfig } = getSandboxPaths();
  const [program = process.env.SHELL ?? "/bin/sh", ...args] = command;
  const env = {
    ...process.env,
    KUBECONFIG: kubeconfig,
    PATH: `${prepareSandboxPath()}:${process.env.PATH ?? ""}`,
  };
  process.exitCode = spawnSync(program, args, { stdio: "inherit", env }).status ?? 1;
}

async function requireUp(): Promise<void> {
  if (!existsSync(getSandboxPaths().kubeconfig) || !(await isSandboxRunning())) {
    throw new UserFacingError("This checkout's sandbox is not running. Start it with: make sandbox-up");
  }
}

function formatUsage(): string {
  const lines = Object.entries(COMMANDS).map(([name, { help }]) => `  ${name.padEnd(7)} ${help}`);
  return `Run a ${SANDBOX_NODES.length}-node Kubernetes cluster on this machine.\n\nUsage: npx tsx sandbox/main.ts <command>\n\nCommands:\n${lines.join("\n")}`;
}

async function main([name = "", ...args]: string[]): Promise<void> {
  const command = COMMANDS[name];
  if (!command) {
    console.log(formatUsage());
    process.exitCode = name === "" || name === "help" ? 0 : 2;
    return;
  }
  await command.run(args);
}

main(process.argv.slice(2)).catch((cause: unknown) => {
  console.error(cause instanceof UserFacingError ? cause.message : cause);
  process.exitCode = 1;
});
