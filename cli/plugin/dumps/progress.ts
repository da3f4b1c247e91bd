import { toPlainText } from "../../../utils/plainText";
import { CliError, toCliError } from "../framework/errors";
import { ProgressLine } from "../actions/progressLine";
import type { CliHost } from "../framework/command";

const INTERVAL_MS = { terminal: 200, log: 10_000 };

/** Names from a dump or a server can contain any character, so all text is escaped. */
export class TransferProgress {
  private readonly line: ProgressLine;
  private readonly startedAtMs: number;
  private shownAtMs = -Infinity;
  private step = "";

  constructor(private readonly host: Pick<CliHost, "err" | "nowMs">) {
    this.line = new ProgressLine(host.err);
    this.startedAtMs = host.nowMs();
  }

  /** A new step is shown at once, and a new amount at intervals. */
  show(step: string, amount?: string): void {
    const nowMs = this.host.nowMs();
    const intervalMs = this.host.err.isTerminal ? INTERVAL_MS.terminal : INTERVAL_MS.log;
    if (step === this.step && nowMs - this.shownAtMs < intervalMs) return;
    [this.step, this.shownAtMs] = [step, nowMs];
    this.line.show(toPlainText(amount === undefined ? step : `${step}: ${amount}`), nowMs - this.startedAtMs);
  }

  printLine(text: string): void {
    this.line.clear();
    this.line.printLine(toPlainText(text));
  }

  clear(): void {
    this.line.clear();
  }
}

/** Escapes the names in the message, including those that MySQL's own errors quote. */
export function throwPlainError(error: unknown): never {
  const { message, exitCode } = toCliError(error);
  throw new CliError(message.split("\n").map(toPlainText).join("; "), exitCode);
}

export const formatBytes = (bytes: number): string =>
  bytes < 2 ** 20 ? `${Math.ceil(bytes / 2 ** 10)} KiB` : `${(bytes / 2 ** 20).toFixed(1)} MiB`;
