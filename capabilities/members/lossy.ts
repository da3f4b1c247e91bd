/** Derives FaultTolerant for a primary that reports asynchronous commits. */
import { bad, type Facts, type Finding } from "../run/status/facts";

const REMEDY = "With topology: raft none is.";

/** Returns a finding if a failover could lose acknowledged commits. */
export function lossyCommits({ cluster, members: { leader } }: Facts): Finding | undefined {
  if (leader?.lossy !== true) return undefined;
  const text =
    cluster.spec.topology === "async"
      ? `topology is async: commits wait for no replica, and the last of them are lost when ${leader.name} is. ${REMEDY}`
      : `Commits do not wait for replicas yet: enough of them must have caught up with ${leader.name} first.`;
  return bad("FaultTolerant", "LossyAsync", text);
}
