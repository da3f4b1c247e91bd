/**
 * Purges the oldest binary logs before they expire: while their total size exceeds `spec.logs.binary.maxSize`, and
 * while they are about to fill the volume (docs/adr/0168).
 */
import { statfs } from "node:fs/promises";
import { quoteString } from "../../../api/mysql/quote";
import { containsGtidSet, parseGtidSet, subtractGtidSet, type GtidText } from "../../../api/mysql/gtid";
import { ARCHIVE_CONSUMER, CDC_CONSUMER, READER_CONSUMER } from "../../../api/wire/memberStatus";
import { getErrorMessage } from "../../../utils/errorMessage";
import { sleep } from "../../runtime/sleep";
import { killMysqlConnection } from "../connections/session";
import type { MysqldServer } from "../server";
import { listBinlogFiles, readPreviousGtids, type BinlogFile } from "./binlogFiles";
import type { ConsumerPositions, ReaderReport } from "./memberPositions";

/** `maxSize` ignores the members' positions, so it keeps recent logs for them. This is also the shortest expiry. */
const MIN_AGE_MS = 600_000;
/** The next check is due before logs that grow this fast could fill a quarter of the free space. */
const MAX_BYTES_PER_MS = 100 * 2 ** 10;
const MIN_CHECK_INTERVAL_MS = 500;
/** A member that is down later counts with the position that it had at the last such poll. */
const POSITION_POLL_INTERVAL_MS = 60_000;
/** CDC clients lose their logs when only this share of the free space that starts the early purge is left. */
const READER_RESERVE_SHARE = 1 / 3;
/** A killed reader has closed its file after this time, and has rarely reconnected. */
const READER_EXIT_MS = 100;

const sumBytes = (files: readonly BinlogFile[]): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Returns how many of the oldest files exceed the limit and are old enough. The current file always stays. */
export function countExcessBinlogs(files: readonly BinlogFile[], maxBytes: number): number {
  let totalBytes = sumBytes(files);
  let count = 0;
  for (const { bytes, ageMs } of files.slice(0, -1)) {
    if (totalBytes <= maxBytes || ageMs < MIN_AGE_MS) break;
    totalBytes -= bytes;
    count += 1;
  }
  return count;
}

/**
 * Returns how many of the oldest files must go to leave `minFreeBytes`. The logs may always use as much space as
 * remains free, because a volume that something else has filled gains little from their loss.
 */
export function countBinlogsFillingVolume(
  files: readonly BinlogFile[],
  { freeBytes, minFreeBytes }: { readonly freeBytes: number; readonly minFreeBytes: number },
): number {
  const totalBytes = sumBytes(files);
  let freedBytes = 0;
  let count = 0;
  for (const { bytes } of files.slice(0, -1)) {
    if (freeBytes + freedBytes >= Math.min(minFreeBytes, totalBytes - freedBytes)) break;
    freedBytes += bytes;
    count += 1;
  }
  return count;
}

export interface BinlogConsumers {
  /** Absent if the cluster has no archive. */
  readonly archived?: GtidText | undefined;
  /** The transactions that each of the others has, by a name for messages. */
  readonly positions?: Readonly<Record<string, GtidText>>;
  /** The positions of the CDC clients and external replicas, on any member. */
  readonly readers?: readonly GtidText[];
}

/** Names a consumer that needs a file. `before` and `after` are the GTIDs logged up to its start and its end. */
export function findBinlogConsumer(
  { before, after }: { readonly before: GtidText; readonly after: GtidText },
  { archived, positions = {}, readers = [] }: BinlogConsumers,
): string | undefined {
  const inFile = subtractGtidSet(parseGtidSet(after), parseGtidSet(before));
  const lacksFile = (gtids: GtidText): boolean => !containsGtidSet(parseGtidSet(gtids), inFile);
  // The last archived transaction must stay too, because a restarted archiver checks it to detect a fork.
  if (
    archived !== undefined &&
    (lacksFile(archived) || containsGtidSet(parseGtidSet(after), parseGtidSet(archived)))
  )
    return ARCHIVE_CONSUMER;
  const [name] = Object.entries(positions).find(([, gtids]) => lacksFile(gtids)) ?? [];
  return name ?? (readers.some(lacksFile) ? CDC_CONSUMER : undefined);
}

/** Runs for as long as the agent does. */
export class BinlogPurger {
  /** Who needs the oldest binary log, while it should be purged to free space. */
  keptFor: string | undefined;
  private positionsReadAt = -Infinity;

  constructor(
    private readonly server: MysqldServer,
    private readonly isResponsive: () => boolean,
    private readonly getOwnReaders: () => ReaderReport,
  ) {
    this.schedule(Infinity);
  }

