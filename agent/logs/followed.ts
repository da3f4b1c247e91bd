/** Follows one of MySQL's log files and parses new lines into entries. */
import type { Entry, EntryReader } from "./entry";
import type { Position, Tail } from "./tail";

/** Limits one read to 4 MiB, so that the agent can respond to its peers between reads. */
const PIECES_MAX = 16;

export class Followed {
  /** Whether the last `read` reached the end of the log. */
  isCaughtUp = false;

  constructor(
    private readonly tail: Tail,
    private readonly reader: EntryReader,
  ) {}

  get position(): Position | undefined {
    return this.tail.position;
  }

  /** Returns the new entries. The last one is held back until a read finds that nothing was appended. */
  async read(): Promise<Entry[]> {
    const entries: (Entry | undefined)[] = [];
    let isQuiet = true;
    for (let pieces = 0; pieces < PIECES_MAX; pieces += 1) {
      const { lines, isAtEnd } = await this.tail.read();
      isQuiet &&= lines.length === 0;
      entries.push(...lines.map((line) => this.reader.line(line)));
      this.isCaughtUp = isAtEnd;
      if (isAtEnd) break;
    }
    if (isQuiet) entries.push(this.reader.end());
    return entries.filter((entry) => entry !== undefined);
  }

  missedByCut(): Promise<number> {
    return this.tail.missedByCut();
  }
}
