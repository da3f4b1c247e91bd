/**
 * One step of the way back of a cluster that was deposed (agent/site/return.ts): its leader is told what the
 * writer has, and the writer what it must never get. Each may be repeated, and its end may come at any
 * moment.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { containsGtid, parseGtidSet } from "../../api/mysql/gtid";
import type { SiteLeader } from "../run/otherCluster";
import { NOTE_MS } from "./handOver";

export interface Returning {
  readonly leader: SiteLeader;
  /** Its cluster id, and those that it had. */
  readonly ids: readonly string[];
  readonly epoch: number;
}

export interface Writing {
  readonly leader: SiteLeader;
  /** Members of it that do not serve. */
  readonly absent: readonly string[];
  /** It is in another Kubernetes, whose controller reads what is to be noted. */
  readonly notesItself?: true;
}

export interface BroughtBack {
  /** As the end of a sentence about the writer; absent = it waits for nothing there. */
  readonly waitsFor?: string | undefined;
  /** What only it has cannot be undone. */
  readonly needsCopy?: true;
}

export async function bringBack(returning: Returning, writer: Writing): Promise<BroughtBack> {
  const {
    status,
    gtids,
    purged = "",
    base = "",
  } = await writer.leader.order({ do: "await", gtids: "", forMs: 0 });
  const { epoch = -1, former = "" } = status.taken ?? {};
  // Until then what it has of this one may still grow.
  if (status.phase !== "writes" || epoch !== returning.epoch || !returning.ids.includes(former))
    return { waitsFor: "to take the writes. If it never will, promote this cluster by force" };
  const { toNote = [], needsCopy } = await returning.leader.order({ do: "return", gtids, purged, base });
  if (needsCopy === true) return { needsCopy };
  if (!writer.notesItself) return { waitsFor: await noteGivenUp(toNote, writer) };
  const why = "to count what was given up as executed: its spec.replicaOf has to name this cluster";
  return containsGtid(parseGtidSet(gtids), parseGtidSet(toNote.join(","))) ? {} : { waitsFor: why };
}

/** Of those that may have led. */
export const absentIn = (status: MySQLCluster["status"]): readonly string[] =>
  (status?.members ?? []).flatMap(({ name, ready, role }) =>
    ready === true || role === "witness" || role === "learner" ? [] : [name],
  );

/** @returns what that waits for, as `waitsFor` above */
export async function noteGivenUp(toNote: readonly string[], writer: Writing): Promise<string | undefined> {
  // One that led there may have the real transaction in the tail of its log, and would keep it.
  if (toNote.length > 0 && writer.absent.length > 0)
    return `to have all its members: ${writer.absent.join(", ")} must serve, or be removed`;
  for (const set of toNote) {
    const { missing } = await writer.leader.order({ do: "note", gtids: set, forMs: NOTE_MS });
    if (missing > 0) return `to count what was given up as executed: ${missing} transactions are left`;
  }
  return undefined;
}
