/**
 * Stores the rows of large tables concurrently. A database's file is cut into sections around each of them,
 * and every section has its own parts, so that joining the parts in order still gives one SQL file.
 */
import { availableParallelism } from "node:os";
import { SessionPool } from "./sessionPool";

/** Smaller tables are not worth a session and two more objects. */
export const LARGE_TABLE_BYTES = 64 * 2 ** 20;

const MAX_DUMP_SESSIONS = 4;
/** Each session has its own upload buffers, of which a Job's memory holds this many. */
const MAX_UPLOAD_BUFFERS = 64;

/** @param uploadsPerSession the number of parts that each session uploads concurrently */
export const chooseDumpSessionCount = (uploadsPerSession = 1, cores = availableParallelism()): number =>
  Math.max(1, Math.min(MAX_DUMP_SESSIONS, cores, Math.floor(MAX_UPLOAD_BUFFERS / uploadsPerSession)));

/** Reads the rows of a large table in a session of its own. */
export type SeparateRows = () => AsyncIterable<Buffer>;

export class ParallelSectionWriter {
  private readonly pool: SessionPool<number>;
  private readonly runningUploads = new Set<Promise<void>>();

  constructor(sessions: number) {
    this.pool = new SessionPool(Array.from({ length: sessions }, (_, index) => index));
  }

  /**
   * Calls `store` for each section in order. Resolves once the last section has been stored, when large tables
   * may still be in progress.
   */
  async write(
    file: AsyncIterable<Buffer | SeparateRows>,
    store: (data: AsyncIterable<Buffer>, section: number) => Promise<void>,
  ): Promise<void> {
    const items = file[Symbol.asyncIterator]();
    const reached: SeparateRows[] = [];
    async function* readUpToLargeTable(): AsyncGenerator<Buffer> {
      for (let item = await items.next(); item.done !== true; item = await items.next()) {
        if (typeof item.value === "function") return void reached.push(item.value);
        yield item.value;
      }
    }
    for (let section = 0; ; section += 2) {
      await this.pool.borrow();
      await store(readUpToLargeTable(), section);
      const readRows = reached.pop();
      if (readRows === undefined) return;
      await this.pool.start(() => this.track(store(readRows(), section + 1)));
    }
  }

  /** Resolves when every section has been stored, and rejects as soon as one has failed. */
  drain(): Promise<void> {
    return this.pool.drain();
  }

  /** Waits until nothing is being stored, whatever the outcome. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.runningUploads);
  }

  private track(storing: Promise<void>): Promise<void> {
    this.runningUploads.add(storing);
    return storing.finally(() => this.runningUploads.delete(storing));
  }
}
