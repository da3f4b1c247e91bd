/** Periodically lists all records of a kind, because watches can miss events and expiry causes none. */
import { API_VERSION } from "../../api/kinds/names";
import type { Problem } from "../../api/kinds/problem";
import { type Log } from "../../kube/log";
import { describeRef, refOf, type KubeObject } from "../../kube/objects";
import { fairly } from "./fairly";
import type { RecordObject } from "./kind";
import { notAdmittedAmong, refusalNow } from "./notAdmitted";
import type { OpenRecords } from "./openRecords";
import type { RecordStore } from "./store";
import type { Kube } from "../../kube/port";
import { errorText } from "../../api/kinds/errorText";

const EXPIRED_EACH_SWEEP = 100;
const REFUSED_EACH_SWEEP = 20;

export interface Sweep<R extends RecordObject> {
  readonly kube: Kube;
  readonly log?: Log;
  readonly open: OpenRecords<R>;
  /** Receives all records before any is processed. */
  listed?(all: readonly R[]): void;
  /** Deletes an expired record. */
  expire(store: Pick<RecordStore<R>, "kube" | "log" | "now">, record: R): Promise<void>;
  /** Fails a record whose namespace its cluster does not allow. */
  refuse(store: RecordStore<R>, record: R, problem: Problem): Promise<void>;
}

/** Handles expired and disallowed records. Returns the keys of the clusters to reconcile. */
export async function sweepRecords<R extends RecordObject & KubeObject>(
  sweep: Sweep<R>,
  now: Date,
): Promise<readonly string[]> {
  const { kube, log, open } = sweep;
  const { kind, trim, isExpired } = open.kind;
  const all = await kube.list<R>({
    apiVersion: API_VERSION,
    kind,
    trim: trim as (object: KubeObject) => KubeObject,
  });
  sweep.listed?.(all);
  const store = { kube, now, ...(log && { log }) };
  const keys = open.replace(all);
  const old = all.filter((record) => isExpired?.(record, now));
  await each(store, fairly(old, EXPIRED_EACH_SWEEP), (record) => sweep.expire(store, record));
  await each(store, fairly(notAdmittedAmong(open, all), REFUSED_EACH_SWEEP), async (seen) => {
    const found = await refusalNow({ ...store, open }, seen);
    if (found) await sweep.refuse(found.store, found.record, found.problem);
  });
  return keys;
}

/** A failure is retried at the next resync, and does not affect the other records. */
async function each<R extends RecordObject>(
  { log }: { readonly log?: Log },
  records: readonly R[],
  act: (record: R) => Promise<void>,
): Promise<void> {
  const one = async (record: R): Promise<void> => {
    try {
      await act(record);
    } catch (error) {
      log?.warn(
        { record: describeRef(refOf(record)), error: errorText(error) },
        "failed to process the resource; retrying at the next resync",
      );
    }
  };
  await Promise.all(records.map(one));
}
