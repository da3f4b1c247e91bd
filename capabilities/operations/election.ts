/**
 * Failover while the cluster has quorum. The members elect a primary automatically. If `failover.auto` is
 * false, the operation sets it to true for the duration of the election.
 */
import { toObjectRef } from "../../lib/kube/objects";
import { formatTermPhrase } from "../core/cluster/members/leadership";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  getPreOperationValue,
  buildCancelledOutcome,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";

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
      const hint = `To make ${to} the primary, run: kubectl porpoise switchover ${cluster.metadata.name} --to=${to}`;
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
  canEndImmediately: ({ steps = [] }) => steps.every(({ phase }) => phase === "Pending"),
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
  applyEffect: setAutoFailover,
};

function restoreAutoFailover(
  situation: OperationSituation,
): Pick<OperationDecision<SetAutoFailover>, "effect"> {
  const auto = getPreOperationValue(situation, AUTO_FAILOVER_KEY) !== "false";
  return situation.cluster.spec.failover.auto === auto ? {} : { effect: { auto } };
}

/** If the cluster is updated concurrently, this patch fails and the reconciliation is retried. */
async function setAutoFailover(
  { kube, cluster }: ReconcileContext,
  _: OperationSituation,
  { auto }: SetAutoFailover,
): Promise<undefined> {
  const { resourceVersion } = cluster.metadata;
  await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion }, spec: { failover: { auto } } });
}
