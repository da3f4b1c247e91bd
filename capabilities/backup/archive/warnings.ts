/** Warns about an archive that has lost segments or is much longer than `keep`, when no condition does. */
import { createHash } from "node:crypto";
import type { ClusterEvent } from "../../../api/kinds/events";
import type { ArchiveGap, ArchiveState } from "../../../api/wire/archiveState";
import { recordKubeEvents } from "../../../lib/kube/events";
import { toObjectRef, type Pod } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import { parseArchiverState } from "./state";

/** On the archiver's pod. Identifies the warnings that were last recorded. */
const WARNED_ANNOTATION = "porpoise.dev/archive-warned";
/** Kubernetes deletes an event after an hour. */
const REPEAT_INTERVAL_MS = 3_600_000;

export async function recordArchiveWarnings(context: ReconcileContext, pod: Pod): Promise<void> {
  const { kube, cluster, now } = context;
  const state = parseArchiverState(pod);
  const warnings = state ? buildArchiveWarnings(state) : [];
  if (warnings.length === 0) return;
  const period = Math.floor(now.getTime() / REPEAT_INTERVAL_MS);
  const digest = createHash("sha256")
    .update(JSON.stringify([period, warnings]))
    .digest("hex")
    .slice(0, 16);
  if (pod.metadata.annotations?.[WARNED_ANNOTATION] === digest) return;
  await kube.patch(toObjectRef(pod), { metadata: { annotations: { [WARNED_ANNOTATION]: digest } } });
  await recordKubeEvents(context, cluster, warnings, now);
}

/** Returns a sentence without a full stop. */
export function describeHole({ firstMissing, number, after, until }: ArchiveGap): string {
  const last = number - 1;
  const range = after === undefined ? `up to ${last}` : `${firstMissing} to ${last}`;
  const segments = firstMissing === last ? `segment ${last} is` : `segments ${range} are`;
  const period = after === undefined ? `before ${until}` : `between ${after} and ${until}`;
  return `Binary log ${segments} missing from the store or damaged, so the archive does not cover the period ${period}`;
}

function buildArchiveWarnings({ hole, gap, overdue }: ArchiveState): readonly ClusterEvent[] {
  const warnings: ClusterEvent[] = [];
  // Recoverable reports a hole that no backup follows.
  if (hole && gap?.firstMissing !== hole.firstMissing)
    warnings.push({
      reason: "ArchiveGap",
      message: `${describeHole(hole)}. No point from there to the end of the next backup can be restored. Find out what changed the objects, and put them back if you have a copy.`,
    });
  if (overdue)
    warnings.push({
      reason: "ArchiveNotPruned",
      message: `The binary log archive reaches back to ${overdue.since}, far beyond spec.backup.archive.keep, because it is kept for ${overdue.path}. Create a physical MySQLBackup in the archive's store from a trusted namespace, and finish or delete any restore that uses that path.`,
    });
  return warnings;
}
