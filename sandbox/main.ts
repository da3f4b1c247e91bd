/** The command line of the sandbox. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import config from "../package.json";
import { ARCHITECTURES, isArchitecture, type Architecture } from "../images/architecture";
import { requirePackages } from "./apt";
import { CHECKOUT } from "../scripts/lib/directories";
import { LOCK_FILE, NODES, paths } from "./config";
import { apiReady } from "./controlplane";
import { leftovers } from "./down";
import { runFault, FAULT_USAGE } from "./faults-cli";
import { loadPorpoise, loadTar, saveEngine, savePorpoise } from "./images";
import { kubectl } from "./kube";
import { holder, holderAlive } from "./lock";
import { say } from "./log";
import { daemonPid } from "./processes";
import { Refusal } from "./run";
import { build, DAEMONS, down, isUp, up } from "./up";

const COMMANDS: Record<string, { readonly help: string; readonly run: (args: string[]) => Promise<void> }> = {
  up: { help: "Start the sandbox, unless it is already running", run: up },
  down: {
    help: "[--force]: Remove the sandbox. With --force, remove it even if another checkout owns it",
    run: (args) => down({ force: args.includes("--force") }),
  },
  status: { help: "Show the owning checkout, the processes and the nodes", run: status },
  build: { help: "Build all binaries and images without starting the sandbox", run: build },
  load: {
    help: "[image.tar]: Import an image into the nodes. By default, build and import the Porpoise image",
    run: load,
  },
  save: {
    help: "<image.tar> [porpoise|mysql [arm64]]: Write an image to an OCI archive, for a registry or another cluster",
    run: save,
  },
  shell: { help: "[command …]: Open a shell, or run a command, with KUBECONFIG and PATH set", run: shell },
  fault: { help: FAULT_USAGE, run: runFault },
};

async function status(): Promise<void> {
  const held = holder();
  if (!held) return say(`the sandbox is not running (no process holds ${LOCK_FILE})`);
  say(`held by ${held.checkout} (process ${held.pid}, ${holderAlive(held) ? "alive" : "dead"})`);
  if (held.checkout !== CHECKOUT) return;
  for (const name of DAEMONS) {
    const pid = daemonPid(name);
    say(`  ${name}: ${pid === undefined ? "NOT RUNNING" : `process ${pid}`}`);
  }
  if (!(await apiReady()))
    return say(`the API server is not responding; sandbox resources on this machine: ${leftovers().length}`);
  console.log(await kubectl(["get", "nodes", "-o", "wide"]));
}

async function load([file]: string[]): Promise<void> {
  await requireUp();
  await (file === undefined ? loadPorpoise() : loadTar(file));
}

const SAVED: Readonly<Record<string, (file: string, architecture?: Architecture) => Promise<void>>> = {
  porpoise: savePorpoise,
  mysql: saveEngine,
};

async function save([file, what = "porpoise", architecture = "amd64"]: string[]): Promise<void> {
  const write = SAVED[what];
  if (file === undefined || !write) {
    const names = Object.keys(SAVED).join("|");
    throw new Refusal(`Usage: save <image.tar> [${names} [arm64]]`);
  }
  if (!isArchitecture(architecture))
    throw new Refusal(
      `The architecture must be ${Object.keys(ARCHITECTURES).join(" or ")}; got ${architecture}.`,
    );
  await requirePackages();
  await write(file, architecture);
}

async function shell(command: string[]): Promise<void> {
  await requireUp();
  const { kubeconfig, bin } = paths();
  const [program = process.env.SHELL ?? "/bin/sh", ...args] = command;
  const env = {
    ...process.env,
    KUBECONFIG: kubeconfig,
    PATH: `${bin}:${linkCommands()}:${process.env.PATH ?? ""}`,
  };
  process.exitCode = spawnSync(program, args, { stdio: "inherit", env }).status ?? 1;
}

/** Links this checkout's `porpoise` and kubectl plugin into a directory for the PATH, and returns it. */
function linkCommands(): string {
  const directory = join(paths().state, "commands");
  mkdirSync(directory, { recursive: true });
  for (const [name, file] of Object.entries(config.bin)) {
    rmSync(join(directory, name), { force: true });
    symlinkSync(join(CHECKOUT, file), join(directory, name));
  }
  return directory;
}

async function requireUp(): Promise<void> {
  if (!existsSync(paths().kubeconfig) || !(await isUp())) {
    throw new Refusal("This checkout's sandbox is not running. Start it with: make sandbox-up");
  }
}

function usage(): string {
  const lines = Object.entries(COMMANDS).map(([name, { help }]) => `  ${name.padEnd(7)} ${help}`);
  return `Run a ${NODES.length}-node Kubernetes cluster on this machine.\n\nUsage: npx tsx sandbox/main.ts <command>\n\nCommands:\n${lines.join("\n")}`;
}

async function main([name = "", ...args]: string[]): Promise<void> {
  const command = COMMANDS[name];
  if (!command) {
    console.log(usage());
    process.exitCode = name === "" || name === "help" ? 0 : 2;
    return;
  }
  await command.run(args);
}

main(process.argv.slice(2)).catch((cause: unknown) => {
  console.error(cause instanceof Refusal ? cause.message : cause);
  process.exitCode = 1;
});
