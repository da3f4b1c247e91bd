/** Turns disk errors such as `ENOSPC: no space left on device, write` into messages with a remedy. */

const FULL = "is full. Use a larger one";
const WORDS: Readonly<Record<string, string>> = {
  ENOSPC: FULL,
  EDQUOT: FULL,
  EROFS: "is read-only. Look into the log of its node for errors of the disk",
  EIO: "does not take or give its data. Look into the log of its node for errors of the disk",
};

const NO_ROOM = /Available space .* is not enough\.?$|No space left on device/;

/** Appends a remedy if a mysqld error reports a full volume. */
export const withRoom = (text: string): string =>
  NO_ROOM.test(text) ? `${text} The volume of the Job ${FULL}` : text;

/** @returns undefined when the error has another cause */
export function diskError(error: unknown): Error | undefined {
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  const words = WORDS[code];
  return words === undefined ? undefined : new Error(`the volume ${words} (${code})`, { cause: error });
}
