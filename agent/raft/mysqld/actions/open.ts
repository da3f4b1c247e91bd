/**
 * Opens the primary to clients: the last step of a promotion, after the barrier has been acknowledged. A
 * read-only cluster keeps read_only on, which does not affect the agents. That is decided only here and never
 * changed on an open primary, because a late `read_only=OFF` could undo a fence (I5).
 */
import {
  isSourceOrReplicaCluster,
  loadSiteDemotion,
  readSiteWriterRows,
  isReadOnlyBySiteRole,
} from "../../../replicaCluster/rows";
import { getMysqlErrorNumber } from "../../../mysqld/connections/session";
import { buildFailIfSql, ER_SUBQUERY_NO_1_ROW } from "../../../mysqld/sql";
import type { MysqldActionHandler } from "./context";

/**
 * This check is part of the opening batch, because each round trip competes for CPU with clients that are
 * logging in.
 */
const ASSERT_ACKNOWLEDGING = buildFailIfSql(
  "NOT EXISTS (SELECT 1 FROM performance_schema.global_status WHERE variable_name = 'Rpl_semi_sync_source_status' AND variable_value = 'ON')",
);

export const openPrimaryToClients: MysqldActionHandler<"open"> = async (context) => {
  const { server, monitor, term } = context;
  if (server.requiredAcks < 0)
    throw new Error("cannot accept writes: this member has not been prepared as primary");
  await loadSiteDemotion(server);
  const { isReadOnly } = server;
  const rows = isSourceOrReplicaCluster(server) ? await readSiteWriterRows(context.session) : [];
  context.throwIfSuperseded();
  server.siteRows = rows;
  const readOnly = `SET GLOBAL read_only=${isReadOnly || isReadOnlyBySiteRole(server, rows) ? "ON" : "OFF"}`;
  const assertions = server.requiredAcks > 0 ? [ASSERT_ACKNOWLEDGING] : []; // I5
  await server.loginHold.admitClients((then) => {
    context.throwIfSuperseded();
    const opening = [...monitor.buildInitialLimitSql(), readOnly, "SET GLOBAL offline_mode=OFF"];
    return context.batch([...assertions, ...opening, ...then]).catch(rethrowWithReason);
  });
  server.openedReadOnly = isReadOnly;
  monitor.onOpened();
  // A primary always runs with full durability. Until this is saved, a power loss only makes it abstain
  // needlessly.
  const { hostState } = server.options;
  if (hostState.bootRecord.isDurabilityRelaxed)
    void hostState.saveHost({ ...hostState.bootRecord, isDurabilityRelaxed: false }).catch(() => undefined);
  return { type: "opened", term };
};

function rethrowWithReason(error: unknown): never {
  if (getMysqlErrorNumber(error) !== ER_SUBQUERY_NO_1_ROW) throw error;
  throw new Error("cannot accept writes: semi-sync is off, so commits would not wait for replicas");
}
