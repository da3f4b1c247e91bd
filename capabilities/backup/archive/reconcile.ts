/**
 * Runs one pod (backup.js archive) that archives the primary's binary logs. In steady state this makes no
 * requests, because everything is read through watches.
 */
import { archiveSettings } from "../../../api/kinds/archiveSettings";
import { isStopped } from "../../cluster/cluster";
import type { Context } from "../../run/context";
import { withForeign, type Observed } from "../../run/observed";
import { removeOwn } from "../../run/ownObject";
import type { FoundArchive } from "../../run/observedBackups";
import { keepingOf } from "./members";
import { keepRunning, ownDeployment } from "./pod";

/**
 * Runs after the members reconciler, because the members' free space decides which of them retain binary
 * logs.
 */
export async function reconcileArchive(context: Context): Promise<Partial<Observed>> {
  const { cluster, initialised, now, observed } = context;
  const asked = archiveSettings(cluster.spec);
  // The archiver outlives the last instance pod, so that the final commits are archived.
  const rests = isStopped(cluster) && (observed.instances ?? []).every(({ pod }) => !pod);
  if (!asked || rests) await removeOwn(context, ownDeployment(context));
  if (!asked || !initialised) return {};
  const { made, foreign = [], ...running } = rests ? {} : await keepRunning(context, asked);
  const found: FoundArchive = {
    intervalMs: asked.intervalMs,
    sinceMs: Date.parse(made ?? cluster.metadata.creationTimestamp ?? "") || now.getTime(),
    ...running,
    ...(rests && { rests }),
  };
  return { archive: { ...found, logs: keepingOf(context, found) }, ...withForeign(context, foreign) };
}
