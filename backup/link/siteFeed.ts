/** Streams another cluster's transactions from its primary if possible, and otherwise from its archive. */
import { setTimeout as sleep } from "node:timers/promises";
import { errorText } from "../../api/kinds/errorText";
import { containsGtid, type GtidSet } from "../../api/mysql/gtid";
import type { Feed as FeedState, FromCluster } from "../../api/wire/link";
import { readCommitted, type Where } from "../binlogs/source";
import { ArchiveFeed } from "./archiveFeed";
import { Feed, type FeedOptions } from "./feed";
import { Sender } from "./sender";

/** A replica disconnects after 4 s. */
const CONNECT_MS = 2_000;
const AGAIN_MS = 2_000;

type Receiver = Pick<FeedOptions, "known" | "signal"> & ConstructorParameters<typeof Sender>[0];

export class SiteFeed {
  /** The state of the most recent replica's feed. */
  state: FeedState = {};

  constructor(private readonly config: FromCluster) {}

  /** Runs until the source fails or the signal is aborted, and then rejects. */
  async run(receiver: Receiver): Promise<never> {
    const { live, agents } = this.config;
    const out = new Sender(receiver);
    const known = await this.untilLive(receiver, out);
    if (live === undefined) throw new Error("the replication link has no address for the source cluster");
    this.state = {};
    return Feed.run({ where: live, known, agents, out, signal: receiver.signal });
  }

  /** @returns the transactions that the replica has afterwards */
  private async untilLive({ known, signal }: Receiver, out: Sender): Promise<GtidSet> {
    const { live, archive, agents } = this.config;
    if (archive === undefined) return known;
    const primary = live && new Primary(live);
    await primary?.look();
    if (primary?.serves(known) === true) return known;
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
        isOver: (has) => primary?.serves(has) === true,
        reached: (until) => (this.state = { archive: { until } }),
      });
    } catch (cause) {
      throw new Error(
        [errorText(cause), ...(primary ? [primary.why] : [])].join(
          "; the source primary cannot be used either: ",
        ),
        { cause },
      );
    } finally {
      ended.abort();
    }
  }
}

class Primary {
  /** Why the primary cannot serve the replica. */
  why = "";
  /** Undefined while the primary is unreachable. */
  private purged: GtidSet | undefined;

  constructor(private readonly where: Where) {}

  serves(known: GtidSet): boolean {
    return this.purged !== undefined && containsGtid(known, this.purged);
  }

  async look(): Promise<void> {
    try {
      this.purged = (await readCommitted({ ...this.where, connectMs: CONNECT_MS })).purged;
      this.why = "it has purged the required binary logs";
    } catch (error) {
      [this.purged, this.why] = [undefined, errorText(error)];
    }
  }

  async watch(signal: AbortSignal): Promise<void> {
    while (await sleep(AGAIN_MS, true, { signal }).catch(() => false)) await this.look();
  }
}
