/**
 * Changes k, the number of acknowledgements that commits wait for, during a membership change (protocol.md,
 * Membership).
 */
import type { SqlRow } from "../../../mysqld/connections/session";
import { SEMI_SYNC_SETTINGS_QUERY, buildEnableSemiSyncSql, findSemiSyncProblems } from "../../../mysqld/sql";
import type { MysqldActionHandler, MysqldActionContext } from "./context";

/**
 * k = 0 disables the semi-sync source, which confirms waiting commits. It is therefore requested only once a
 * majority has stored a configuration with k = 0. Raising k from 0 enables semi-sync for later commits.
 */
export const setRequiredAcknowledgements: MysqldActionHandler<"setAcks"> = async (
  context,
  { requiredAcks },
) => {
  if (context.server.requiredAcks < 0)
    throw new Error(
      "cannot change the number of required acknowledgements: this member has not been prepared as primary",
    );
  await configureSemiSyncSource(context, requiredAcks);
  return { type: "acksSet", term: context.term, requiredAcks };
};

/** Verifies the settings and returns the results of the `before` statements. @throws Error on a mismatch */
export async function configureSemiSyncSource(
  context: MysqldActionContext,
  k: number,
  before: readonly string[] = [],
): Promise<readonly (readonly SqlRow[])[]> {
  const { server } = context;
  // Record this first, because the primary's monitor kills a mysqld whose semi-sync is unexpectedly off.
  if (k === 0) server.requiredAcks = 0;
  const settings = k > 0 ? buildEnableSemiSyncSql(k) : ["SET GLOBAL rpl_semi_sync_source_enabled=OFF"];
  const results = await context.batch([...before, ...settings, SEMI_SYNC_SETTINGS_QUERY]);
  const problems = findSemiSyncProblems(results.at(-1)?.[0] ?? {}, k);
  if (problems.length > 0) throw new Error(`failed to configure semi-sync: ${problems.join("; ")}`);
  server.requiredAcks = k;
  return results.slice(0, before.length);
}
