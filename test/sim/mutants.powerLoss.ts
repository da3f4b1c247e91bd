/** A mutant for each rule of recovery after a power loss, with the scenarios that detect them. */
import type { InjectedBugName } from "./actionHost";
import { simulateHealthyCluster } from "./healthyCluster";
import type { SimulatedMember } from "./member";
import { mutateCoreAfterStep, mutateCoreBeforeStep } from "./mutants.membership";
import type { PowerLossDamage } from "./mysqld";
import { healAndSettleSimulation, type SimulationScenario } from "./scenarios";

function cutPower(member: SimulatedMember, lost: number, damage?: PowerLossDamage): void {
  member.killPod(300);
  member.losePower(lost, damage);
}

/** The binary log is ahead of InnoDB, and the power fails again at a random point of the recovery. */
const repeatedPowerLossScenario: SimulationScenario = (options) => {
  const { sim, f1 } = simulateHealthyCluster(options);
  sim.run(1_000);
  cutPower(f1, 2, { onlyInBinlog: 3 });
  sim.run(sim.random.between(300, 1_200));
  cutPower(f1, 0);
  healAndSettleSimulation(sim);
};

const missingRowsScenario: SimulationScenario = (options) => {
  const { sim, f1 } = simulateHealthyCluster(options);
  sim.run(1_000);
  cutPower(f1, 2, { losesEarlierRows: true });
  healAndSettleSimulation(sim);
};

/** The only replica that acknowledged some commits loses them, and the leader fails before it resends them. */
const leaderLostAfterRecoveryScenario: SimulationScenario = (options) => {
  const { sim, leader, f1, f2 } = simulateHealthyCluster(options);
  sim.network.block(leader.name, f2.name);
  sim.run(1_000);
  sim.network.heal();
  f2.mysqld.receiver?.stop();
  f2.failingActions.add("follow");
  cutPower(f1, 10);
  sim.onActionStarted = (member, verb) => {
    if (member === f1 && verb === "follow") leader.killPod(8_000);
  };
  sim.runUntil("the replica has recovered", 20_000, () => !leader.podUp);
  sim.onActionStarted = undefined;
  f2.failingActions.clear();
  sim.run(7_000);
  healAndSettleSimulation(sim);
};

/** An older agent starts mysqld with the damaged logs in order to clone, and then the power fails again. */
const olderAgentStartedMysqldScenario: SimulationScenario = (options) => {
  const { sim, f1 } = simulateHealthyCluster(options);
  sim.run(1_000);
  cutPower(f1, 2, { onlyInBinlog: 3 });
  f1.durable = { ...f1.durable, abstain: true, cloning: true };
  f1.mysqld.boot();
  f1.mysqld.kill();
  f1.losePower(0);
  healAndSettleSimulation(sim);
};

/** A member that is cut off from the leader is rebuilt while the donor that it last heard of is recovering. */
const recoveringDonorScenario: SimulationScenario = (options) => {
  const { sim, leader, f1, f2 } = simulateHealthyCluster(options);
  sim.run(1_000);
  for (const { name } of [f1, f2]) sim.network.block(leader.name, name);
  cutPower(f1, 2);
  f1.durable = { ...f1.durable, abstain: true, cloning: true, recoverable: true };
  f1.mysqld.boot();
  f2.post({ type: "rebuild" });
  sim.run(3_000);
  healAndSettleSimulation(sim);
};

const withBug = (name: InjectedBugName) => ({ name, options: { bugs: new Set([name]) } });

export const POWER_LOSS_MUTANTS = [
  {
    ...withBug("keepsLogsAfterPowerLoss"),
    expectedViolation: "I9: GTIDs count as executed although their rows are lost",
    scenario: repeatedPowerLossScenario,
  },
  {
    ...withBug("leavesGtidGaps"),
    expectedViolation: "I10: a statement runs again after later transactions",
    scenario: repeatedPowerLossScenario,
  },
  {
    ...withBug("acceptsMissingRows"),
    expectedViolation: "I10: a row change is applied after later transactions",
    scenario: missingRowsScenario,
  },
  {
    ...withBug("clonesUnverifiedDonor"),
    expectedViolation: "I10: a clone inherits the GTID gaps of a recovering donor",
    scenario: recoveringDonorScenario,
  },
  {
    name: "votesAfterRecovery",
    expectedViolation: "I1: a recovered replica votes without the commits that it acknowledged",
    scenario: leaderLostAfterRecoveryScenario,
    options: {
      core: mutateCoreAfterStep((_old, next, { type }) =>
        type === "dataRecovered" ? { ...next, durable: { ...next.durable, abstain: false } } : next,
      ),
    },
  },
  {
    name: "recoversAbandonedData",
    expectedViolation: "I9: data that was waiting for a clone is used again",
    scenario: olderAgentStartedMysqldScenario,
    options: {
      core: mutateCoreBeforeStep((state, event) => [
        event.type === "started" && event.unsafeData
          ? { ...state, durable: { ...state.durable, cloning: false } }
          : state,
        event,
      ]),
    },
  },
];
