/**
 * `make test-sweep` checks whether any MySQL option that admission accepts can break a cluster.
 *
 * - SEED=7 determines the order and grouping of options. It defaults to the current time and is printed.
 * - N=4 limits the number of groups. By default, all are tested.
 * - ONLY=a,b tests only these options.
 * - SWEEP_MODE=start selects one mode: start, creation or online (see trial.ts).
 * - GROUP=1 is the number of options that share a cluster. It defaults to 80.
 * - MINUTES=4 starts no trial that would finish later. Continue with `make test-sweep RESUME=1`.
 *
 * If a group of options breaks its cluster, the sweep isolates the responsible options and retries the rest.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { isDataDirectoryOption } from "../../../agent/mysqld/config/config";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import {
  advanceDeltaDebugSearch,
  startDeltaDebugSearch,
  selectNextSubset,
  type DeltaDebugSearch,
} from "./search";
import {
  abortOptionTrial,
  MYSQLD_STARTUP_FAILURE,
  runOptionTrial,
  OPTION_SWEEP_MODES,
  type OptionSweepMode,
} from "./trial";
import { groupOptionSettings, isChangeableAfterCreation, type MysqlOptionSetting } from "./values";

const STATE_FILE = join(__dirname, "../../../out/sweep.json");

interface Trial {
  readonly mode: OptionSweepMode;
  readonly settings: readonly MysqlOptionSetting[];
  /** This trial repeats a failed one, because a busy machine may have caused the failure. */
  readonly isRetry?: true;
  /** The state of the search for the responsible options. */
  readonly search?: DeltaDebugSearch<MysqlOptionSetting>;
}

interface Sweep {
  readonly seed: number;
  readonly queue: Trial[];
  readonly passedSettings: string[];
  /** Settings that failed on their own in one mode. Other modes skip them. */
  readonly harmfulSettings: string[];
  readonly clusterFailures: string[];
  /** Settings with which the cluster runs but rejects clients, which may be the option's purpose. */
  readonly clientFailures: string[];
  /** The members' reports of options that mysqld rejected. */
  readonly rejectedOptions: string[];
  longestTrialSeconds: number;
}

const env = (name: string): string | undefined => process.env[name] || undefined;
const formatSettings = (settings: readonly MysqlOptionSetting[]): string =>
  settings.map(({ name, value }) => `${name}=${value}`).join(" ");

function planSweep(): Sweep {
  const seed = Number(env("SEED") ?? Math.floor(Date.now() / 1_000));
  const [size, only] = [env("GROUP"), env("ONLY")?.split(",")];
  const onlyMode = env("SWEEP_MODE");
  // Run the cheapest mode first, so that its failures need not be repeated with three members.
  const queue = OPTION_SWEEP_MODES.filter((mode) => mode === (onlyMode ?? mode)).flatMap((mode) => {
    const isWanted = (setting: MysqlOptionSetting): boolean =>
      (only?.includes(setting.name) ?? true) && appliesToMode(mode, setting);
    const groups = groupOptionSettings(seed, { isWanted, ...(size !== undefined && { size: Number(size) }) });
    return groups.slice(0, Number(env("N") ?? Infinity)).map((settings): Trial => ({ mode, settings }));
  });
  return {
    seed,
    queue,
    passedSettings: [],
    harmfulSettings: [],
    clusterFailures: [],
    clientFailures: [],
    rejectedOptions: [],
    longestTrialSeconds: 0,
  };
}

/**
 * The creation mode tests options that affect initialisation. The other modes test all changeable options.
 */
const appliesToMode = (mode: OptionSweepMode, setting: MysqlOptionSetting): boolean =>
  mode === "creation" ? isDataDirectoryOption(setting.name) : isChangeableAfterCreation(setting);

