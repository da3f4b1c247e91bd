/** Derives conditions from what the members report about their startup and their tablespaces. */
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import {
  falseCondition,
  findClusterCondition,
  trueCondition,
  joinInstanceNames,
  stalledCondition,
  evaluateConditionUnlessStopped,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { adviseOnFailedClone } from "../../core/status/remedies";
import { describeMemberErrors, isAwaitingClone } from "./cause";

export function buildStartupConditions(facts: ClusterStatusContext): readonly ConditionFinding[] {
  const failures = facts.members.statuses.flatMap(({ name, startupFailure }) =>
    startupFailure === undefined ? [] : `${name} is not accepting clients and will retry: ${startupFailure}.`,
  );
  const down = facts.members.statuses.filter(({ ready, mysqld }) => !ready && mysqld !== "running");
  const cause = describeMemberErrors(
    down.filter((member) => !isAwaitingClone(member)),
    facts.cluster.metadata.namespace,
  );
  if (failures.length === 0 && cause !== undefined) failures.push(`mysqld cannot start on ${cause}`);
  const remedy = failures.length === 0 ? adviseOnFailedClone(facts) : undefined;
  if (failures.length === 0) failures.push(...down.filter(isAwaitingClone).map(describeCloneWait));
  return [
    ...(failures.length > 0 ? [{ ...stalledCondition("StartupFailed", failures.join(" ")), remedy }] : []),
    ...(facts.cluster.spec.encryption
      ? [evaluateConditionUnlessStopped("Encrypted", facts, () => buildEncryptedCondition(facts))]
      : []),
  ];
}

const describeCloneWait = ({ name, cause }: MemberStatus): string =>
  `Waiting for the clone of ${name}, which is retried automatically. Last error: ${cause}.`;

function buildEncryptedCondition({ members, cluster }: ClusterStatusContext): ConditionFinding {
  const findings = members.statuses.flatMap(describePlainTablespaces);
  if (findings.length > 0) {
    const { name, namespace } = cluster.metadata;
    const remedy = `An instance encrypts its databases and tables when it starts. Run: kubectl porpoise restart ${name} -n ${namespace}`;
    return falseCondition("Encrypted", "PlainTablespaces", `${findings.join(" ")} ${remedy}`);
  }
  const withData = members.all.filter(({ kind }) => kind !== "witness");
  const silent = withData.filter(({ member }) => member?.keyring?.tablespaces === undefined);
  if (withData.length > 0 && silent.length === 0)
    return trueCondition("Encrypted", "Every table is in an encrypted tablespace on every instance.");
  // The instance that reported plain text may be the one that does not answer.
  const before = findClusterCondition(cluster.status, "Encrypted");
  if (before?.reason === "PlainTablespaces")
    return falseCondition("Encrypted", "PlainTablespaces", before.message ?? "");
  const message = `The tablespaces of ${joinInstanceNames(silent) || "the instances"} have not been checked yet.`;
  return { type: "Encrypted", status: "Unknown", reason: HEALTHY_REASON, message };
}

function describePlainTablespaces({ name, keyring }: MemberStatus): string[] {
  const { plain = 0, examples = [], error } = keyring?.tablespaces ?? {};
  if (plain === 0) return [];
  const more = plain > examples.length ? ` and ${plain - examples.length} more` : "";
  return [`${name} stores ${examples.join(", ")}${more} in plain text${error ? ` (${error})` : ""}.`];
}
