/**
 * Archives the last commits of a deleted cluster. The archiver refuses a read-only server and sleeps for its
 * interval, so it is replaced by one that reads the closed primary, unless it already has every transaction.
 */
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import { LABEL } from "../../../api/kinds/labels";
import {
  containsGtidSet,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../../../api/mysql/gtid";
import { ARCHIVER_COMPONENT } from "../../../api/wire/archive";
import type { ArchiveState } from "../../../api/wire/archiveState";
import type { Pod } from "../../../lib/kube/objects";
import type { FinalArchiveProgress } from "../../core/cluster/lifecycle/finalArchive";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { ensureArchiver } from "./pod";
import { isArchiving, parseArchiverState } from "./state";
import { inspectClosedCluster } from "./closedCluster";

/** The end of a backlog that fills several segments waits for one interval. */
const FINAL_INTERVAL_MS = 1_000;

export async function archiveLastCommits(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { instances } = context.observed;
  if (!instances) return {};
  const { source, executed, waitsFor } = inspectClosedCluster(context, instances);
  const archive = source === undefined ? {} : await archiveFromMember(context, source, executed);
  const isClosedToWrites = waitsFor === undefined;
  return { finalArchive: { ...archive, ...(waitsFor !== undefined && { waitsFor }), isClosedToWrites } };
}

async function archiveFromMember(
  context: ReconcileContext,
  source: string,
  executed: GtidSet,
): Promise<Pick<FinalArchiveProgress, "waitsFor" | "missingGtids">> {
  const settings = resolveArchiveSettings(context.cluster.spec);
  const reported = await readArchiverState(context);
  const archived = reported?.gtids === undefined ? undefined : parseGtidSet(reported.gtids);
  // A failing archiver may have found a fork, after which its GTIDs could stand for other transactions.
  if (!settings || (archived && isArchiving(reported) && containsGtidSet(archived, executed))) return {};
  const finalSettings = { ...settings, intervalMs: FINAL_INTERVAL_MS };
  const { state, problem } = await ensureArchiver(context, finalSettings, source);
  // Without a segment there are no GTIDs to compare, and a successful round found nothing to store.
  if (isArchiving(state) && state?.gtids === undefined) return {};
  const missingGtids = archived && formatGtidSet(subtractGtidSet(executed, archived));
  return {
    waitsFor: describeArchiverWait(source, problem ?? state?.problem),
    ...(missingGtids && { missingGtids }),
  };
}

const describeArchiverWait = (source: string, cause: string | undefined): string =>
  `the archiver to read the binary logs of ${source}${cause === undefined ? "" : ` (${cause})`}`;

async function readArchiverState({
  kube,
  name,
  namespace,
}: ReconcileContext): Promise<ArchiveState | undefined> {
  const labels = { [LABEL.cluster]: name, [LABEL.component]: ARCHIVER_COMPONENT };
  const pods = await kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  return pods.flatMap((pod) => parseArchiverState(pod) ?? [])[0];
}
