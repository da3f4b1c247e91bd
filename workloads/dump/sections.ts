/** Finds the statements of a logical backup (lib/sqlDump/skeleton.ts) that may run in any order. */

export interface DumpSection {
  readonly bytes: Buffer;
  /** Whether this is one whole INSERT that may run concurrently with adjacent sections of the same kind. */
  readonly isIndependent: boolean;
}

/** A longer statement, which holds a very large row, is passed on in parts instead of being buffered. */
const MAX_SECTION_BYTES = 4 * 2 ** 20;
const SEMICOLON = 0x3b;
const NEWLINE = 0x0a;

const INSERT_START = "INSERT ";
const INSERT_END = ")\n;\n";
export const BEFORE_ROWS = /^\/\*!40000 ALTER TABLE `.+` DISABLE KEYS \*\/;\n$/;

/** The sections add up to the input. Anything that is not recognised keeps its order. */
export async function* splitDumpSections(dump: AsyncIterable<Buffer>): AsyncGenerator<DumpSection> {
  let isInProgram = false;
  let acceptsAnyOrder = false;
  /** The number of INSERTs since the start of a table's rows, or undefined elsewhere. */
  let inserts: number | undefined;
  for await (const bytes of splitAtStatementEnds(dump)) {
    if (inserts !== undefined && isWholeInsert(bytes)) {
      // The first INSERT keeps its order, so that a small table costs no coordination.
      yield { bytes, isIndependent: acceptsAnyOrder && inserts > 0 };
      inserts += 1;
      continue;
    }
    const text = bytes.toString("latin1");
    for (const [, delimiter] of text.matchAll(/^DELIMITER (.+)$/gm)) isInProgram = delimiter !== ";";
    // A table without a primary key returns rows in insertion order, and full-text document IDs must ascend.
    if (text.startsWith("CREATE TABLE "))
      acceptsAnyOrder = text.includes("\n  PRIMARY KEY (") && !text.includes("`FTS_DOC_ID`");
    inserts = !isInProgram && BEFORE_ROWS.test(text) ? 0 : undefined;
    yield { bytes, isIndependent: false };
  }
}

const isWholeInsert = (bytes: Buffer): boolean =>
  bytes.toString("latin1", 0, INSERT_START.length) === INSERT_START &&
  bytes.subarray(-INSERT_END.length).toString("latin1") === INSERT_END;

/** Splits after each line that ends with a semicolon. Line breaks in values are always escaped. */
export async function* splitAtStatementEnds(dump: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let parts: Buffer[] = [];
  let size = 0;
  for await (let rest of dump)
    while (rest.length > 0) {
      const endsAtOnce = rest[0] === NEWLINE && parts.at(-1)?.at(-1) === SEMICOLON;
      const semicolon = endsAtOnce ? -1 : rest.indexOf(";\n");
      const isComplete = endsAtOnce || semicolon >= 0;
      const length = isComplete ? semicolon + 2 : rest.length;
      parts.push(rest.subarray(0, length));
      size += length;
      rest = rest.subarray(length);
      if (!isComplete && size < MAX_SECTION_BYTES) continue;
      yield Buffer.concat(parts);
      [parts, size] = [[], 0];
    }
  if (size > 0) yield Buffer.concat(parts);
}
