/** Periodically lists all records of a kind, because watches can miss events and expiry causes none. */
import { API_VERSION } from "../../../api/kinds/names";
import type { ValidationProblem } from "../../../api/kinds/problem";
import type { ControllerLogger } from "../../../lib/kube/log";
import { describeObjectRef, toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { takeRoundRobinByNamespace } from "./roundRobin";
import type { ClusterRecordResource } from "./kind";
import { listDisallowedRecords, confirmNamespaceDenial } from "./namespaceDenial";
import type { OpenRecordIndex } from "./openRecords";
import type { ClusterRecordStore } from "./store";
import type { KubeClient } from "../../../lib/kube/port";
import { getErrorMessage } from "../../../utils/errorMessage";
import { ensureRecordAnnotation, needsRecordAnnotation } from "./recreated";

const MAX_EXPIRED_PER_RESYNC = 100;
const MAX_ANNOTATED_PER_RESYNC = 50;
const MAX_REJECTED_PER_RESYNC = 20;

export interface RecordSweepDependencies<R extends ClusterRecordResource> {
  readonly kube: KubeClient;
  readonly log?: ControllerLogger;
  readonly openRecords: OpenRecordIndex<R>;
}

export interface RecordResyncOptions<R extends ClusterRecordResource> {
  readonly kube: KubeClient;
  readonly log?: ControllerLogger;
  readonly openRecords: OpenRecordIndex<R>;
  /** Receives all records before any is processed. */
  onListed?(all: readonly R[]): void;
  /** Exempts an expired record, so that it does not use up the limit of each resync. */
  isExemptFromExpiry?(record: R): boolean;
  expire(store: Pick<ClusterRecordStore<R>, "kube" | "log" | "now">, record: R): Promise<void>;
  /** Fails a record whose namespace its cluster does not allow. */
  onNamespaceDenied(store: ClusterRecordStore<R>, record: R, problem: ValidationProblem): Promise<void>;
}

/** Handles expired and disallowed records. Returns the keys of the clusters to reconcile. */
export async function resyncRecords<R extends ClusterRecordResource & KubeObject>(
  options: RecordResyncOptions<R>,
  now: Date,
): Promise<readonly string[]> {
  const { kube, log, openRecords } = options;
  const { kind, trim, isExpired } = openRecords.kind;
  const all = await kube.list<R>({
    apiVersion: API_VERSION,
    kind,
    trim: trim as (object: KubeObject) => KubeObject,
  });
  options.onListed?.(all);
  const store = { kube, now, log };
  const keys = openRecords.replace(all);
  const old = all.filter((record) => isExpired?.(record, now) && !options.isExemptFromExpiry?.(record));
  await processIndependently(store, takeRoundRobinByNamespace(old, MAX_EXPIRED_PER_RESYNC), (record) =>
    options.expire(store, record),
  );
  await processIndependently(
    store,
    takeRoundRobinByNamespace(listDisallowedRecords(openRecords, all), MAX_REJECTED_PER_RESYNC),
    async (seen) => {
      const found = await confirmNamespaceDenial({ ...store, openRecords }, seen);
      if (found) await options.onNamespaceDenied(found.store, found.record, found.problem);
    },
  );
  // These records finished under an earlier release, or their annotation could not be written.
  const outdated = all.filter(
    (record) => openRecords.kind.isFinished(record) && needsRecordAnnotation(openRecords.kind, record),
  );
  await processIndependently(
    store,
    takeRoundRobinByNamespace(outdated, MAX_ANNOTATED_PER_RESYNC),
    async (seen) => {
      const record = await kube.get<R>(toObjectRef(seen));
      if (record) await ensureRecordAnnotation(kube, openRecords.kind, record);
    },
  );
  return keys;
}

/** A failure is retried at the next resync, and does not affect the other records. */
async function processIndependently<R extends ClusterRecordResource>(
  { log }: { readonly log?: ControllerLogger },
  records: readonly R[],
  act: (record: R) => Promise<void>,
): Promise<void> {
  const one = async (record: R): Promise<void> => {
    try {
      await act(record);
    } catch (error) {
      log?.warn(
        { record: describeObjectRef(toObjectRef(record)), error: getErrorMessage(error) },
        "failed to process the resource; retrying at the next resync",
      );
    }
  };
  await Promise.all(records.map(one));
}
