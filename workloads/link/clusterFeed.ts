/** Streams another cluster's transactions from its primary if possible, and otherwise from its archive. */
import { setTimeout as sleep } from "node:timers/promises";
import { getErrorMessage } from "../../utils/errorMessage";
import { containsGtidSet, type GtidSet } from "../../api/mysql/gtid";
import type { LinkFeedStatus as FeedState, ClusterLinkSource } from "../../api/wire/link";
import { readPrimaryGtidSnapshot, type BinlogSourceEndpoint } from "../binlog/source";
import { ArchiveFeed } from "./archiveFeed";
import { LiveBinlogFeed, type LiveBinlogFeedOptions } from "./liveFeed";
import { BinlogSender } from "./sender";

/** A replica disconnects after 4 s. */
const CONNECT_TIMEOUT_MS = 2_000;
const PROBE_INTERVAL_MS = 2_000;

type Receiver = Pick<LiveBinlogFeedOptions, "known" | "signal"> &
  ConstructorParameters<typeof BinlogSender>[0];

export class ClusterBinlogFeed {
  /** The state of the most recent replica's feed. */
  state: FeedState = {};

  constructor(private readonly config: ClusterLinkSource) {}

  /** Runs until the source fails or the signal is aborted, and then rejects. */
  async run(receiver: Receiver): Promise<never> {
    const { live, agents } = this.config;
    const out = new BinlogSender(receiver);
    const known = await this.catchUpFromArchive(receiver, out);
    if (live === undefined) throw new Error("the replication link has no address for the source cluster");
    this.state = {};
    return LiveBinlogFeed.run({ where: live, known, agents, out, signal: receiver.signal });
  }

  /** @returns the transactions that the replica has afterwards */
  private async catchUpFromArchive({ known, signal }: Receiver, out: BinlogSender): Promise<GtidSet> {
    const { live, archive, agents } = this.config;
    if (archive === undefined) return known;
    const primary = live && new PrimaryProbe(live);
    await primary?.probe();
    if (primary?.canServe(known) === true) return known;
    this.state = { archive: this.state.archive ?? {} };
    const ended = new AbortController();
    void primary?.watch(ended.signal);
    try {
      return await ArchiveFeed.run({
        archive,
        known,
        agents,
        out,
        signal,
        canSwitchToLive: (has) => primary?.canServe(has) === true,
        reportProgress: (until) => (this.state = { archive: { until } }),
      });
    } catch (cause) {
      throw new Error(
        [getErrorMessage(cause), ...(primary ? [primary.why] : [])].join(
          "; the source primary cannot be used either: ",
        ),
        { cause },
      );
    } finally {
      ended.abort();
    }
  }
}

class PrimaryProbe {
  /** Why the primary cannot serve the replica. */
  why = "";
  /** Undefined while the primary is unreachable. */
  private purged: GtidSet | undefined;

  constructor(private readonly where: BinlogSourceEndpoint) {}

  canServe(known: GtidSet): boolean {
    return this.purged !== undefined && containsGtidSet(known, this.purged);
  }

  async probe(): Promise<void> {
    try {
      this.purged = (await readPrimaryGtidSnapshot({ ...this.where, connectMs: CONNECT_TIMEOUT_MS })).purged;
      this.why = "it has purged the required binary logs";
    } catch (error) {
      [this.purged, this.why] = [undefined, getErrorMessage(error)];
    }
  }

  async watch(signal: AbortSignal): Promise<void> {
    while (await sleep(PROBE_INTERVAL_MS, true, { signal }).catch(() => false)) await this.probe();
  }
}
