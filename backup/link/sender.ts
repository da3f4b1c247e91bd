/** What all feeds do alike: logs, signs of life, and holding back what is not committed. */
import type { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { MAGIC } from "../../api/mysql/binlog";
import { hasGtid, type GtidSet } from "../../api/mysql/gtid";
import { heartbeat, logName, rotation } from "./events";
import { PacketWriter } from "./writer";

/** The receiver gives up after four times its period, which is a second (sql.ts, changeSource). */
export const HEARTBEAT_MS = 1_000;
/** Between two questions what is committed: the first wait is short, since most commits take as long. */
const ASK_MS = { first: 5, most: 50 };

export class Sender {
  /** Not before the end of what was sent of this log. */
  position: number = MAGIC.length;
  private log = 0;
  private sentAt = performance.now();
  private readonly out: PacketWriter;

  constructor(private readonly options: { readonly to: Writable; readonly serverId: number }) {
    this.out = new PacketWriter(options.to);
  }

  /** The next bytes of events, however they are cut. */
  async stream(bytes: Buffer): Promise<void> {
    await this.out.stream(bytes);
    this.sentAt = performance.now();
  }

  /** The source begins another of its logs, in which positions begin anew. */
  async beginLog(description?: Buffer): Promise<void> {
    this.log += 1;
    this.position = MAGIC.length;
    await this.stream(rotation(this.options.serverId, logName(this.log)));
    if (description) await this.stream(description);
  }

  /**
   * So many bytes are sent, and end there in the source's log. The receiver adds up lengths, and ends at a
   * sign of life that is behind its sum.
   */
  count(bytes: number, end: number): void {
    this.position = Math.max(this.position + bytes, end) % 2 ** 32;
  }

  /** Where nothing was sent for a while. Never within an event. */
  async beat(): Promise<void> {
    if (this.log === 0 || performance.now() - this.sentAt < HEARTBEAT_MS) return;
    await this.stream(heartbeat(this.options.serverId, { log: logName(this.log), position: this.position }));
  }
}

export interface Commits {
  readonly known: GtidSet;
  ask(): Promise<void>;
}

export async function untilCommitted(
  commits: Commits,
  gtid: string,
  { signal, beat }: { readonly signal: AbortSignal; readonly beat: () => Promise<void> },
): Promise<void> {
  for (let pauseMs = ASK_MS.first; !hasGtid(commits.known, gtid);) {
    await commits.ask();
    if (hasGtid(commits.known, gtid)) return;
    await sleep(pauseMs, undefined, { signal });
    pauseMs = Math.min(2 * pauseMs, ASK_MS.most);
    await beat();
  }
}
