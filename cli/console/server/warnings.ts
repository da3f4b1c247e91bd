/**
 * Assigns admission warnings to the dry run that caused them. The connection has only one warning listener.
 */
export class AdmissionWarningCollector {
  private lines: string[] | undefined;
  private last: Promise<unknown> = Promise.resolve();

  readonly onWarning = (line: string): void => void this.lines?.push(line);

  /**
   * Runs an action and returns its warnings. Actions run one at a time, so that their warnings are not mixed.
   */
  collectDuring(action: () => Promise<unknown>): Promise<readonly string[]> {
    const mine = this.last.then(async () => {
      const lines: string[] = [];
      this.lines = lines;
      try {
        await action();
      } finally {
        this.lines = undefined;
      }
      return lines;
    });
    this.last = mine.catch(() => undefined);
    return mine;
  }
}
