/** Reads the key files that another program, such as Vault Agent or a CSI driver, may write at any time. */
import { readFile, stat } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { getErrorMessage } from "../../utils/errorMessage";
import { KeyringUnavailableError } from "./sealed";

/** A file that was modified more recently than this may be incomplete. */
const SETTLE_MS = 1_000;
const SETTLE_ATTEMPTS = 5;
const POLL_MS = 1_000;

export const describeMissingKeyFile = (file: string): string =>
  `key file ${file} is missing or empty. Check that spec.keyProvider writes it, and that its source, such as Vault, is reachable and unsealed`;

/**
 * Returns undefined if the file is missing or blank, which is how a template renders an absent value.
 * @throws KeyringUnavailableError if the file is unreadable.
 */
export async function readKeyFile(file: string): Promise<Buffer | undefined> {
  try {
    const content = await readFile(file);
    return /^[ \t\r\n]*$/.test(content.toString("latin1")) ? undefined : content;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw new KeyringUnavailableError(`cannot read key file ${file} (${getErrorMessage(error)})`);
  }
}

/**
 * Reads the file once its writer has finished. The beginning of a key is a valid key too, and data that was
 * encrypted with it could not be decrypted with the whole key.
 * @throws KeyringUnavailableError if the file is unreadable or keeps changing.
 */
export async function readSettledKeyFile(file: string): Promise<Buffer | undefined> {
  for (let attempt = 0; attempt < SETTLE_ATTEMPTS; attempt += 1) {
    const [startMs, before] = [Date.now(), await readModificationTime(file)];
    const content = await readKeyFile(file);
    if (content === undefined) return undefined;
    const isSettled = before !== undefined && Math.abs(startMs - before) >= SETTLE_MS;
    if (isSettled && before === (await readModificationTime(file))) return content;
    await sleep(SETTLE_MS);
  }
  throw new KeyringUnavailableError(`key file ${file} keeps changing. Write it only when the key changes`);
}

const readModificationTime = async (file: string): Promise<number | undefined> =>
  (await stat(file).catch(() => undefined))?.mtimeMs;

/** @throws KeyringUnavailableError if the file does not appear in time, or an AbortError. */
export async function waitForKeyFile(
  file: string,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal?: AbortSignal },
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while ((await readSettledKeyFile(file)) === undefined) {
    if (performance.now() >= deadline) throw new KeyringUnavailableError(describeMissingKeyFile(file));
    await sleep(POLL_MS, undefined, { signal });
  }
}
