/**
 * Assigns admission warnings to the dry run that caused them. The connection has only one warning listener.
 */
export class AdmissionWarningCollector {
  private lines: string[] | undefined;
  private lastAction: Promise<unknown> = Promise.resolve();

  readonly onWarning = (line: string): void => void this.lines?.push(line);

  /**
   * Runs an action and returns its warnings. Actions run one at a time, so that their warnings are not mixed.
   */
  collectDuring(action: () => Promise<unknown>): Promise<readonly string[]> {
    const result = this.lastAction.then(async () => {
      const lines: string[] = [];
      this.lines = lines;
      try {
        await action();
      } finally {
        this.lines = undefined;
      }
      return lines;
    });
    this.lastAction = result.catch(() => undefined);
    return result;
  }
}
