/**
 * DDL on a donor can wait for a clone for minutes (mysql.md, Clone). An elected member must apply that DDL
 * before it accepts writes, so it ends the clone. The recipient starts again by itself.
 */
import {
  findJobMarkerIds,
  killCloneSessions,
  selectCloneSessionIds,
  type DonorQuery,
} from "../../../utils/cloneSessions";
import type { ManagedMysqldOptions } from "../options";
import { parseProcesslistRow } from "../clients/processlist";
import { getReplicationAccount } from "../sql";

/** A recipient with `clone_block_ddl` makes its donor hold the backup lock throughout. */
const WAITS_FOR_CLONE = /^Waiting for (clone|backup lock)/;

/** Does nothing unless a statement is waiting for a clone. @throws the server's error */
export async function endClonesBlockingApplier(
  query: DonorQuery,
  options: ManagedMysqldOptions,
): Promise<void> {
  const processlist = await query("SHOW PROCESSLIST");
  const clones = selectCloneSessionIds(processlist);
  const blocked = processlist.map(parseProcesslistRow).find(({ state }) => WAITS_FOR_CLONE.test(state));
  if (clones.length === 0 || !blocked) return;
  options.log("ending a clone that is delaying this member's promotion", { state: blocked.state });
  const { username } = getReplicationAccount(await options.secrets());
  await killCloneSessions(query, await findJobMarkerIds(query, processlist, username), clones);
}
