/**
 * Skips or replaces the transaction at which a migration has stopped. The primary does the work
 * (agent/replicaCluster/failedTransaction.ts), and the operation's result and event are the record of it.
 */
import { replicatesFromExternalServer } from "../../api/kinds/externalSource";
import type { TransactionSkipReport } from "../../api/wire/site";
import { getErrorMessage } from "../../utils/errorMessage";
import { formatCount } from "../../utils/formatCount";
import { createOwnPrimaryClient } from "../core/lookups/siteClients";
import {
  buildRefusedOutcome,
  isEveryStepPending,
  buildCancelledOutcome,
  buildFailedOutcome,
  buildSucceededOutcome,
  getPreOperationValue,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import type { StepPhase, OperationStepState } from "./status";

type Decision = OperationDecision<"poll">;

const buildStep = (phase: StepPhase): readonly OperationStepState[] => [
  { name: "skip the transaction", phase },
];
const waitFor = (waitsFor: string): Decision => ({ steps: buildStep("Running"), waitsFor });
const refuse = (cause: string): Decision => ({
  steps: buildStep("Skipped"),
  finalOutcome: buildRefusedOutcome(`Nothing was skipped: ${cause}.`),
});

const poll = ({ cluster }: OperationSituation): Decision =>
  replicatesFromExternalServer(cluster.spec)
    ? { steps: buildStep("Running"), effect: "poll" }
    : refuse(`${cluster.metadata.name} does not replicate from an external server`);

function readParameters({ operation }: OperationSituation): { gtid: string; statements: readonly string[] } {
  const { gtid = "", replaceWith = [] } = operation.spec.skip ?? {};
  return { gtid: gtid.toLowerCase(), statements: replaceWith };
}

const UNKNOWN_OUTCOME = "A replacement that has already started may still commit: check status.replicaOf.";

export const skipTransactionProcedure: OperationProcedure<object, "poll"> = {
  begin: ({ members: { leader } }) =>
    leader
      ? { steps: buildStep("Pending"), before: { failedGtid: leader.site?.failedGtid ?? "" } }
      : { waitsFor: "this cluster to have a primary" },
  decideNext: poll,
  cancel: poll,
  canEndImmediately: isEveryStepPending,
  onTimeout: (_, outcome) => ({
    finalOutcome: { ...outcome, result: `${outcome.result} ${UNKNOWN_OUTCOME}` },
  }),
  async applyEffect(context, situation) {
    const { metadata, spec } = situation.operation;
    const { leader } = situation.members;
    const mayStart = spec.cancel !== true;
    // A cancellation does not wait for a primary, because a queued operation may be needed to restore one.
    const unanswered = (waitsFor: string): Decision =>
      mayStart
        ? waitFor(waitsFor)
        : {
            steps: buildStep("Skipped"),
            finalOutcome: buildCancelledOutcome(`Cancelled. ${UNKNOWN_OUTCOME}`),
          };
    const primary = leader && createOwnPrimaryClient(context, leader.name);
    try {
      const response = await primary?.order({
        do: "skip",
        id: metadata.uid ?? metadata.name,
        mayStart,
        ...readParameters(situation),
      });
      return response?.skip
        ? evaluateReport(response.skip, situation)
        : unanswered("this cluster to have a primary");
    } catch (error) {
      return unanswered(`the primary to accept the request: ${getErrorMessage(error)}`);
    }
  },
};

function evaluateReport(
  { state, detail = "" }: TransactionSkipReport,
  situation: OperationSituation,
): Decision {
  const { gtid, statements } = readParameters(situation);
  const succeed = (result: string): Decision => ({
    steps: buildStep("Succeeded"),
    finalOutcome: buildSucceededOutcome(`${result} Run a verify operation before the cutover.`),
  });
  const action =
    statements.length === 0
      ? `Skipped ${gtid}`
      : `Replaced ${gtid} with ${formatCount(statements.length, "statement")}`;
  switch (state) {
    case "waiting":
      return situation.operation.spec.cancel === true
        ? {
            steps: buildStep("Skipped"),
            finalOutcome: buildCancelledOutcome("Cancelled. Nothing was skipped."),
          }
        : waitFor(detail);
    case "running":
      return waitFor(`the primary to commit ${gtid}`);
    case "rejected":
      return refuse(detail);
    case "failed":
      return {
        steps: buildStep("Failed"),
        finalOutcome: buildFailedOutcome(
          `The replacement failed with ${detail}. Replication is still stopped at ${gtid}.`,
        ),
      };
    case "committed":
      return succeed(`${action}. Replication had stopped because ${detail}.`);
    case "executed":
      return getPreOperationValue(situation, "failedGtid") === gtid
        ? succeed(
            `Transaction ${gtid} is now executed, either by a retry or by this operation before a failover or restart.`,
          )
        : refuse(`transaction ${gtid} is already executed`);
  }
}
