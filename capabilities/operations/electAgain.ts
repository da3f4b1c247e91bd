/**
 * Failover while the cluster has quorum. The members elect a primary automatically. If `failover.auto` is
 * false, the operation sets it to true for the duration of the election.
 */
import { refOf } from "../../kube/objects";
import { inTerm } from "../cluster/members/leadership";
import type { Context } from "../run/context";
import { beforeOf, cancelled, succeeded, type Decision, type Procedure, type Situation } from "./decision";

export const ELECT = "elect a primary";
const AUTO = "failover.auto";

interface SetAuto {
  readonly auto: boolean;
}

export const electAgain: Procedure<object, SetAuto> = {
  begin: ({ cluster }) => ({
    steps: [{ name: ELECT, phase: "Pending" }],
    before: { [AUTO]: String(cluster.spec.failover.auto) },
  }),
  next(situation) {
    const { cluster, members, operation } = situation;
    const { writer } = members;
    if (writer) {
      const to = operation.spec.failover?.to ?? writer.name;
      const hint = `To make ${to} the primary, run: kubectl porpoise switchover ${cluster.metadata.name} --to=${to}`;
      const loss =
        cluster.spec.topology === "async"
          ? "commits that it had not received are lost, because replication is asynchronous"
          : "no acknowledged commits were lost";
      const result = `${writer.name} is the primary ${inTerm(writer)}; ${loss}.`;
      const end = succeeded(writer.name === to ? result : `${result} ${hint}`);
      return { steps: [{ name: ELECT, phase: "Succeeded" }], end, ...asBefore(situation) };
    }
    const steps = [{ name: ELECT, phase: "Running" }] as const;
    if (!cluster.spec.failover.auto) return { steps, effect: { auto: true } };
    return { steps, waitsFor: "the members to elect a primary" };
  },
  isWhole: ({ steps = [] }) => steps.every(({ phase }) => phase === "Pending"),
  cancel(situation) {
    const decision = electAgain.next(situation);
    if (decision.end) return decision;
    return {
      steps: decision.steps,
      end: cancelled("Cancelled. The cluster still has no primary."),
      ...asBefore(situation),
    };
  },
  giveUp: asBefore,
  act: setAuto,
};

function asBefore(situation: Situation): Pick<Decision<SetAuto>, "effect"> {
  const auto = beforeOf(situation, AUTO) !== "false";
  return situation.cluster.spec.failover.auto === auto ? {} : { effect: { auto } };
}

/** If the cluster is updated concurrently, this patch fails and the reconciliation is retried. */
async function setAuto({ kube, cluster }: Context, _: Situation, { auto }: SetAuto): Promise<undefined> {
  const { resourceVersion } = cluster.metadata;
  await kube.patch(refOf(cluster), { metadata: { resourceVersion }, spec: { failover: { auto } } });
}
