/** The logic that all feeds share: log rotation, heartbeats, and holding back uncommitted transactions. */
import type { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { MAGIC } from "../../api/mysql/binlog";
import { hasGtid, type GtidSet } from "../../api/mysql/gtid";
import { computeBackoffMs } from "../../lib/backoff";
import { heartbeat, logName, rotation } from "./events";
import { PacketWriter } from "./writer";

/**
 * The replica's heartbeat period is one second, and it disconnects after four periods (sql.ts, changeSource).
 */
export const HEARTBEAT_MS = 1_000;
/** The delay between polls for a commit. It starts at about the duration of a typical commit. */
const ASK_MS = { initialMs: 5, maxMs: 50 };

export class Sender {
  /** A position at or after the end of what has been sent from the current log. */
  position: number = MAGIC.length;
  private log = 0;
  private sentAt = performance.now();
  private readonly out: PacketWriter;

  constructor(private readonly options: { readonly to: Writable; readonly serverId: number }) {
    this.out = new PacketWriter(options.to);
  }

  /** Sends event bytes, which may be split at any point. */
  async stream(bytes: Buffer): Promise<void> {
    await this.out.stream(bytes);
    this.sentAt = performance.now();
  }

  /** Starts a new log, in which positions restart. */
  async beginLog(description?: Buffer): Promise<void> {
    this.log += 1;
    this.position = MAGIC.length;
    await this.stream(rotation(this.options.serverId, logName(this.log)));
    if (description) await this.stream(description);
  }

  /**
   * Records that `bytes` were sent, ending at `end` in the source's log. The replica sums event lengths, and
   * stops if a heartbeat's position is lower than that sum.
   */
  count(bytes: number, end: number): void {
    this.position = Math.max(this.position + bytes, end) % 2 ** 32;
  }

  /** Sends a heartbeat if the connection has been idle. It must not be called in the middle of an event. */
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
  for (let retries = 0; !hasGtid(commits.known, gtid); retries += 1) {
    await commits.ask();
    if (hasGtid(commits.known, gtid)) return;
    await sleep(computeBackoffMs(ASK_MS, retries), undefined, { signal });
    await beat();
  }
}
