/**
 * Detects writes to migrated data on a source that should have none: after it was made read-only, and after the
 * cutover (ADR 0096).
 */
import { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { parseGtidSet, type GtidSet } from "../../api/mysql/gtid";
import type { ExternalLinkSource, SourceWatchConfig, SourceWrite } from "../../api/wire/link";
import { computeBackoffMs } from "../../utils/backoff";
import { getErrorMessage } from "../../utils/errorMessage";
import { buildAnchorGtidSet } from "../migration/positions";
import { ExternalServerSession, formatEndpoint } from "../migration/server";
import type { LateWriteObserver } from "../migration/state";
import type { LoggingDependencies } from "../job/dependencies";
import { ExternalCommitTracker } from "./externalCommits";
import { ExternalBinlogFeed } from "./externalFeed";
import { BinlogSender } from "./sender";

const RETRY_BACKOFF = { initialMs: 500, maxMs: 30_000 };

/** Reads one server's binary log after a GTID set, until a client of that server changes migrated data. */
class EndpointWatch {
  detectedWrite: SourceWrite | undefined;
  /** Resolves when a write has been found or the watch has been stopped. */
  readonly ended: Promise<void>;
  private readonly stopController = new AbortController();
  private readonly commitTracker = new ExternalCommitTracker();
  private lastError: string | undefined;

  constructor(
    private readonly source: ExternalLinkSource,
    private readonly endpoint: ExternalServerSession["endpoint"],
    private readonly startGtids: GtidSet,
    { signal, log }: LoggingDependencies,
  ) {
    this.ended = this.run({ signal: AbortSignal.any([signal, this.stopController.signal]), log });
  }

  /** Why the binary log is not being read. */
  get problem(): string | undefined {
    return this.commitTracker.filter ? undefined : this.lastError;
  }

  stop(): void {
    this.stopController.abort();
  }

  private async run({ signal, log }: LoggingDependencies): Promise<void> {
    for (let failures = 0; !signal.aborted; failures += 1) {
      await this.read(signal).catch((error: unknown) => {
        const message = getErrorMessage(error);
        if (!signal.aborted && message !== this.lastError)
          log(`cannot watch ${formatEndpoint(this.endpoint)} for writes, and will retry: ${message}`);
        this.lastError = message;
      });
      await sleep(computeBackoffMs(RETRY_BACKOFF, failures), undefined, { signal }).catch(() => undefined);
    }
  }

  private async read(signal: AbortSignal): Promise<never> {
    const { source, endpoint, startGtids: replicaGtids } = this;
    const server = await ExternalServerSession.connect(source.outside, endpoint);
    const { id } = await server.queryRow("SELECT @@GLOBAL.server_id id").finally(() => server.close());
    return ExternalBinlogFeed.run({
      destination: source.destination,
      outside: { ...source.outside, endpoints: [endpoint] },
      replicaGtids,
      signal,
      commitTracker: this.commitTracker,
      sender: new BinlogSender({ output: new Writable({ write: (_, __, done) => done() }), serverId: 0 }),
      onChange: ({ serverId, object }) => {
        // A server that replicates from the cluster, to allow a rollback, logs the cluster's writes too.
        if (serverId !== Number(id)) return;
        this.detectedWrite ??= { server: formatEndpoint(endpoint), object };
        this.stop();
      },
    });
  }
}

/** Watches each endpoint from the moment at which the link sees it read-only until it is writable again. */
export function createLateWriteObserver(
  source: ExternalLinkSource,
  dependencies: LoggingDependencies,
): LateWriteObserver {
  const watches = new Map<string, EndpointWatch>();
  return async (server, { readOnlyFor, isReplica }) => {
    const name = formatEndpoint(server.endpoint);
    if (readOnlyFor === "nobody") {
      watches.get(name)?.stop();
      watches.delete(name);
    } else if (readOnlyFor === "clients" && !isReplica && !watches.has(name)) {
      const known = (await server.hasGtids())
        ? await server.readCommittedGtids()
        : buildAnchorGtidSet(await server.readBinlogEnd());
      if (!watches.has(name))
        watches.set(name, new EndpointWatch(source, server.endpoint, known, dependencies));
    }
    const { detectedWrite, problem } = watches.get(name) ?? {};
    return { lateWrite: detectedWrite, watchProblem: problem };
  };
}

/** Runs after the cutover. Returns the first write, if there is one before the end of the period. */
export async function watchFormerSource(
  config: SourceWatchConfig,
  { signal, log }: LoggingDependencies,
): Promise<Partial<SourceWrite>> {
  const watches = config.outside.endpoints.map(
    (endpoint) => new EndpointWatch(config, endpoint, parseGtidSet(config.gtids), { signal, log }),
  );
  const stop = (): void => watches.forEach((watch) => watch.stop());
  const timer = setTimeout(stop, Math.max(0, Date.parse(config.until) - Date.now()));
  await Promise.race(watches.map(({ ended }) => ended));
  clearTimeout(timer);
  stop();
  signal.throwIfAborted();
  return watches.find(({ detectedWrite }) => detectedWrite)?.detectedWrite ?? {};
}
