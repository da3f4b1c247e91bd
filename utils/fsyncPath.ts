import { open } from "node:fs/promises";

/** Flushes a file's content or a directory's entries to disk, so that they survive a power failure. */
export async function fsyncPath(path: string): Promise<void> {
  const handle = await open(path, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
