/**
 * The Job that finishes a restore of individual databases: it swaps them in, reverts or abandons them, or
 * deletes the previous databases.
 */
import type { ExchangeConfig } from "../../api/wire/backups";
import { errorText } from "../../api/kinds/errorText";
import { abandonExchange, discard, exchange } from "./exchange";
import { isOfFailover, onPrimary, readLogin, type Ask } from "./primary";
import { readRecord } from "./record";

const TRIES = 10;

/** Runs one step, resuming wherever an earlier call was interrupted. */
export async function concludeDatabases(
  { step, id, login, clients }: ExchangeConfig,
  signal: AbortSignal,
): Promise<{ readonly refused: readonly string[] }> {
  const address = await readLogin(login, { signal, clients });
  for (let tries = 1; ; tries += 1)
    try {
      return { refused: await onPrimary(address, (ask) => alone(ask, id, step)) };
    } catch (error) {
      if (tries === TRIES || !isOfFailover(error)) throw new Error(errorText(error), { cause: error });
    }
}

/** A Job that is being terminated may still hold the lock. */
const LOCK_S = 60;

async function alone(ask: Ask, id: string, step: ExchangeConfig["step"]): Promise<readonly string[]> {
  const [row] = await ask(`SELECT GET_LOCK('porpoise_restore_${id}', ${LOCK_S}) is_mine`);
  if (Number(row?.["is_mine"]) !== 1) throw new Error("another Job for this restore is still running");
  return STEPS[step](ask, id);
}

type Step = (ask: Ask, id: string) => Promise<readonly string[]>;

export const STEPS: Readonly<Record<ExchangeConfig["step"], Step>> = {
  take: (ask, id) => exchange(ask, { id, take: "restored" }),
  async revert(ask, id) {
    // An earlier Job may have completed the revert without its result being recorded.
    const refused = (await readRecord(ask, id)) ? await exchange(ask, { id, take: "former" }) : [];
    await discard(ask, id);
    return refused;
  },
  async accept(ask, id) {
    await discard(ask, id);
    return [];
  },
  async giveUp(ask, id) {
    const found = await readRecord(ask, id);
    if (found?.standing === "served")
      throw new Error("the restored databases are already in use: accept or revert the restore");
    // A swap was interrupted before the tables moved, so triggers may be missing.
    if (found?.record.unsettled) await abandonExchange(ask, id, found);
    await discard(ask, id);
    return [];
  },
};
