/** Reads what the comments of an export or of another tool's dump say about its source. Pure. */
import { decodeSqlBytes } from "../../../lib/sqlDump/charsets";
import { parseExportComment, type DumpAnnotation } from "../../../lib/sqlDump/exportComments";

/** The headers in which mysqldump and mariadb-dump, phpMyAdmin and Sequel Pro name the database. */
const DATABASE_HEADER = /^(?:-- Host: \S* {4}|-- |# )Database: (`?)(\S.*?)\1\r?$/;

/** Any other comment gives an empty annotation. */
export function parseAnnotation(comment: string): DumpAnnotation {
  const database = DATABASE_HEADER.exec(comment)?.[2];
  return database === undefined ? parseExportComment(comment) : { database: decodeSqlBytes(database) };
}
