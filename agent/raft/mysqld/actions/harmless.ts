/** The actions for transactions that changed no data (protocol.md, Harmless transactions). */
import type { GtidText } from "../../../../api/mysql/gtid";
import { findHarmlessGtids } from "../../../binlog/harmless";
import { buildEmptyTransactionsSql } from "../../../replicaCluster/sql";
import { selectGtidsFromServer, subtractGtidText } from "../../core/logComparison";
import type { MysqldActionContext, MysqldActionHandler } from "./context";

export const classifyTransactions: MysqldActionHandler<"classify"> = async ({ server, term }, { gtids }) => ({
  type: "classified",
  term,
  gtids,
  harmless: await findHarmlessGtids(server, gtids),
});

/**
 * Only the server that created a transaction may judge it. Elsewhere, an empty transaction may stand for a real
 * one that was skipped.
 */
export async function subtractHarmlessGtids(
  context: MysqldActionContext,
  gtids: GtidText,
): Promise<GtidText> {
  if (gtids === "") return gtids;
  const [row] = await context.query("SELECT @@server_uuid uuid");
  const harmless = await findHarmlessGtids(
    context.server,
    selectGtidsFromServer(gtids, String(row?.["uuid"])),
  );
  context.throwIfSuperseded();
  return subtractGtidText(gtids, harmless);
}

/** A replica that already has a GTID may never acknowledge it, but the next commit or nudge releases it. */
export const commitEmptyTransactions: MysqldActionHandler<"commitEmpty"> = async (context, { gtids }) => {
  try {
    await context.batch(buildEmptyTransactionsSql(gtids.split(",")));
  } catch (error) {
    context.session.abort(new Error("an empty transaction failed")); // The session may still own its GTID.
    throw error;
  }
  return { type: "emptyCommitted", term: context.term, gtids };
};