  private schedule(freeBytes: number): void {
    const dueMs = Math.max(MIN_CHECK_INTERVAL_MS, freeBytes / 4 / MAX_BYTES_PER_MS);
    setTimeout(() => void this.poll(), Math.min(dueMs, this.server.limits.secretPollMs)).unref();
  }

  private async poll(): Promise<void> {
    let freeBytes = Infinity;
    try {
      if (this.isResponsive()) {
        await this.enforceSizeLimit();
        freeBytes = await this.freeSpace();
      }
    } catch (error) {
      this.server.options.log("failed to purge binary logs", { error: getErrorMessage(error) });
    }
    this.schedule(freeBytes);
  }

  private async enforceSizeLimit(): Promise<void> {
    const { binlogLimit } = this.server.options.getLimits?.() ?? {};
    if (binlogLimit === undefined) return;
    const files = await listBinlogFiles(this.server.options.paths.datadir);
    const count = countExcessBinlogs(files, binlogLimit.maxBytes);
    await this.purge(files, count, { archived: binlogLimit.archived });
  }

  /** Returns no positions unless they are needed, or a poll is due. */
  private async readPositions({
    isNeeded,
  }: {
    readonly isNeeded: boolean;
  }): Promise<Partial<ConsumerPositions>> {
    if (!isNeeded && performance.now() - this.positionsReadAt < POSITION_POLL_INTERVAL_MS) return {};
    this.positionsReadAt = performance.now();
    return (await this.server.options.readConsumerPositions?.(this.getOwnReaders())) ?? {};
  }

  /** Returns the free space that there was before. */
  private async freeSpace(): Promise<number> {
    const { options } = this.server;
    const { earlyPurge } = options.getLimits?.() ?? {};
    if (earlyPurge === undefined) {
      this.keptFor = undefined;
      return Infinity;
    }
    const { bavail, blocks, bsize } = await statfs(options.paths.datadir);
    const freeBytes = bavail * bsize;
    const minFreeBytes = (blocks * bsize * (100 - earlyPurge.usedPercent)) / 100;
    const files = freeBytes < minFreeBytes ? await listBinlogFiles(options.paths.datadir) : [];
    const count = countBinlogsFillingVolume(files, { freeBytes, minFreeBytes });
    const { members, readers } = await this.readPositions({ isNeeded: count > 0 });
    const positions = { ...members, ...earlyPurge.replicaClusters };
    const urgentCount = countBinlogsFillingVolume(files, {
      freeBytes,
      minFreeBytes: minFreeBytes * READER_RESERVE_SHARE,
    });
    const consumers = { archived: earlyPurge.archived, positions, readers };
    this.keptFor = await this.purge(files, count, consumers, urgentCount);
    return freeBytes;
  }

  /** MySQL does not show which session reads which file, so all external readers have to reconnect. */
  private async overrideReaders(file: string): Promise<void> {
    const { ids = [] } = this.getOwnReaders().readers ?? {};
    this.server.options.log(
      "purging a binary log that a CDC client needs, because the volume is almost full",
      {
        file,
      },
    );
    for (const id of ids) await killMysqlConnection((sql) => this.server.session("purge").query(sql), id);
    if (ids.length > 0) await sleep(READER_EXIT_MS);
  }

  /**
   * Purges up to `count` files, and returns the consumer that stopped it. The statements have no timeout, because
   * a failover would wait for one that was killed. CDC clients do not stop the first `urgentCount`, because a client
   * can take a new snapshot, while a full volume stops all writes.
   */
  private async purge(
    files: readonly BinlogFile[],
    count: number,
    consumers: BinlogConsumers,
    urgentCount = 0,
  ): Promise<string | undefined> {
    if (count === 0) return undefined;
    const session = this.server.session("purge");
    // One file at a time, because a purge blocks log rotation and connecting replicas.
    for (const [at, { name }] of files.slice(0, count).entries()) {
      const next = files[at + 1]?.name ?? "";
      const before = await readPreviousGtids(session, name);
      const consumer = findBinlogConsumer(
        { before, after: await readPreviousGtids(session, next) },
        consumers,
      );
      if (consumer === CDC_CONSUMER && at < urgentCount) await this.overrideReaders(name);
      else if (consumer !== undefined) return consumer;
      const [result] = await session.query(`PURGE BINARY LOGS TO ${quoteString(next)}`);
      // MySQL keeps a file that is being read, with a warning.
      if (Number(result?.["warningStatus"]) > 0) return READER_CONSUMER;
      this.server.options.log("purged a binary log before it expired", { file: name });
    }
    return undefined;
  }
}
