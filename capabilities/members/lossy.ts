/** Derives FaultTolerant for a primary that reports asynchronous commits. */
import { bad, type Facts, type Finding } from "../run/status/facts";

const REMEDY = "Set spec.topology: raft to prevent this.";

/** Returns a finding if a failover could lose acknowledged commits. */
export function lossyCommits({ cluster, members: { leader } }: Facts): Finding | undefined {
  if (leader?.lossy !== true) return undefined;
  const text =
    cluster.spec.topology === "async"
      ? `Replication is asynchronous, so the most recent commits can be lost if ${leader.name} fails. ${REMEDY}`
      : `Commits remain asynchronous until enough replicas have caught up with ${leader.name}.`;
  return bad("FaultTolerant", "LossyAsync", text);
}
