/** Runs sequences of steps, and shrinks those that break a rule. */
import { createProduction, runStep } from "./actions";
import { checkRestores } from "./restoreRules";
import type { Step } from "./steps";
import { StoreSimulation, type RuleName } from "./world";

/** The times that are planned after successive steps. Both ends of a window come up most often. */
const POSITIONS = [0, 1, 0.5, 0, 0.25, 1, 0.75];
/** How many consecutive steps each pass of shrinking tries to remove. */
const REMOVAL_SIZES = [12, 6, 3, 1, 1];

/**
 * Checks the rules after every step. With `rule`, it ends at the first violation of that rule and plans more times,
 * so that the removal of a step does not hide the violation.
 */
export async function runSequence(steps: readonly Step[], rule?: RuleName): Promise<StoreSimulation> {
  const simulation = new StoreSimulation();
  try {
    await createProduction(simulation);
    for (const [index, step] of steps.entries()) {
      const startMs = simulation.nowMs;
      await runStep(simulation, step);
      if (simulation.nowMs === startMs) continue;
      for (const position of rule ? new Set(POSITIONS) : [POSITIONS[index % POSITIONS.length]!])
        await checkRestores(simulation, position);
      if (rule && simulation.violations.has(rule)) break;
    }
  } catch (cause) {
    throw new Error(`the simulation failed after these steps:\n${simulation.transcript.join("\n")}`, {
      cause,
    });
  }
  simulation.tally.days = Math.floor(simulation.days);
  return simulation;
}

/** Removes steps for as long as the rule is still broken, and returns the transcript of the rest. */
export async function shrinkSequence(steps: readonly Step[], rule: RuleName): Promise<string> {
  let shortest = steps;
  for (const size of REMOVAL_SIZES)
    for (let end = shortest.length; end > 0; end -= size) {
      const candidate = shortest.filter((_, index) => index < end - size || index >= end);
      if ((await runSequence(candidate, rule)).violations.has(rule)) shortest = candidate;
    }
  return (await runSequence(shortest, rule)).transcript.join("\n");
}
