/** Runs a small Job every hour to check that each MySQLBackupStore is reachable and to count its backups. */
import type { ListResult, StoreJobConfig } from "../../../api/wire/backups";
import { GOOD, setCondition, type Condition, type Observed } from "../../../api/kinds/conditions";
import { LABEL, MANAGER } from "../../../api/kinds/labels";
import {
  MYSQLBACKUPSTORE_KIND,
  type MySQLBackupStore,
  type MySQLBackupStoreStatus,
} from "../../../api/kinds/mysqlbackupstore";
import { formatQuantity } from "../../../api/kinds/quantity";
import { locationOf } from "../../../api/kinds/storePlace";
import { formatCount } from "../../../lib/formatCount";
import type { Settings } from "../../cluster/settings";
import { refOf, type KubeObject } from "../../../kube/objects";
import { mergePatch } from "../../../kube/patch";
import { rfc3339 } from "../../../kube/time";
import { withOwnWords } from "../../../kube/trim";
import type { LoopKind, LoopPorts } from "../../records/loop";
import type { RunResult } from "../../run/queue";
import { jobName, storeJob, type JobInput } from "../jobs/jobs";
import { ensureJob, jobRefusal, readJob, removeJob } from "../jobs/launch";
import { lookAtJob } from "../jobs/look";
import { configOf, withClaim } from "../jobs/places";
import type { SeenJob } from "../jobs/seen";

type Store = MySQLBackupStore & KubeObject;
type Counted = Exclude<ListResult, { readonly error: string }>;

const HOUR_MS = 3_600_000;
/** An unreachable store is checked again sooner. */
const AGAIN_MS = 300_000;
const LOOK_MS = 3_000;
/** Listing millions of objects takes minutes. */
const DEADLINE_SECONDS = 900;

export const survey = (ports: LoopPorts, settings: Settings): LoopKind<Store> => ({
  kind: MYSQLBACKUPSTORE_KIND,
  trim: withOwnWords,
  isDue,
  run: async (store, now) => (isDue(store, now) ? look(ports, settings, store, now) : undefined),
});

/** A check is due when the store has changed or the last check is too old. */
export function isDue({ metadata, status }: Store, now: Date): boolean {
  if (metadata.deletionTimestamp !== undefined) return false;
  const { phase, checkedAt = "", observedGeneration } = status ?? {};
  if (phase === undefined || phase === "Checking" || observedGeneration !== metadata.generation) return true;
  const ageMs = now.getTime() - (Date.parse(checkedAt) || 0);
  return ageMs >= (phase === "Ready" ? HOUR_MS : AGAIN_MS);
}

async function look(
  { kube }: LoopPorts,
  settings: Settings,
  store: Store,
  now: Date,
): Promise<RunResult | undefined> {
  const { metadata, spec, apiVersion, kind } = store;
  const { allowedNamespaces: _allowed, ...place } = spec;
  const config: StoreJobConfig = { store: configOf(place) };
  const input: JobInput = {
    // Each generation of the spec gets its own Job.
    name: `${jobName(metadata)}-${metadata.generation ?? 1}`,
    namespace: metadata.namespace,
    labels: { [LABEL.managedBy]: MANAGER, [LABEL.component]: "survey" },
    owner: { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? "" },
    command: "list",
    config,
    deadlineSeconds: DEADLINE_SECONDS,
    store: await withClaim(kube, { place }, metadata.namespace),
  };
  const seen = await lookAtStore({ kube, settings, now }, input);
  const status = surveyed(store, seen, now);
  const patch = mergePatch(store.status, status);
  if (patch) await kube.patchStatus(refOf(store), patch);
  if (seen.is !== "done" && seen.is !== "failed") return { requeueAfterMs: LOOK_MS };
  await removeJob(kube, input);
  return undefined;
}

async function lookAtStore(
  { kube, settings, now }: Pick<LoopPorts, "kube"> & { readonly settings: Settings; readonly now: Date },
  input: JobInput,
): Promise<SeenJob<Counted>> {
  try {
    const job = (await readJob(kube, input)) ?? (await ensureJob(kube, storeJob(input, settings), input));
    return (await lookAtJob<Counted>(kube, job, { at: input, now })).seen;
  } catch (error) {
    const why = jobRefusal(error);
    if (why === undefined) throw error;
    return { is: "waiting", why, isHindered: true };
  }
}

/** The previous counts remain in the status until a check replaces them. Pure. */
export function surveyed(
  { metadata, spec, status = {} }: Store,
  seen: SeenJob<Counted>,
  now: Date,
): MySQLBackupStoreStatus {
  const location = locationOf(spec);
  const known = { ...status, location, observedGeneration: metadata.generation };
  const told = (condition: Pick<Observed, "status" | "reason" | "message">) => ({
    conditions: setCondition(
      (status.conditions ?? []) as readonly Condition[],
      { type: "Ready", ...condition, message: condition.message.slice(0, 4_000) },
      rfc3339(now),
    ),
  });
  if (seen.is === "done") {
    const { backups, bytes } = seen.result;
    const size = formatQuantity(bytes);
    const message = `${location} contains ${formatCount(backups, "backup")} and uses ${size} in total.`;
    return {
      ...known,
      phase: "Ready",
      backups,
      size,
      checkedAt: rfc3339(now),
      ...told({ status: "True", reason: GOOD, message }),
    };
  }
  if (seen.is === "failed") {
    const detail = seen.reason === "DeadlineExceeded" ? saidIn(status) : "";
    const message = `Failed to check ${location}: ${seen.why}${detail}`;
    return {
      ...known,
      phase: "Unreachable",
      checkedAt: rfc3339(now),
      ...told({ status: "False", reason: "Unreachable", message }),
    };
  }
  // The previous result remains valid while the store is checked again.
  const isKnown = status.phase !== undefined && status.observedGeneration === metadata.generation;
  const isHindered = seen.is === "waiting" && seen.isHindered;
  if (isKnown && !isHindered) return status;
  const message = seen.is === "waiting" ? `Waiting for ${seen.why}.` : "Checking the store.";
  return { ...known, phase: "Checking", ...told({ status: "Unknown", reason: "Checking", message }) };
}

/**
 * Kubernetes deletes the pod of a timed-out Job, so only the stored condition still shows what blocked it.
 */
const saidIn = ({ conditions = [] }: MySQLBackupStoreStatus): string => {
  const ready = conditions.find(({ type }) => type === "Ready");
  return ready?.reason === "Checking" ? ` Last status: ${ready.message}` : "";
};
