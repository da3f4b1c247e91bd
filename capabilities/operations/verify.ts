/**
 * The verify operation polls the primary's agent, which compares the tables on all instances (agent/verify).
 * The comparison continues only while it is polled. After an election, the new primary starts again from the
 * beginning.
 */
import type { VerifyFinding, VerifyReport, VerifyRequest } from "../../api/wire/verification";
import { addressOf, OldAgent } from "../../agentClient/agents";
import { errorText } from "../../api/kinds/errorText";
import { movesIn } from "../../api/kinds/outside";
import { formatCount } from "../../lib/formatCount";
import type { Context } from "../run/context";
import {
  cancelled,
  failed,
  lacks,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import type { StepNow } from "./record";

const COMPARE = "compare";
/** Further findings are only counted. */
const SHOWN_MAX = 10;

interface Ask {
  readonly do: "ask";
}

const step = (phase: StepNow["phase"], message?: string): readonly StepNow[] => [
  { name: COMPARE, phase, ...(message !== undefined && { message }) },
];

export const verify: Procedure<object, Ask> = {
  begin(situation) {
    const why = situation.members.all.map((one) => lacks(one, situation)).find((one) => one !== undefined);
    return why === undefined ? { steps: step("Pending"), before: {} } : { waitsFor: why };
  },
  next: ({ members }) =>
    members.leader
      ? { steps: step("Running"), effect: { do: "ask" } }
      : { steps: step("Running"), waitsFor: "a primary" },
  isWhole: () => true, // The operation only reads data.
  cancel({ operation }) {
    const { steps = [] } = operation.status ?? {};
    const amount = steps[0]?.message;
    return { steps, end: cancelled(amount === undefined ? "Cancelled." : `Cancelled at ${amount}.`) };
  },
  act: ask,
};

async function ask(context: Context, situation: Situation): Promise<Decision<Ask>> {
  const { credentials } = context.observed;
  const leader = situation.instances.find(({ name }) => name === situation.members.leader?.name);
  const address = leader && addressOf(context, leader);
  if (!credentials || !address)
    return { steps: step("Running"), waitsFor: "the primary to have an IP address" };
  try {
    const answer = await context.agents.verify(address, credentials, requestOf(situation));
    if ("refused" in answer)
      return { steps: step("Running"), waitsFor: `the primary to run the comparison: ${answer.refused}` };
    return decide(answer, situation.operation.spec.verify?.databases);
  } catch (error) {
    if (!(error instanceof OldAgent))
      return { steps: step("Running"), waitsFor: `the primary to respond: ${errorText(error)}` };
    const remedy = "Set spec.update.agent: now, and retry when the agent has been updated.";
    return {
      steps: step("Failed"),
      end: failed(`Cannot verify the data: ${error.message}. ${remedy}`, "Refused"),
    };
  }
}

/** During a migration, the cluster is compared with the external source. */
function requestOf({ operation: { metadata, spec }, cluster, members }: Situation): VerifyRequest {
  const outside = movesIn(cluster.spec) && members.leader?.site?.phase === "follows";
  const { databases = outside ? cluster.spec.replicaOf?.databases : undefined } = spec.verify ?? {};
  return { id: metadata.uid ?? metadata.name, ...(databases && { databases }), ...(outside && { outside }) };
}

/** Pure. `databases` are those that the operation names. */
export function decide(report: VerifyReport, databases?: readonly string[]): Decision<Ask> {
  const { failure, done, different, skipped, instances, tables, tablesDone, rows, at } = report;
  const amount = `${tablesDone} of ${formatCount(tables, "table")}, ${formatCount(rows, "row")}`;
  if (different.length > 0 && (done || failure !== undefined)) {
    const rest = failure === undefined ? "" : ` The remaining tables were not compared: ${failure}.`;
    return {
      steps: step("Failed", amount),
      end: failed(`Found differences in ${listed(different)}.${rest}`),
    };
  }
  if (failure !== undefined)
    return { steps: step("Failed", amount), end: failed(`The comparison failed: ${failure}.`) };
  if (!done) {
    const found = different.length === 0 ? "" : `, ${formatCount(different.length, "difference")}`;
    const message = `${at ?? "the list of tables"}, ${amount}${found}`;
    return {
      steps: step("Running", message),
      waitsFor: `${instances[0] ?? "the primary"} to compare ${message}`,
    };
  }
  const nothing = whyNothingCompared(report, databases);
  if (nothing !== undefined)
    return { steps: step("Failed", amount), end: failed(`Nothing was compared: ${nothing}.`) };
  const left = skipped.length === 0 ? "" : ` Not compared: ${listed(skipped)}.`;
  const result = `The data is identical on ${instances.join(", ")}: compared ${formatCount(tables, "table")} and ${formatCount(rows, "row")}.${left}`;
  return { steps: step("Succeeded", amount), end: succeeded(result) };
}

function whyNothingCompared(
  { tables, rows, skipped }: VerifyReport,
  databases: readonly string[] = [],
): string | undefined {
  if (tables === 0)
    return databases.length === 0
      ? undefined
      : `there are no InnoDB tables in ${databases.join(", ")}. Check spec.verify.databases`;
  const skippedTables = new Set(skipped.map(({ table }) => table));
  return rows === 0 && skippedTables.size === tables ? listed(skipped) : undefined;
}

function listed(findings: readonly VerifyFinding[]): string {
  const shown = findings.slice(0, SHOWN_MAX).map(({ table, part, what }) => `${table}, ${part}: ${what}`);
  const more = findings.length - shown.length;
  return `${shown.join("; ")}${more > 0 ? `; and ${more} more` : ""}`;
}
