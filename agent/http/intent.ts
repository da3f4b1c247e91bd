/**
 * Stores the intent (the desired state sent by the controller) in memory and on disk, so that an agent can
 * restart while the controller is unavailable. The intent is monotonic in (epoch, generation) and always
 * belongs to the volume's cluster.
 */
import { mkdir, readFile } from "node:fs/promises";
import * as path from "node:path";
import { formatGtidSet, parseGtidSet, unionGtidSets, type GtidText } from "../../api/mysql/gtid";
import { CLUSTER_INTENT_SCHEMA, type ClusterIntent } from "../../api/wire/intent";
import { replaceFileAtomically } from "../../utils/replaceFile";
import { parseWireMessage, parseWireMessageJson } from "../../api/wire/schema";

export type IntentUpdateResult =
  | { readonly accepted: true; readonly changed: boolean; readonly intent: ClusterIntent }
  | { readonly accepted: false; readonly status: 400 | 409; readonly reason: string };

export interface IntentStore {
  current(): ClusterIntent | undefined;
  /** Returns the rejection message if the latest intent was for another cluster. */
  clusterMismatch(): string | undefined;
  /**
   * Accepts the intent unless it is older, and resolves when it is on disk. A changed intent is passed to
   * `onChange` before it is written, because it may be the remedy for a full disk.
   * @throws if the write fails. Sending the intent again retries the write.
   */
  put(body: unknown, onChange?: (intent: ClusterIntent) => void): Promise<IntentUpdateResult>;
}

/**
 * Opens `<directory>/intent.json`. An invalid file is ignored, because the controller resends the intent.
 * @param volumeClusterId returns the ID of the volume's cluster, or "" for a new volume
 */
export async function openIntentStore(
  directory: string,
  volumeClusterId: () => string = () => "",
): Promise<IntentStore> {
  const file = path.join(directory, "intent.json");
  let current = await readIntent(file);
  let onDisk = current;
  let mismatchReason: string | undefined;
  let writing: Promise<void> = Promise.resolve();
  const write = async (intent: ClusterIntent): Promise<void> => {
    if (onDisk === intent) return;
    await writeIntentFile(file, intent);
    onDisk = intent;
  };
  return {
    current: () => current,
    clusterMismatch: () => mismatchReason,
    async put(body, onChange = () => undefined) {
      const incoming = parseWireMessage(CLUSTER_INTENT_SCHEMA, body);
      if (typeof incoming === "string") return { accepted: false, status: 400, reason: incoming };
      const decision = decideIntentUpdate(current, incoming);
      if (!decision.accepted) return decision;
      mismatchReason = describeVolumeClusterMismatch(volumeClusterId(), incoming);
      if (mismatchReason !== undefined) return { accepted: false, status: 409, reason: mismatchReason };
      if (decision.changed) {
        current = decision.intent;
        onChange(current);
      }
      const intent = current ?? decision.intent;
      writing = writing.catch(() => undefined).then(() => write(intent));
      await writing;
      return decision;
    },
  };
}

/**
 * An epoch is the creation time of the MySQLCluster, so comparisons must allow for clock skew between nodes.
 * Certificates are backdated by the same amount.
 */
const MAX_CLOCK_SKEW_MS = 86_400_000;

/**
 * Decides whether `incoming` replaces the current intent. `initialised` is never reset, so that a cluster is
 * not bootstrapped twice. An intent whose epoch is in the future belongs to no object and is always replaced.
 * @param nowMs Unix time in milliseconds
 */
export function decideIntentUpdate(
  current: ClusterIntent | undefined,
  incoming: ClusterIntent,
  nowMs = Date.now(),
): IntentUpdateResult {
  if (current && isOlder(incoming, current) && current.epoch <= nowMs + MAX_CLOCK_SKEW_MS)
    return {
      accepted: false,
      status: 409,
      reason: `the desired state (${formatIntentVersion(incoming)}) is older than the one that the agent has (${formatIntentVersion(current)})`,
    };
  const sameCluster = current?.clusterId === incoming.clusterId;
  const initialised = incoming.initialised || (sameCluster && current.initialised);
  const intent = { ...incoming, initialised, ...(sameCluster && mergeMonotonicFields(current, incoming)) };
  return { accepted: true, changed: JSON.stringify(intent) !== JSON.stringify(current), intent };
}

/** Returns the fields that a later intent for the same cluster cannot revert. */
function mergeMonotonicFields(
  current: ClusterIntent,
  { published: latest, site }: ClusterIntent,
): Pick<ClusterIntent, "published" | "site"> {
  const published = mergeGtidSets(current.published, latest);
  return {
    ...(published !== undefined && { published }),
    // `begins` is needed until the agent has recorded it in the data (agent/replicaCluster), which the controller may
    // wrongly assume to have happened.
    ...(site && { site: { ...site, ...(current.site?.begins === true && { begins: true }) } }),
  };
}

/** Published GTIDs are never forgotten, although a status written during an outage lists fewer. */
function mergeGtidSets(a: GtidText | undefined, b: GtidText | undefined): GtidText | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return formatGtidSet(unionGtidSets(parseGtidSet(a), parseGtidSet(b)));
}

/**
 * Explains why an intent is not for this volume. Returns undefined if the volume is new, belongs to the
 * intent's cluster, or belongs to a cluster from which that cluster was recovered.
 */
export function describeVolumeClusterMismatch(
  volumeClusterId: string,
  { clusterId, formerClusterIds }: Pick<ClusterIntent, "clusterId" | "formerClusterIds">,
): string | undefined {
  if (volumeClusterId === "" || volumeClusterId === clusterId || formerClusterIds.includes(volumeClusterId))
    return undefined;
  const remedy = "give the MySQLCluster the volume's cluster ID (docs/deletion.md), or delete the volume";
  return `the volume belongs to cluster ${volumeClusterId}, not to ${clusterId}: ${remedy}`;
}

function isOlder(a: ClusterIntent, b: ClusterIntent): boolean {
  return a.epoch === b.epoch ? a.generation < b.generation : a.epoch < b.epoch;
}

function formatIntentVersion({ epoch, generation }: ClusterIntent): string {
  return `generation ${generation} of epoch ${epoch}`;
}

async function readIntent(file: string): Promise<ClusterIntent | undefined> {
  const text = await readFile(file, "utf8").catch(() => undefined);
  if (text === undefined) return undefined;
  const intent = parseWireMessageJson(CLUSTER_INTENT_SCHEMA, text);
  return typeof intent === "string" ? undefined : intent;
}

async function writeIntentFile(file: string, intent: ClusterIntent): Promise<void> {
  await mkdir(path.dirname(file), { recursive: true });
  await replaceFileAtomically(file, JSON.stringify(intent), { durability: "content" });
}
