/** Derives LocksGranted from the agents' reports. */
import { formatCount } from "../../../utils/formatCount";
import { toPlainText } from "../../../utils/plainText";
import {
  falseCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

/** The condition is present only while it is False. */
export function buildRootBlockerConditions({
  cluster: { metadata },
  members,
}: ClusterStatusContext): readonly ConditionFinding[] {
  const messages = members.writers.flatMap(({ name, rootBlocker }) => {
    if (rootBlocker === undefined) return [];
    const { waiting, description, killableId } = rootBlocker;
    const target = `${metadata.name} -n ${metadata.namespace} --instance=${name}`;
    const action =
      killableId === undefined
        ? `To list the sessions, run: kubectl porpoise sessions ${target}`
        : `To end it, run: kubectl porpoise kill ${target} --id=${killableId}`;
    return `On ${name}, ${formatCount(waiting, "session is", "sessions are")} queued behind ${toPlainText(description)}. ${action}`;
  });
  return messages.length === 0
    ? []
    : [falseCondition("LocksGranted", "BlockedBySession", messages.join(" ; "))];
}
