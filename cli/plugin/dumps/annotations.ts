/**
 * An export records facts about its source in comments, which the mysql client ignores. Each comment is one line
 * of JSON, so no name can end it. Pure.
 */
import { decodeSqlBytes, encodeSqlBytes } from "../../../lib/sqlDump/charsets";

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
/** The headers in which mysqldump and mariadb-dump, phpMyAdmin and Sequel Pro name the database. */
const DATABASE_HEADER = /^(?:-- Host: \S* {4}|-- |# )Database: (`?)(\S.*?)\1\r?$/;

export const formatAnnotation = (annotation: DumpAnnotation): string =>
  `${PREFIX}${encodeSqlBytes(JSON.stringify(annotation))}\n`;

/** Any other comment gives an empty annotation. */
export function parseAnnotation(comment: string): DumpAnnotation {
  const database = DATABASE_HEADER.exec(comment)?.[2];
  if (database !== undefined) return { database: decodeSqlBytes(database) };
  if (!comment.startsWith(PREFIX)) return {};
  try {
    const fields = Object.entries(JSON.parse(decodeSqlBytes(comment.slice(PREFIX.length))) as object);
    return Object.fromEntries(fields.filter(([, value]) => typeof value === "string"));
  } catch {
    return {};
  }
}
