/**
 * An export records facts about its source in comments, which the mysql client ignores. Each comment is one line
 * of JSON, so no name can end it. Pure.
 */
import { quoteIdentifier, quoteQualifiedName } from "../../api/mysql/quote";
import { decodeSqlBytes, encodeSqlBytes } from "./charsets";

export interface DumpAnnotation {
  readonly database?: string;
  /** The database's default collation. Without `database`, the one under which the next programs were created. */
  readonly collation?: string;
  /** The definer of the next statement's object, as user@host. */
  readonly definer?: string;
  /** A server option that affects data, and its value. */
  readonly option?: string;
  readonly value?: string;
  /** A stored generated column, and the checksum of its values. */
  readonly table?: string;
  readonly column?: string;
  readonly checksum?: string;
}

const PREFIX = "-- porpoise: ";

export const formatAnnotation = (annotation: DumpAnnotation): string =>
  `${PREFIX}${encodeSqlBytes(JSON.stringify(annotation))}\n`;

/** Any other comment gives an empty annotation. */
export function parseExportComment(comment: string): DumpAnnotation {
  if (!comment.startsWith(PREFIX)) return {};
  try {
    const fields = Object.entries(JSON.parse(decodeSqlBytes(comment.slice(PREFIX.length))) as object);
    return Object.fromEntries(fields.filter(([, value]) => typeof value === "string"));
  } catch {
    return {};
  }
}

export function buildColumnChecksumQuery(db: string, table: string, columns: readonly string[]): string {
  const sums = columns.map(
    (column) => `IFNULL(SUM(CRC32(CAST(${quoteIdentifier(column)} AS BINARY)) + 1), 0)`,
  );
  return `SELECT CONCAT_WS(' ', ${sums.join(", ")}) sums FROM ${quoteQualifiedName(db, table)}`;
}
