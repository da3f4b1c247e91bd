/**
 * The verify operation polls the primary's agent, which compares the tables on all instances (agent/diagnostics/verify).
 * The comparison continues only while it is polled. After an election, the new primary starts again from the
 * beginning.
 */
import type {
  DataVerificationFinding,
  DataVerificationReport,
  DataVerificationRequest,
} from "../../api/wire/verification";
import { getErrorMessage } from "../../utils/errorMessage";
import { replicatesFromExternalServer } from "../../api/kinds/externalSource";
import { formatCount } from "../../utils/formatCount";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  findReadinessWait,
  buildCancelledOutcome,
  buildFailedOutcome,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import type { StepPhase, OperationStepState } from "./status";
import { SITE_PHASE } from "../../api/wire/site";
import { findAgentEndpoint } from "../core/lookups/agentEndpoint";

const COMPARE_STEP = "compare";
/** Further findings are only counted. */
const MAX_LISTED_FINDINGS = 10;

interface PollComparison {
  readonly action: "poll";
}

const buildStep = (phase: StepPhase, message?: string): readonly OperationStepState[] => [
  { name: COMPARE_STEP, phase, ...(message !== undefined && { message }) },
];

export const dataVerificationProcedure: OperationProcedure<object, PollComparison> = {
  begin(situation) {
    const reason = findReadinessWait(situation.members.all, situation);
    return reason === undefined ? { steps: buildStep("Pending"), before: {} } : { waitsFor: reason };
  },
  decideNext: ({ members }) =>
    members.leader
      ? { steps: buildStep("Running"), effect: { action: "poll" } }
      : { steps: buildStep("Running"), waitsFor: "a primary" },
  canEndImmediately: () => true, // The operation only reads data.
  cancel({ operation }) {
    const { steps = [] } = operation.status ?? {};
    const progress = steps[0]?.message;
    return {
      steps,
      finalOutcome: buildCancelledOutcome(
        progress === undefined ? "Cancelled." : `Cancelled at ${progress}.`,
      ),
    };
  },
  applyEffect: pollComparison,
};

async function pollComparison(
  context: ReconcileContext,
  situation: OperationSituation,
): Promise<OperationDecision<PollComparison>> {
  const { leader } = situation.members;
  const agent = findAgentEndpoint(context, leader?.name);
  if (!leader || !agent)
    return { steps: buildStep("Running"), waitsFor: "the primary to have an IP address" };
  try {
    const response = await context.agents.verify(...agent, buildVerifyRequest(situation));
    if ("refusal" in response)
      return {
        steps: buildStep("Running"),
        waitsFor: `the primary to run the comparison: ${response.refusal}`,
      };
    // A new primary starts again from the beginning, so each one has its own counter.
    const workDone = { [`${leader.name}.compared`]: response.tablesDone + response.rows };
    return { ...evaluateVerifyReport(response, situation.operation.spec.verify?.databases), workDone };
  } catch (error) {
    return { steps: buildStep("Running"), waitsFor: `the primary to respond: ${getErrorMessage(error)}` };
  }
}

/** During a migration, the cluster is compared with the external source. */
function buildVerifyRequest({
  operation: { metadata, spec },
  cluster,
  members,
}: OperationSituation): DataVerificationRequest {
  const outside =
    replicatesFromExternalServer(cluster.spec) && members.leader?.site?.phase === SITE_PHASE.replica;
  const { databases = outside ? cluster.spec.replicaOf?.databases : undefined } = spec.verify ?? {};
  const excludedTables = cluster.spec.replicaOf?.exclude?.tables;
  return {
    id: metadata.uid ?? metadata.name,
    ...(databases && { databases }),
    ...(outside && { outside, excludedTables }),
  };
}

/** Pure. `databases` are those that the operation names. */
export function evaluateVerifyReport(
  report: DataVerificationReport,
  databases?: readonly string[],
): OperationDecision<PollComparison> {
  const { failure, done, different, skipped, instances, tables, tablesDone, rows, at } = report;
  const progress = `${tablesDone} of ${formatCount(tables, "table")}, ${formatCount(rows, "row")}`;
  if (different.length > 0 && (done || failure !== undefined)) {
    const rest = failure === undefined ? "" : ` The remaining tables were not compared: ${failure}.`;
    return {
      steps: buildStep("Failed", progress),
      finalOutcome: buildFailedOutcome(`Found differences in ${formatFindings(different)}.${rest}`),
    };
  }
  if (failure !== undefined)
    return {
      steps: buildStep("Failed", progress),
      finalOutcome: buildFailedOutcome(`The comparison failed: ${failure}.`),
    };
  if (!done) {
    const found = different.length === 0 ? "" : `, ${formatCount(different.length, "difference")}`;
    const message = `${at ?? "the list of tables"}, ${progress}${found}`;
    return {
      steps: buildStep("Running", message),
      waitsFor: `${instances[0] ?? "the primary"} to compare ${message}`,
    };
  }
  const nothing = explainEmptyComparison(report, databases);
  if (nothing !== undefined)
    return {
      steps: buildStep("Failed", progress),
      finalOutcome: buildFailedOutcome(`Nothing was compared: ${nothing}.`),
    };
  const skippedNote = skipped.length === 0 ? "" : ` Not compared: ${formatFindings(skipped)}.`;
  const result = `The data is identical on ${instances.join(", ")}: compared ${formatCount(tables, "table")} and ${formatCount(rows, "row")}.${skippedNote}`;
  return { steps: buildStep("Succeeded", progress), finalOutcome: buildSucceededOutcome(result) };
}

function explainEmptyComparison(
  { tables, rows, skipped }: DataVerificationReport,
  databases: readonly string[] = [],
): string | undefined {
  if (tables === 0)
    return databases.length === 0
      ? undefined
      : `there are no InnoDB tables in ${databases.join(", ")}. Check spec.verify.databases`;
  const skippedTables = new Set(skipped.map(({ table }) => table));
  return rows === 0 && skippedTables.size === tables ? formatFindings(skipped) : undefined;
}

function formatFindings(findings: readonly DataVerificationFinding[]): string {
  const shown = findings
    .slice(0, MAX_LISTED_FINDINGS)
    .map(({ table, part, what }) => `${table}, ${part}: ${what}`);
  const more = findings.length - shown.length;
  return `${shown.join("; ")}${more > 0 ? `; and ${more} more` : ""}`;
}
