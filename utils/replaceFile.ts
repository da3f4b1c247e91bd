/** Replaces a file atomically: a reader sees either the old content or the new content. */
import { constants } from "node:fs";
import { open, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { fsyncPath } from "./fsyncPath";

const { O_WRONLY, O_CREAT, O_TRUNC, O_DSYNC } = constants;

export interface ReplaceFileOptions {
  /**
   * What survives a power failure after the promise resolves. With `content`, the file has the old or the new
   * content. With `contentAndName`, it has the new content. With `nothing`, it may have neither and must be
   * regenerated.
   */
  readonly durability: "nothing" | "content" | "contentAndName";
  readonly mode?: number;
  /** The temporary file. Processes that write the same file each need their own. */
  readonly temporaryPath?: string;
}

export async function replaceFileAtomically(
  file: string,
  content: string | Buffer,
  { durability, mode = 0o600, temporaryPath = `${file}.tmp` }: ReplaceFileOptions,
): Promise<void> {
  const flags = O_WRONLY | O_CREAT | O_TRUNC | (durability === "nothing" ? 0 : O_DSYNC);
  const handle = await open(temporaryPath, flags, mode);
  try {
    await handle.writeFile(content);
  } finally {
    handle.close().catch(() => undefined); // The write has already completed, so a close error does not matter.
  }
  await rename(temporaryPath, file);
  if (durability === "contentAndName") await fsyncPath(dirname(file));
}
