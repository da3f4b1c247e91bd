/** Runs the search of one pod through `kubectl exec`, and reads its messages. */
import { BUNDLE_CHECK_OUTPUT } from "../../../api/wire/agentUpdate";
import type { FoundTransaction, SearchCoverage, SearchMessage } from "../../../api/wire/transactionSearch";
import { isJsonObject } from "../../../utils/isJsonObject";
import type { StreamingProcess } from "../framework/command";
import { CLI_EXIT_CODES, CliError } from "../framework/errors";

export interface RemoteSearchListener {
  onProgress(): void;
  onError(message: string): void;
}

const OUTDATED =
  "the pod runs a release of Porpoise that cannot search; upgrade the operator, and wait until it has updated the cluster";

/** @throws CliError if the line is not a message */
export function parseSearchMessage(line: string): SearchMessage {
  if (line === BUNDLE_CHECK_OUTPUT) throw new CliError(OUTDATED);
  let message: unknown;
  try {
    message = JSON.parse(line);
  } catch {
    throw new CliError(`unexpected output: ${line.slice(0, 200)}`);
  }
  // An older backup.js prints its usage as a result, which has no type.
  if (!isJsonObject(message) || typeof message["type"] !== "string") throw new CliError(OUTDATED);
  return message as unknown as SearchMessage;
}

export class RemoteSearch {
  bytes = 0;
  fractionRead = 0;
  private readonly lines: AsyncIterator<string>;

  constructor(
    private readonly process: StreamingProcess,
    private readonly listener: RemoteSearchListener,
  ) {
    this.lines = process.lines[Symbol.asyncIterator]();
  }

  /** @throws CliError if the search did not start */
  async readCoverage(): Promise<SearchCoverage> {
    const message = await this.readMessage();
    if (message.type === "coverage") return message;
    throw new CliError(message.type === "error" ? message.message : `unexpected message: ${message.type}`);
  }

  /** Returns undefined at the end. Errors go to the listener. */
  async readTransaction(): Promise<FoundTransaction | undefined> {
    for (;;) {
      const message = await this.readMessage().catch((error: Error) => this.listener.onError(error.message));
      if (message === undefined || message.type === "end") return undefined;
      if (message.type === "transaction") return message.transaction;
      if (message.type === "error") this.listener.onError(message.message);
      if (message.type !== "progress") continue;
      [this.bytes, this.fractionRead] = [message.bytes, message.fraction];
      this.listener.onProgress();
    }
  }

  private async readMessage(): Promise<SearchMessage> {
    const line = await this.lines.next();
    if (line.done !== true) return parseSearchMessage(line.value);
    const { code, err } = await this.process.ended;
    // kubectl has the same exit code for every error.
    throw new CliError(
      err.trim().split("\n").at(-1) || `the search ended unexpectedly with exit code ${code}`,
      /\bforbidden\b/i.test(err) ? CLI_EXIT_CODES.forbidden : CLI_EXIT_CODES.failed,
    );
  }
}

/**
 * Merges by commit time, and keeps the order within each search. The searches have different GTIDs, except
 * that a former timeline repeats what it shares with the current one; the earlier search's copy is kept.
 */
export async function* mergeTransactions(
  searches: readonly Pick<RemoteSearch, "readTransaction">[],
): AsyncGenerator<FoundTransaction> {
  const heads = await Promise.all(searches.map((search) => search.readTransaction()));
  for (;;) {
    const earliest = Math.min(...heads.map((head) => head?.committedMicros ?? Infinity));
    const next = heads.find((head) => head?.committedMicros === earliest);
    if (next === undefined) return;
    yield next;
    for (const [index, search] of searches.entries())
      if (heads[index]?.gtid === next.gtid && heads[index].committedMicros === earliest)
        heads[index] = await search.readTransaction();
  }
}
