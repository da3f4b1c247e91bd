/**
 * Chooses the advice for members that need no repair, because they lag or are being cloned (ADR 0149). Repairs are
 * chosen in nextStep.ts. Pure.
 */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { joinInstanceNames, type ClusterStatusContext } from "../reconciler/statusFacts";

const formatLogsCommand = ({ cluster: { metadata } }: ClusterStatusContext): string =>
  `kubectl porpoise logs ${metadata.name} -n ${metadata.namespace}`;

/** Without `--instance`, both commands would act on the primary. */
export function adviseOnLag(late: readonly MemberStatus[], facts: ClusterStatusContext): string {
  const { name, lagBlockerId } = late.find((one) => one.lagBlockerId !== undefined) ?? late[0] ?? {};
  const { metadata } = facts.cluster;
  const target = `${metadata.name} -n ${metadata.namespace} --instance=${name}`;
  return lagBlockerId === undefined
    ? `wait for ${name} to catch up; to find sessions that block it, run: kubectl porpoise sessions ${target}`
    : `to end the session that blocks ${name}, and roll back its transaction, run: kubectl porpoise kill ${target} --id=${lagBlockerId}`;
}

export const adviseOnFailedClone = (facts: ClusterStatusContext): string =>
  `wait for the clone; if its error persists, run: ${formatLogsCommand(facts)}`;

/** Returns undefined unless the only missing members are those that are being cloned or rebuilt. */
export function adviseAwaitingClones({ members, observed }: ClusterStatusContext): string | undefined {
  const cloning = members.assessments.filter(
    ({ name, state }) => state === "Cloning" || observed.operation?.rebuilding?.includes(name),
  );
  const isAnotherMissing = members.assessments.some(
    (one) => one.state === "Unreachable" && !cloning.includes(one),
  );
  if (cloning.length === 0 || isAnotherMissing) return undefined;
  return `wait for the clone or rebuild of ${joinInstanceNames(cloning)} to finish`;
}

export function adviseOnMissingPrimary(facts: ClusterStatusContext): string | undefined {
  const { assessments, needsRecovery } = facts.members;
  const wait = assessments.some(({ elected }) => elected) ? adviseAwaitingClones(facts) : undefined;
  if (wait !== undefined || !needsRecovery) return wait;
  return `the members that respond cannot elect a primary, so bring back any missing member, and do not delete any volume; for details, run: ${formatLogsCommand(facts)}`;
}
