/**
 * `make fuzz`: feeds mutated input to every parser, in a worker with memory and time limits. MINUTES=1 is the
 * total duration, SEED=1 is the first seed, and TARGET=name selects one parser. Failing inputs are saved in
 * out/fuzz. Reproduce one with `make fuzz TARGET=name SEED=n COUNT=1`.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { random } from "../../testkit/random";
import { TARGETS } from "./targets";
import type { Task, Tried } from "./worker";

const OUT = join(__dirname, "../../out/fuzz");
/** The samples are only a few kilobytes each. */
const HEAP_MB = 128;
/** An input normally takes less than a millisecond, so this indicates a hang even on a busy machine. */
const HANGS_MS = 30_000;
const LOOK_MS = 500;

function setting(name: string, otherwise: number): number {
  const text = process.env[name] ?? "";
  const value = text === "" ? otherwise : Number(text);
  if (!(value > 0)) throw new Error(`${name}: must be a number above 0; got ${text}`);
  return value;
}

type Settings = Pick<Task, "from" | "most" | "ms">;

/** Runs all targets in one worker. If it crashes or hangs, a new worker runs the remaining targets. */
async function runAll(
  names: readonly string[],
  settings: Settings,
  tell: (tried: Tried) => void,
): Promise<void> {
  for (let left = names; left.length > 0;) {
    const done = await runSome(left, settings, tell);
    left = left.slice(done);
  }
}

/** Returns the number of targets that passed or failed. */
function runSome(
  targets: readonly string[],
  settings: Settings,
  tell: (tried: Tried) => void,
): Promise<number> {
  const at = new Int32Array(new SharedArrayBuffer(8));
  const worker = new Worker(join(__dirname, "worker.ts"), {
    workerData: { ...settings, targets, at } satisfies Task,
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MB },
  });
  return new Promise((resolve) => {
    let done = 0;
    let [seen, since] = ["", Date.now()];
    const end = (error?: string): void => {
      clearInterval(watch);
      void worker.terminate();
      const [seed = 0, tried = 0] = at;
      if (error !== undefined) tell({ target: targets[done] ?? "", tried, fault: { seed, error } });
      resolve(error === undefined ? done : done + 1);
    };
    const watch = setInterval(() => {
      const now = `${done} ${at.join(" ")}`;
      if (now !== seen) [seen, since] = [now, Date.now()];
      else if (Date.now() - since > HANGS_MS) end(`no progress for ${HANGS_MS / 1_000} s`);
    }, LOOK_MS);
    worker.once("error", (error) => end(error.stack ?? error.message));
    worker.on("message", (tried: Tried) => {
      tell(tried);
      done += 1;
      if (done === targets.length) end();
    });
  });
}

function report({ target: name, tried, fault }: Tried): void {
  if (fault === undefined) return console.log(`${name}: ${tried} inputs`);
  const { seed, error } = fault;
  mkdirSync(OUT, { recursive: true });
  const path = join(OUT, `${name}-${seed}`);
  writeFileSync(path, TARGETS.find((target) => target.name === name)?.spoil(random(seed)) ?? "");
  console.log(
    `${name}: failed on input ${path}\n${error}\nto reproduce: make fuzz TARGET=${name} SEED=${seed} COUNT=1`,
  );
}

async function main(): Promise<void> {
  const only = process.env["TARGET"] ?? "";
  const names = TARGETS.map(({ name }) => name);
  const chosen = names.filter((name) => only === "" || name === only);
  if (chosen.length === 0) throw new Error(`TARGET must be one of ${names.join(", ")}; got ${only}`);
  const ms = (setting("MINUTES", 1) * 60_000) / chosen.length;
  const all: Tried[] = [];
  await runAll(chosen, { from: setting("SEED", 1), most: setting("COUNT", Infinity), ms }, (tried) => {
    report(tried);
    all.push(tried);
  });
  const failed = all.filter(({ fault }) => fault !== undefined).length;
  console.log(`${all.length - failed} passed, ${failed} failed`);
  process.exitCode = failed > 0 ? 1 : 0;
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
});
