/** Continues after the recorded runs, and records the new run in docs/figures/simulation.json. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commit, FIGURES } from "../../testkit/command/result";
import type { Outcome } from "./processes";
import { emptyLedger, nextSeed, record, type Ledger } from "./ledger";

const LEDGER = join(FIGURES, "simulation.json");

/** Passes the first unused seed to `run`. Recorded runs must not overlap. */
export async function recorded(run: (from: number) => Promise<Outcome>): Promise<Outcome> {
  const ledger = existsSync(LEDGER) ? (JSON.parse(readFileSync(LEDGER, "utf8")) as Ledger) : emptyLedger;
  const begun = { at: new Date().toISOString(), commit: commit(), from: nextSeed(ledger) };
  const outcome = await run(begun.from);
  const after = record(ledger, begun, outcome);
  writeFileSync(LEDGER, `${JSON.stringify(after, null, 2)}\n`);
  console.log(`docs/figures/simulation.json: ${after.total.schedules} schedules in total`);
  return outcome;
}
