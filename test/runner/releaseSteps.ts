/**
 * The steps of `make test-release`. They are those that have found faults: the simulation, the fault campaigns, the
 * generated tests, the upgrade and the endurance test. The long campaigns are divided, so that an interruption loses
 * little.
 */
import { LAST_PROCESS_SEED } from "../sim/schedule";
import { defineMakeStep, defineProjectStep, PREVIOUS_RELEASE } from "./longSteps";
import { defineBackgroundStep, type TestStep } from "./steps";

const SIMULATION = { parts: 4, schedules: 25_000 };
/** Each entry is a campaign of 50 incidents. */
const FAULT_CAMPAIGNS = ["3", "3", "3", "2+witness", "5", "1"];

const defineBackgroundMakeStep = (args: string): TestStep =>
  defineBackgroundStep(`make ${args}`, 240, "make", ...args.split(" "));

/** These need no servers, and take the CPU time in which the other steps wait. */
const listBackgroundSteps = (): TestStep[] => [
  ...Array.from({ length: SIMULATION.parts }, (_, part) => {
    const from = LAST_PROCESS_SEED + 1 + part * SIMULATION.schedules;
    return defineBackgroundMakeStep(`test-sim SCHEDULES=${SIMULATION.schedules} FROM=${from}`);
  }),
  defineBackgroundMakeStep("test-mutants"),
];

/** The campaigns come last, because every fix to the agent means that they must be repeated. */
const listForegroundSteps = (): TestStep[] => [
  defineMakeStep("test-round-trip CASES=20", 120),
  defineMakeStep("test-fuzz SEED=1 MINUTES=2", 20),
  defineMakeStep("test-model", 90),
  defineMakeStep("test-store-model", 60),
  defineProjectStep("unit"),
  // These include the stored data of every release (test/released).
  defineProjectStep("process"),
  defineProjectStep("e2e"),
  defineMakeStep(`test-upgrade FROM=${PREVIOUS_RELEASE}`, 60),
  defineMakeStep("test-endurance MINUTES=15 GIB=0.2 POINTS=3", 120),
  ...FAULT_CAMPAIGNS.map((members, at) =>
    defineMakeStep(`test-faults N=50 SEED=${at + 1} MEMBERS=${members}`, 90),
  ),
  ...["async", "group"].map((topology) => defineMakeStep(`test-faults SEED=7 TOPOLOGY=${topology}`, 60)),
  defineMakeStep("test-backup-faults N=30 SEED=1", 90),
  defineMakeStep("test-proxy-faults N=30 SEED=1", 60),
  defineMakeStep("test-accounts HISTORIES=30", 90),
];

/** The lists run concurrently. */
export const listReleaseTestLanes = (): readonly (readonly TestStep[])[] => [
  listForegroundSteps(),
  listBackgroundSteps(),
];
