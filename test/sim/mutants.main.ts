/**
 * `make test-mutants` prints the seed or scenario that detects each deliberate bug, followed by the total.
 */
import { RAFT_MUTANTS, detectMutant } from "./mutants";

let caught = 0;
for (const mutant of RAFT_MUTANTS) {
  const found = detectMutant(mutant);
  const how = mutant.scenario === undefined ? "schedule" : `scenario ${mutant.scenario.name}, seed`;
  console.log(
    `${mutant.name}: ${found === undefined ? "NOT DETECTED" : `${how} ${found.seed}: ${found.failure.slice(0, 140)}`}`,
  );
  if (found !== undefined) caught++;
}
console.log(`${caught} of ${RAFT_MUTANTS.length} mutants caught`);
process.exitCode = caught === RAFT_MUTANTS.length ? 0 : 1;
