/**
 * Failover while the cluster has quorum. The members elect a primary automatically. If `failover.auto` is
 * false, the operation sets it to true for the duration of the election.
 */
import { formatTermPhrase } from "../core/cluster/members/leadership";
import {
  isEveryStepPending,
  getPreOperationValue,
  buildCancelledOutcome,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { patchClusterSpec } from "./store";

export const ELECT_PRIMARY_STEP = "elect a primary";
const AUTO_FAILOVER_KEY = "failover.auto";

interface SetAutoFailover {
  readonly auto: boolean;
}

export const electionProcedure: OperationProcedure<object, SetAutoFailover> = {
  begin: ({ cluster }) => ({
    steps: [{ name: ELECT_PRIMARY_STEP, phase: "Pending" }],
    before: { [AUTO_FAILOVER_KEY]: String(cluster.spec.failover.auto) },
  }),
  decideNext(situation) {
    const { cluster, members, operation } = situation;
    const { writer } = members;
    if (writer) {
      const to = operation.spec.failover?.to ?? writer.name;
      const hint = `To make ${to} the primary, run: kubectl porpoise switchover ${cluster.metadata.name} -n ${cluster.metadata.namespace} --to=${to}`;
      const loss =
        cluster.spec.topology === "async"
          ? "commits that it had not received are lost, because replication is asynchronous"
          : "no acknowledged commits were lost";
      const result = `${writer.name} is the primary ${formatTermPhrase(writer)}; ${loss}.`;
      const finalOutcome = buildSucceededOutcome(writer.name === to ? result : `${result} ${hint}`);
      return {
        steps: [{ name: ELECT_PRIMARY_STEP, phase: "Succeeded" }],
        finalOutcome,
        ...restoreAutoFailover(situation),
      };
    }
    const steps = [{ name: ELECT_PRIMARY_STEP, phase: "Running" }] as const;
    if (!cluster.spec.failover.auto) return { steps, effect: { auto: true } };
    return { steps, waitsFor: "the members to elect a primary" };
  },
  canEndImmediately: isEveryStepPending,
  cancel(situation) {
    const decision = electionProcedure.decideNext(situation);
    if (decision.finalOutcome) return decision;
    return {
      steps: decision.steps,
      finalOutcome: buildCancelledOutcome("Cancelled. The cluster still has no primary."),
      ...restoreAutoFailover(situation),
    };
  },
  onTimeout: restoreAutoFailover,
  applyEffect: (context, _, { auto }) => patchClusterSpec(context, { failover: { auto } }),
};

function restoreAutoFailover(
  situation: OperationSituation,
): Pick<OperationDecision<SetAutoFailover>, "effect"> {
  const auto = getPreOperationValue(situation, AUTO_FAILOVER_KEY) !== "false";
  return situation.cluster.spec.failover.auto === auto ? {} : { effect: { auto } };
}
