/**
 * A small JSON file that is written in the background, in order. Callers need not wait, because the volume
 * may be unresponsive, full or not mounted yet.
 */
import { rename, rm, writeFile } from "node:fs/promises";

export class BackgroundJsonWriter {
  private saving: Promise<void> = Promise.resolve();

  constructor(private readonly path: string) {}

  /** `undefined` deletes the file. */
  save(content: object | undefined): void {
    const text = content && JSON.stringify(content);
    this.saving = this.saving
      .then(() => (text === undefined ? rm(this.path, { force: true }) : this.replace(text)))
      .catch(() => undefined);
  }

  /** Resolves when all pending writes have finished or failed. */
  waitUntilSaved(): Promise<void> {
    return this.saving;
  }

  private async replace(text: string): Promise<void> {
    await writeFile(`${this.path}.tmp`, text, { mode: 0o600 });
    await rename(`${this.path}.tmp`, this.path);
  }
}
