/** Follows one of MySQL's log files and parses new lines into entries. */
import type { QueryLogEntry, QueryLogParser } from "./entry";
import type { FileReadPosition, FileTailer } from "./tail";

/** Limits one read to 4 MiB, so that the agent can respond to its peers between reads. */
const MAX_CHUNKS_PER_READ = 16;

export class QueryLogFollower {
  isCaughtUp = false;

  constructor(
    private readonly tail: FileTailer,
    private readonly reader: QueryLogParser,
  ) {}

  get position(): FileReadPosition | undefined {
    return this.tail.position;
  }

  /** Returns the new entries. The last one is held back until a read finds that nothing was appended. */
  async read(): Promise<QueryLogEntry[]> {
    const entries: (QueryLogEntry | undefined)[] = [];
    let isQuiet = true;
    for (let chunks = 0; chunks < MAX_CHUNKS_PER_READ; chunks += 1) {
      const { lines, isAtEnd } = await this.tail.read();
      isQuiet &&= lines.length === 0;
      entries.push(...lines.map((line) => this.reader.parseLine(line)));
      this.isCaughtUp = isAtEnd;
      if (isAtEnd) break;
    }
    if (isQuiet) entries.push(this.reader.flush());
    return entries.filter((entry) => entry !== undefined);
  }

  countBytesLostByRotation(): Promise<number> {
    return this.tail.countBytesLostByRotation();
  }
}
