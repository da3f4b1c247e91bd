/** Builds the parts of the intent that let members purge binary logs before they expire (docs/adr/0168). Pure. */
import { formatQualifiedName } from "../../../api/kinds/access";
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import { replicatesFromArchive } from "../../../api/kinds/externalSource";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { parseQuantity } from "../../../api/kinds/quantity";
import { isConsumerForgotten } from "../../../api/plan/binlogConsumers";
import { computeBinlogExpiryMs } from "../../../api/plan/effectiveOptions";
import { listReplicaClusters } from "../../../api/plan/upgradeOrder";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { DefaultedCluster } from "./cluster";

/** StorageHealthy warns first, and `autoGrow` expands the volume first. */
const USED_PERCENT = { from: 85, aboveAutoGrow: 5, max: 97 } as const;

/** @param clusters the MySQLClusters in this Kubernetes cluster, or undefined if they are not known */
export function buildBinlogPurgeIntent(
  cluster: DefaultedCluster,
  clusters: readonly MySQLCluster[] | undefined,
  now: Date,
): Pick<ClusterIntent, "binlogLimit" | "earlyPurge"> {
  const { spec, status } = cluster;
  const maxSize = spec.logs?.binary?.maxSize;
  // While the position of an archive is unknown, nothing counts as archived.
  const archived = resolveArchiveSettings(spec) && (status?.backup?.archived?.gtids ?? "");
  const maxBytes = Math.min(Math.ceil(parseQuantity(maxSize ?? 0)), Number.MAX_SAFE_INTEGER);
  const limit = maxSize === undefined ? {} : { binlogLimit: { maxBytes, archived } };
  const expiryMs = computeBinlogExpiryMs(spec);
  if (clusters === undefined || expiryMs === 0) return limit;
  const replicaClusters = listReplicaClusterPositions(cluster, clusters, now);
  return {
    ...limit,
    earlyPurge: { usedPercent: computeUsedPercent(spec), archived, replicaClusters, expiryMs },
  };
}

function computeUsedPercent({ storage: { autoGrow } }: DefaultedCluster["spec"]): number {
  const growsAt = autoGrow?.enabled === false ? 0 : Number.parseInt(autoGrow?.at ?? "0", 10);
  return Math.min(USED_PERCENT.max, Math.max(USED_PERCENT.from, growsAt + USED_PERCENT.aboveAutoGrow));
}

/** @param absentSince when the replica cluster was first missed, in RFC 3339 */
export const isReplicaClusterForgotten = (
  source: DefaultedCluster,
  absentSince: string | undefined,
  now: Date,
): boolean =>
  absentSince !== undefined &&
  isConsumerForgotten(now.getTime() - Date.parse(absentSince), computeBinlogExpiryMs(source.spec));

const getUnavailableSince = ({ status }: MySQLCluster): string | undefined =>
  status?.conditions?.find(({ type, status: value }) => type === "Available" && value !== "True")
    ?.lastTransitionTime;

/** An unknown position is empty, so that every log is kept. */
function listReplicaClusterPositions(
  source: DefaultedCluster,
  clusters: readonly MySQLCluster[],
  now: Date,
): Record<string, string> {
  const { local, remote } = listReplicaClusters(source, clusters);
  const getExecuted = ({ status }: MySQLCluster): string | undefined =>
    status?.members?.find(({ name }) => name === status.primary)?.executed;
  const positions = [
    ...local
      .filter(({ spec }) => !replicatesFromArchive(spec))
      .filter(
        (one) =>
          getExecuted(one) !== undefined || !isReplicaClusterForgotten(source, getUnavailableSince(one), now),
      )
      .map((one) => [formatQualifiedName(one), getExecuted(one)]),
    // Remote clusters can have the same name.
    ...remote
      .filter(({ absentSince }) => !isReplicaClusterForgotten(source, absentSince, now))
      .map(({ clusterId, applied }) => [clusterId, applied?.gtids]),
  ];
  return Object.fromEntries(positions.map(([name, gtids = ""]) => [`replica cluster ${name}`, gtids]));
}
