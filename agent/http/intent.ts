/**
 * Stores the intent (the desired state sent by the controller) in memory and on disk, so that an agent can
 * restart while the controller is unavailable. The intent is monotonic in (epoch, generation) and always
 * belongs to the volume's cluster.
 */
import { mkdir, readFile } from "node:fs/promises";
import * as path from "node:path";
import { formatGtidSet, parseGtidSet, unionGtid, type GtidText } from "../../api/mysql/gtid";
import { INTENT, type Intent } from "../../api/wire/intent";
import { replaceFile } from "../../api/wire/replaceFile";
import { messageIn, messageInText } from "../../api/wire/schema";

export type PutResult =
  | { readonly taken: true; readonly changed: boolean; readonly intent: Intent }
  | { readonly taken: false; readonly status: 400 | 409; readonly reason: string };

export interface IntentStore {
  current(): Intent | undefined;
  /** Returns the rejection message if the latest intent was for another cluster. */
  foreign(): string | undefined;
  /**
   * Accepts the intent unless it is older, and resolves when it is on disk. A changed intent is passed to
   * `onChange` before it is written, because it may be the remedy for a full disk.
   * @throws if the write fails. Sending the intent again retries the write.
   */
  put(body: unknown, act?: (intent: Intent) => void): Promise<PutResult>;
}

/**
 * Opens `<directory>/intent.json`. An invalid file is ignored, because the controller resends the intent.
 * @param volumeClusterId returns the ID of the volume's cluster, or "" for a new volume
 */
export async function openIntentStore(
  directory: string,
  volume: () => string = () => "",
): Promise<IntentStore> {
  const file = path.join(directory, "intent.json");
  let held = await readIntent(file);
  let onDisk = held;
  let foreign: string | undefined;
  let writing: Promise<void> = Promise.resolve();
  const write = async (intent: Intent): Promise<void> => {
    if (onDisk === intent) return;
    await writeFile(file, intent);
    onDisk = intent;
  };
  return {
    current: () => held,
    foreign: () => foreign,
    async put(body, act = () => undefined) {
      const wanted = messageIn(INTENT, body);
      if (typeof wanted === "string") return { taken: false, status: 400, reason: wanted };
      const decision = decideIntent(held, wanted);
      if (!decision.taken) return decision;
      foreign = otherClusterReason(volume(), wanted);
      if (foreign !== undefined) return { taken: false, status: 409, reason: foreign };
      if (decision.changed) {
        held = decision.intent;
        act(held);
      }
      const intent = held ?? decision.intent;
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
const CLOCKS_DIFFER_MS = 86_400_000;

/**
 * Decides whether `incoming` replaces the current intent. `initialised` is never reset, so that a cluster is
 * not bootstrapped twice. An intent whose epoch is in the future belongs to no object and is always replaced.
 * @param nowMs Unix time in milliseconds
 */
export function decideIntent(held: Intent | undefined, wanted: Intent, nowMs = Date.now()): PutResult {
  if (held && isOlder(wanted, held) && held.epoch <= nowMs + CLOCKS_DIFFER_MS)
    return {
      taken: false,
      status: 409,
      reason: `the desired state (${wordOf(wanted)}) is older than the one that the agent has (${wordOf(held)})`,
    };
  const sameCluster = held?.clusterId === wanted.clusterId;
  const initialised = wanted.initialised || (sameCluster && held.initialised);
  const intent = { ...wanted, initialised, ...(sameCluster && keptOf(held, wanted)) };
  return { taken: true, changed: JSON.stringify(intent) !== JSON.stringify(held), intent };
}

/** Returns the fields that a later intent for the same cluster cannot revert. */
function keptOf(held: Intent, { published: latest, site }: Intent): Pick<Intent, "published" | "site"> {
  const published = unionOf(held.published, latest);
  return {
    ...(published !== undefined && { published }),
    // `begins` is needed until the agent has recorded it in the data (agent/site), which the controller may
    // wrongly assume to have happened.
    ...(site && { site: { ...site, ...(held.site?.begins === true && { begins: true }) } }),
  };
}

/** Published GTIDs are never forgotten, although a status written during an outage lists fewer. */
function unionOf(a: GtidText | undefined, b: GtidText | undefined): GtidText | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return formatGtidSet(unionGtid(parseGtidSet(a), parseGtidSet(b)));
}

/**
 * Explains why an intent is not for this volume. Returns undefined if the volume is new, belongs to the
 * intent's cluster, or belongs to a cluster from which that cluster was recovered.
 */
export function otherClusterReason(
  volume: string,
  { clusterId, formerClusterIds }: Pick<Intent, "clusterId" | "formerClusterIds">,
): string | undefined {
  if (volume === "" || volume === clusterId || formerClusterIds.includes(volume)) return undefined;
  const remedy = "give the MySQLCluster the volume's cluster ID (docs/deletion.md), or delete the volume";
  return `the volume belongs to cluster ${volume}, not to ${clusterId}: ${remedy}`;
}

function isOlder(a: Intent, b: Intent): boolean {
  return a.epoch === b.epoch ? a.generation < b.generation : a.epoch < b.epoch;
}

function wordOf({ epoch, generation }: Intent): string {
  return `generation ${generation} of epoch ${epoch}`;
}

async function readIntent(file: string): Promise<Intent | undefined> {
  const text = await readFile(file, "utf8").catch(() => undefined);
  if (text === undefined) return undefined;
  const intent = messageInText(INTENT, text);
  return typeof intent === "string" ? undefined : intent;
}

async function writeFile(file: string, intent: Intent): Promise<void> {
  await mkdir(path.dirname(file), { recursive: true });
  await replaceFile(file, JSON.stringify(intent), { synced: "content" });
}
