/** Continues after the recorded runs, and records the new run in docs/figures/simulation.json. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describeCurrentCommit, PUBLISHED_RESULTS_DIRECTORY } from "../kit/command/result";
import { LAST_BASIC_SEED } from "./schedule";
import type { SimulationRunResult } from "./workerPool";
import {
  EMPTY_SIMULATION_LEDGER,
  findNextUnusedSeed,
  appendSimulationRun,
  type SimulationLedger,
} from "./ledger";

const LEDGER = join(PUBLISHED_RESULTS_DIRECTORY, "simulation.json");

/** Passes the first unused seed with a harder schedule to `run`. Recorded runs must not overlap. */
export async function runAndRecordSimulation(
  run: (from: number) => Promise<SimulationRunResult>,
): Promise<SimulationRunResult> {
  const ledger = existsSync(LEDGER)
    ? (JSON.parse(readFileSync(LEDGER, "utf8")) as SimulationLedger)
    : EMPTY_SIMULATION_LEDGER;
  const begun = {
    at: new Date().toISOString(),
    commit: describeCurrentCommit(),
    from: Math.max(LAST_BASIC_SEED + 1, findNextUnusedSeed(ledger)),
  };
  const outcome = await run(begun.from);
  const after = appendSimulationRun(ledger, begun, outcome);
  writeFileSync(LEDGER, `${JSON.stringify(after, null, 2)}\n`);
  console.log(`docs/figures/simulation.json: ${after.total.schedules} schedules in total`);
  return outcome;
}
