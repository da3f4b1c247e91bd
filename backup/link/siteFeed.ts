/** Where the transactions of another cluster come from: its primary where that can give them, else its archive. */
import { setTimeout as sleep } from "node:timers/promises";
import { errorText } from "../../api/kinds/errorText";
import { containsGtid, type GtidSet } from "../../api/mysql/gtid";
import type { Feed as FeedState, FromCluster } from "../../api/wire/link";
import { readCommitted, type Where } from "../binlogs/source";
import { ArchiveFeed } from "./archiveFeed";
import { Feed, type FeedOptions } from "./feed";
import { Sender } from "./sender";

/** A receiver gives up after 4 s. */
const CONNECT_MS = 2_000;
const AGAIN_MS = 2_000;

type Receiver = Pick<FeedOptions, "known" | "signal"> & ConstructorParameters<typeof Sender>[0];

export class SiteFeed {
  /** Of the receiver that came last. */
  state: FeedState = {};

  constructor(private readonly config: FromCluster) {}

  /** Ends only with an error: the source's, or the signal's. */
  async run(receiver: Receiver): Promise<never> {
    const { live, agents } = this.config;
    const out = new Sender(receiver);
    const known = await this.untilLive(receiver, out);
    if (live === undefined) throw new Error("the link has no way to the other site");
    this.state = {};
    return Feed.run({ where: live, known, agents, out, signal: receiver.signal });
  }

  /** @returns what the receiver has then */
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
        ...{ archive, known, agents, out, signal },
        isOver: (has) => primary?.serves(has) === true,
        reached: (until) => (this.state = { archive: { until } }),
      });
    } catch (cause) {
      throw new Error([errorText(cause), ...(primary ? [primary.why] : [])].join("; and "), { cause });
    } finally {
      ended.abort();
    }
  }
}

class Primary {
  /** It does not serve. */
  why = "";
  /** undefined = it does not answer. */
  private purged: GtidSet | undefined;

  constructor(private readonly where: Where) {}

  serves(known: GtidSet): boolean {
    return this.purged !== undefined && containsGtid(known, this.purged);
  }

  async look(): Promise<void> {
    try {
      this.purged = (await readCommitted({ ...this.where, connectMs: CONNECT_MS })).purged;
      this.why = "the other's binary logs no longer reach back";
    } catch (error) {
      [this.purged, this.why] = [undefined, errorText(error)];
    }
  }

  async watch(signal: AbortSignal): Promise<void> {
    while (await sleep(AGAIN_MS, true, { signal }).catch(() => false)) await this.look();
  }
}
