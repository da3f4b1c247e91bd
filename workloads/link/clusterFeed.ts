/** Streams another cluster's transactions from its primary if possible, and otherwise from its archive. */
import { setTimeout as sleep } from "node:timers/promises";
import { getErrorMessage } from "../../utils/errorMessage";
import { containsGtidSet, formatGtidSet, type GtidSet, type GtidText } from "../../api/mysql/gtid";
import type { LinkFeedStatus as FeedState, ClusterLinkSource } from "../../api/wire/link";
import {
  connectToBinlogSource,
  ENCRYPTS_COLUMN,
  readPrimaryGtidSnapshot,
  type BinlogSourceConnection,
  type BinlogSourceEndpoint,
} from "../binlog/source";
import { BinlogStreamError } from "../binlog/events";
import { ArchiveFeed } from "./archiveFeed";
import { LiveBinlogFeed, type LiveBinlogFeedOptions } from "./liveFeed";
import { BinlogSender } from "./sender";

/** A replica disconnects after 4 s. */
const CONNECT_TIMEOUT_MS = 2_000;
const PROBE_INTERVAL_MS = 2_000;
/** A replica stops and reports this error. After any other, it would reconnect without a message. */
const FATAL_SOURCE_ERRNO = 1236;
const ENCRYPTED_SOURCE =
  "the source is encrypted, and this cluster would store its rows in plain text: replace it with a cluster that has spec.encryption";

type Receiver = Pick<LiveBinlogFeedOptions, "replicaGtids" | "signal"> &
  ConstructorParameters<typeof BinlogSender>[0];

export class ClusterBinlogFeed {
  /** The state of the most recent replica's feed. */
  state: FeedState = {};
  /** What the replica last reported as executed. */
  appliedGtids: GtidText | undefined;
  private sender: BinlogSender | undefined;
  /** Remembered, so that the archive does not supply the rows while the source is unreachable. */
  private isSourceRefused = false;

  constructor(private readonly config: ClusterLinkSource) {}

  get sourceVersion(): string | undefined {
    return this.sender?.sourceVersion;
  }

  /** Runs until the source fails or the signal is aborted, and then rejects. */
  async run(receiver: Receiver): Promise<never> {
    const { live, agents: agentAccounts, announcement } = this.config;
    const sender = (this.sender = new BinlogSender(receiver));
    const replicaGtids = await this.catchUpFromArchive(receiver, sender);
    if (live === undefined) throw new Error("the replication link has no address for the source cluster");
    this.state = {};
    const { signal } = receiver;
    const getAppliedGtids = (): GtidText | undefined => this.appliedGtids;
    return LiveBinlogFeed.run({
      endpoint: live,
      replicaGtids,
      agentAccounts,
      announcement,
      getAppliedGtids,
      checkSource: receiver.isEncrypted ? undefined : (session) => this.refuseEncryptedSource(session),
      sender,
      signal,
    });
  }

  /** The controller cannot read the spec of a remote source, and sees a switchover only after it has happened. */
  private async refuseEncryptedSource({ queryRow }: BinlogSourceConnection): Promise<void> {
    const { encrypts } = await queryRow(`SELECT ${ENCRYPTS_COLUMN}`);
    this.isSourceRefused = Number(encrypts) === 1;
    if (this.isSourceRefused) throw new BinlogStreamError(FATAL_SOURCE_ERRNO, ENCRYPTED_SOURCE);
  }

  /** `reachable` is the source's primary, if it can be asked. */
  private async refuseEncryptedArchive(reachable: BinlogSourceEndpoint | undefined): Promise<void> {
    const session = reachable && (await connectToBinlogSource(reachable));
    if (session) await this.refuseEncryptedSource(session).finally(() => session.close());
    if (this.isSourceRefused) throw new BinlogStreamError(FATAL_SOURCE_ERRNO, ENCRYPTED_SOURCE);
  }

  /** @returns the transactions that the replica has afterwards */
  private async catchUpFromArchive(receiver: Receiver, sender: BinlogSender): Promise<GtidSet> {
    const { replicaGtids, signal } = receiver;
    const { live, archive, agents: agentAccounts } = this.config;
    if (archive === undefined) return replicaGtids;
    const primary = live && new PrimaryProbe(live);
    await primary?.probe();
    if (primary?.canServe(replicaGtids) === true) return replicaGtids;
    if (!receiver.isEncrypted) await this.refuseEncryptedArchive(primary?.isReachable ? live : undefined);
    this.state = { archive: this.state.archive ?? {} };
    const ended = new AbortController();
    void primary?.watch(ended.signal);
    try {
      return await ArchiveFeed.run({
        archive,
        replicaGtids,
        agentAccounts,
        sender,
        signal,
        canSwitchToLive: (has) => primary?.canServe(has) === true,
        reportProgress: (until) => (this.state = { archive: { ...this.state.archive, until } }),
        reportEnd: (gtids) =>
          (this.state = { archive: { ...this.state.archive, endGtids: formatGtidSet(gtids) } }),
        checkSegment: ({ isSourceEncrypted }) => {
          if (isSourceEncrypted && !receiver.isEncrypted)
            throw new BinlogStreamError(FATAL_SOURCE_ERRNO, ENCRYPTED_SOURCE);
        },
      });
    } catch (cause) {
      throw explainArchiveError(cause, primary);
    } finally {
      ended.abort();
    }
  }
}

function explainArchiveError(cause: unknown, primary: PrimaryProbe | undefined): Error {
  if (cause instanceof BinlogStreamError && cause.errno === FATAL_SOURCE_ERRNO) return cause;
  const reasons = [getErrorMessage(cause), ...(primary ? [primary.unavailableReason] : [])];
  return new Error(reasons.join("; the source primary cannot be used either: "), { cause });
}

class PrimaryProbe {
  /** Why the primary cannot serve the replica. */
  unavailableReason = "";
  /** Undefined while the primary is unreachable. */
  private purgedGtids: GtidSet | undefined;

  constructor(private readonly endpoint: BinlogSourceEndpoint) {}

  get isReachable(): boolean {
    return this.purgedGtids !== undefined;
  }

  canServe(known: GtidSet): boolean {
    return this.purgedGtids !== undefined && containsGtidSet(known, this.purgedGtids);
  }

  async probe(): Promise<void> {
    try {
      const endpoint = { ...this.endpoint, connectTimeoutMs: CONNECT_TIMEOUT_MS };
      this.purgedGtids = (await readPrimaryGtidSnapshot(endpoint)).purged;
      this.unavailableReason = "it has purged the required binary logs";
    } catch (error) {
      [this.purgedGtids, this.unavailableReason] = [undefined, getErrorMessage(error)];
    }
  }

  async watch(signal: AbortSignal): Promise<void> {
    while (await sleep(PROBE_INTERVAL_MS, true, { signal }).catch(() => false)) await this.probe();
  }
}
