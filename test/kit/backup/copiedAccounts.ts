/** Reads and unlocks the accounts that a restored cluster has locked. */
import type { LockedAccounts } from "../../../api/wire/lockedAccounts";
import type { LoopbackInstance } from "../process/cluster";
import { waitFor } from "../waits";

export const readLockedAccounts = (primary: LoopbackInstance): Promise<LockedAccounts> =>
  waitFor("the report of locked accounts", { deadlineMs: 120_000 }, async () => {
    const { lockedAccounts } = await primary.status();
    return lockedAccounts ? { value: lockedAccounts } : "no report";
  });

/** Takes the step that a restore prints for the accounts that were created in SQL. */
export async function unlockSqlAccounts(primary: LoopbackInstance): Promise<void> {
  for (const { user, host, formerOwner } of await readLockedAccounts(primary))
    if (formerOwner === undefined) await primary.sql(`ALTER USER \`${user}\`@\`${host}\` ACCOUNT UNLOCK`);
}
