/** Phrases that all kinds of promotion share. Pure. */
import { describeBlockingSession } from "../core/lookups/siteAdvice";
import type { OperationSituation } from "./decision";

/** Appends the session that blocks replication, if there is one, to a `waitsFor` phrase. */
export function addBlockingSession(waitsFor: string, { cluster, members }: OperationSituation): string {
  const blocker = describeBlockingSession(cluster.metadata, members.leader);
  return blocker === undefined ? waitsFor : `${waitsFor}. ${blocker}`;
}

export const describePromotedCluster = ({ cluster }: OperationSituation): string =>
  cluster.spec.readOnly ? "it stays read-only until you set spec.readOnly: false" : "it now accepts writes";
