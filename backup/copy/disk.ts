/** Turns disk errors such as `ENOSPC: no space left on device, write` into messages with a remedy. */

const FULL = "the volume is full. Use a larger volume";
const WORDS: Readonly<Record<string, string>> = {
  ENOSPC: FULL,
  EDQUOT: FULL,
  EROFS: "the volume is read-only. Check its node's log for disk errors",
  EIO: "the volume returned an I/O error. Check its node's log for disk errors",
};

const NO_ROOM = /Available space .* is not enough\.?$|No space left on device/;

/** Appends a remedy if a mysqld error reports a full volume. */
export const withRoom = (text: string): string =>
  NO_ROOM.test(text) ? `${text} The Job's volume is full. Use a larger volume` : text;

/** @returns undefined when the error has another cause */
export function diskError(error: unknown): Error | undefined {
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  const words = WORDS[code];
  return words === undefined ? undefined : new Error(`${words} (${code})`, { cause: error });
}
