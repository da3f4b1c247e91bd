/**
 * The Job that finishes a restore of individual databases: it swaps them in, reverts or abandons them, or
 * deletes the previous databases.
 */
import { type DatabaseSwapConfig, SWAP_STEP } from "../../api/wire/backups";
import { getErrorMessage } from "../../utils/errorMessage";
import type { SqlQueryFunction } from "../job/mysqld";
import { abandonDatabaseSwap, dropSetAsideDatabases, swapDatabases } from "./swap";
import { isFailoverError, withPrimarySession, readPrimaryLogin } from "./primary";
import { readDatabaseRestoreRecord, SWAP_STATE } from "./record";

const MAX_ATTEMPTS = 10;

/** Runs one step, resuming wherever an earlier call was interrupted. */
export async function runDatabaseSwapStep(
  { step, id, login, clients }: DatabaseSwapConfig,
  signal: AbortSignal,
): Promise<{ readonly refused: readonly string[] }> {
  const address = await readPrimaryLogin(login, { signal, clients });
  for (let tries = 1; ; tries += 1)
    try {
      return { refused: await withPrimarySession(address, (query) => runStepWithLock(query, id, step)) };
    } catch (error) {
      if (tries === MAX_ATTEMPTS || !isFailoverError(error))
        throw new Error(getErrorMessage(error), { cause: error });
    }
}

/** A Job that is being terminated may still hold the lock. */
const LOCK_TIMEOUT_SECONDS = 60;

async function runStepWithLock(
  query: SqlQueryFunction,
  id: string,
  step: DatabaseSwapConfig["step"],
): Promise<readonly string[]> {
  const [row] = await query(`SELECT GET_LOCK('porpoise_restore_${id}', ${LOCK_TIMEOUT_SECONDS}) is_mine`);
  if (Number(row?.["is_mine"]) !== 1) throw new Error("another Job for this restore is still running");
  return DATABASE_SWAP_STEPS[step](query, id);
}

type Step = (query: SqlQueryFunction, id: string) => Promise<readonly string[]>;

export const DATABASE_SWAP_STEPS: Readonly<Record<DatabaseSwapConfig["step"], Step>> = {
  [SWAP_STEP.swapIn]: (query, id) => swapDatabases(query, { id, newLiveSet: "restored" }),
  async [SWAP_STEP.revert](query, id) {
    // An earlier Job may have completed the revert without its result being recorded.
    const refused = (await readDatabaseRestoreRecord(query, id))
      ? await swapDatabases(query, { id, newLiveSet: "former" })
      : [];
    await dropSetAsideDatabases(query, id);
    return refused;
  },
  async [SWAP_STEP.accept](query, id) {
    await dropSetAsideDatabases(query, id);
    return [];
  },
  async [SWAP_STEP.abandon](query, id) {
    const found = await readDatabaseRestoreRecord(query, id);
    if (found?.swapState === SWAP_STATE.live)
      throw new Error("the restored databases are already in use: accept or revert the restore");
    // A swap was interrupted before the tables moved, so triggers may be missing.
    if (found?.record.unsettled) await abandonDatabaseSwap(query, id, found);
    await dropSetAsideDatabases(query, id);
    return [];
  },
};
