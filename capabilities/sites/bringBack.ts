/**
 * One step of the way back of a cluster that was deposed (agent/site/return.ts): its leader is told what the
 * writer has, and the writer what it must never get. Each may be repeated, and its end may come at any
 * moment.
 */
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
}

/** @returns what it waits for, as the end of a sentence about the writer; undefined = for nothing there */
export async function bringBack(returning: Returning, writer: Writing): Promise<string | undefined> {
  const {
    status,
    gtids,
    purged = "",
    base = "",
  } = await writer.leader.order({ do: "await", gtids: "", forMs: 0 });
  const { epoch = -1, former = "" } = status.taken ?? {};
  // Until then what it has of this one may still grow.
  if (status.phase !== "writes" || epoch !== returning.epoch || !returning.ids.includes(former))
    return "to take the writes. If it never will, promote this cluster by force";
  const { toNote = [] } = await returning.leader.order({ do: "return", gtids, purged, base });
  // One that led there may have the real transaction in the tail of its log, and would keep it.
  if (toNote.length > 0 && writer.absent.length > 0)
    return `to have all its members: ${writer.absent.join(", ")} must serve, or be removed`;
  for (const set of toNote) {
    const { missing } = await writer.leader.order({ do: "note", gtids: set, forMs: NOTE_MS });
    if (missing > 0) return `to count what was given up as executed: ${missing} transactions are left`;
  }
  return undefined;
}
