/** The commands that get a replica cluster out of a state that does not heal by itself. Pure. */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { toPlainText } from "../../../utils/plainText";
import type { NamespacedClusterName } from "./siteClients";

/** Returns a clause with the session that blocks replication, followed by the command that ends it. */
export function describeBlockingSession(
  { name, namespace }: NamespacedClusterName,
  leader: Pick<MemberStatus, "name" | "site"> | undefined,
): string | undefined {
  if (leader?.site?.blocker === undefined) return undefined;
  const { description, killableId } = leader.site.blocker;
  const target = `${name} -n ${namespace} --instance=${leader.name}`;
  const action =
    killableId === undefined
      ? `Run "kubectl porpoise sessions ${target}" to list the sessions`
      : `Run "kubectl porpoise kill ${target} --id=${killableId}" to end that session`;
  return `Replication on ${leader.name} is waiting for ${toPlainText(description)}. ${action}`;
}

/** Returns a clause that starts in lower case. */
export const formatCloneAgainAdvice = ({ name, namespace }: NamespacedClusterName): string =>
  `run "kubectl porpoise restore ${name} -n ${namespace} --from-source", which replaces this cluster's data with a new clone of its source`;
