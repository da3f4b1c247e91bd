/**
 * A small JSON file that is written in the background, in order. Callers need not wait, because the volume
 * may be unresponsive, full or not mounted yet.
 */
import { rename, rm, writeFile } from "node:fs/promises";

export class BackgroundJsonWriter {
  private currentWrite: Promise<void> = Promise.resolve();
  private queuedWrite: { content: object | undefined } | undefined;

  constructor(private readonly path: string) {}

  /**
   * `undefined` deletes the file. Only the newest content waits for its turn, because a mysqld that has lost
   * its volume logs errors faster than they can be saved.
   */
  save(content: object | undefined): void {
    if (this.queuedWrite) {
      this.queuedWrite.content = content;
      return;
    }
    const next = (this.queuedWrite = { content });
    this.currentWrite = this.currentWrite
      .then(() => {
        this.queuedWrite = undefined;
        return next.content ? this.replace(JSON.stringify(next.content)) : rm(this.path, { force: true });
      })
      .catch(() => undefined);
  }

  /** Resolves when all pending writes have finished or failed. */
  waitUntilSaved(): Promise<void> {
    return this.currentWrite;
  }

  private async replace(text: string): Promise<void> {
    await writeFile(`${this.path}.tmp`, text, { mode: 0o600 });
    await rename(`${this.path}.tmp`, this.path);
  }
}
