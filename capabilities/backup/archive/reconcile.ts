/**
 * Archives the binary logs of whoever leads, by one pod (backup.js archive). At rest this asks nobody
 * anything: a run sees everything through watches.
 */
import { archiveSettings } from "../../../api/kinds/archiveSettings";
import { isStopped } from "../../cluster/cluster";
import type { Context } from "../../run/context";
import { withForeign, type Observed } from "../../run/observed";
import { removeOwn } from "../../run/ownObject";
import type { FoundArchive } from "../../run/observedBackups";
import { keepingOf } from "./members";
import { keepRunning, ownDeployment } from "./pod";

/** Comes after members: their volumes decide who keeps binary logs. */
export async function reconcileArchive(context: Context): Promise<Partial<Observed>> {
  const { cluster, initialised, now, observed } = context;
  const asked = archiveSettings(cluster.spec);
  // The last of them closes, and what it has committed by then is still to be archived.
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