async function runQueuedTrial(sweep: Sweep, { mode, settings: all, isRetry, search }: Trial): Promise<void> {
  const settings = all.filter((one) => !sweep.harmfulSettings.includes(formatSettings([one])));
  const some = search === undefined ? settings : selectNextSubset(search);
  if (search !== undefined && some === undefined) return recordFinding(sweep, { mode, settings, search });
  if (some === undefined || some.length === 0) return;
  const startedAt = performance.now();
  const { clusterFailure, clientFailure, rejectedOptions } = await runOptionTrial(mode, some);
  const seconds = (performance.now() - startedAt) / 1_000;
  sweep.longestTrialSeconds = Math.max(sweep.longestTrialSeconds, seconds);
  const problem =
    clusterFailure === undefined
      ? clientFailure && `clients cannot write: ${clientFailure}`
      : `stopped: ${clusterFailure}`;
  const what = some.length <= 2 ? formatSettings(some) : `${some.length} options`;
  console.log(`${mode}, ${what}: ${problem ?? "passed"} (${seconds.toFixed(0)} s)`);
  sweep.rejectedOptions.push(...rejectedOptions.filter((one) => !sweep.rejectedOptions.includes(one)));
  if (search !== undefined)
    sweep.queue.unshift({ mode, settings, search: advanceDeltaDebugSearch(search, problem) });
  else if (problem === undefined)
    sweep.passedSettings.push(...some.map((one) => `${mode} ${formatSettings([one])}`));
  else if (isRetry === undefined && !MYSQLD_STARTUP_FAILURE.test(problem))
    sweep.queue.unshift({ mode, settings, isRetry: true });
  else
    sweep.queue.unshift({ mode, settings, search: startDeltaDebugSearch(some, problem, isNamedIn(problem)) });
}

/** Matches the option's name, or its value if that is too long to be a common word. */
const isNamedIn =
  (problem: string) =>
  ({ name, value }: MysqlOptionSetting): boolean =>
    problem.toLowerCase().replaceAll("-", "_").includes(name) ||
    (value.length > 5 && problem.includes(value));

/** Records the result of a search, and queues the remaining settings again. */
function recordFinding(sweep: Sweep, { mode, settings, search }: Required<Omit<Trial, "isRetry">>): void {
  const { failingSet, problem } = search;
  const list = problem.startsWith("stopped") ? sweep.clusterFailures : sweep.clientFailures;
  const together = failingSet.length > 1 ? " (only together)" : "";
  list.push(`${mode} ${formatSettings(failingSet)}${together}: ${problem}`);
  console.log(`FOUND: ${list.at(-1)}`);
  if (failingSet.length === 1) sweep.harmfulSettings.push(formatSettings(failingSet));
  // If the settings fail only in combination, removing one of them is enough.
  const [first, ...others] = failingSet;
  if (first === undefined) return;
  sweep.queue.unshift({
    mode,
    settings: settings.filter((one) => formatSettings([one]) !== formatSettings([first])),
  });
  if (others.length > 0) sweep.queue.push({ mode, settings: [first] });
}

function printSummary({ passedSettings, rejectedOptions, clientFailures, clusterFailures }: Sweep): void {
  const values = new Set(passedSettings.map((one) => one.slice(one.indexOf(" ") + 1)));
  const options = new Set([...values].map((one) => one.split("=")[0]));
  for (const one of rejectedOptions) console.log(`rejected by mysqld: ${one}`);
  for (const one of clientFailures) console.log(`clients are refused: ${one}`);
  for (const one of clusterFailures) console.log(`STOPPED: ${one}`);
  console.log(
    `${options.size} options, ${values.size} values, clusters that stopped: ${clusterFailures.length}`,
  );
}

function save(sweep: Sweep): void {
  mkdirSync(dirname(STATE_FILE), { recursive: true });
  writeFileSync(STATE_FILE, JSON.stringify(sweep));
}

async function main(): Promise<void> {
  await installMysqlPackage();
  const sweep = env("RESUME") ? (JSON.parse(readFileSync(STATE_FILE, "utf8")) as Sweep) : planSweep();
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    process.once(signal, () => void abortOptionTrial().finally(() => process.exit(1)));
  console.log(`SEED=${sweep.seed}: ${sweep.queue.length} clusters to try`);
  const until = performance.now() + 60_000 * Number(env("MINUTES") ?? Infinity);
  while (performance.now() + 1_000 * sweep.longestTrialSeconds < until) {
    save(sweep); // An interruption then loses only the current trial.
    const trial = sweep.queue.shift();
    if (trial === undefined) break;
    await runQueuedTrial(sweep, trial);
  }
  printSummary(sweep);
  save(sweep);
  if (sweep.queue.length > 0)
    console.log(`${sweep.queue.length} clusters are left: make test-sweep RESUME=1`);
  process.exitCode = sweep.clusterFailures.length > 0 ? 1 : 0;
}

void main();
