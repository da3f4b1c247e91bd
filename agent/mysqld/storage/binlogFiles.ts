/** Reads the size, age and first position of this member's binary logs. */
import { stat } from "node:fs/promises";
import { basename, join } from "node:path";
import type { GtidText } from "../../../api/mysql/gtid";
import { quoteString } from "../../../api/mysql/quote";
import { readBinlogIndex } from "../../binlog/tail";
import type { MysqlSession } from "../connections/session";
import { stripGtidWhitespace } from "../server";

export interface BinlogFile {
  readonly name: string;
  readonly bytes: number;
  /** The time since the last write. */
  readonly ageMs: number;
}

export async function readPreviousGtids(
  session: Pick<MysqlSession, "query">,
  file: string,
): Promise<GtidText> {
  const header = await session.query(`SHOW BINLOG EVENTS IN ${quoteString(file)} LIMIT 2`);
  const previous = header.find((event) => event["Event_type"] === "Previous_gtids");
  if (previous === undefined) throw new Error(`${file} has no Previous_gtids event`);
  return stripGtidWhitespace(previous["Info"]);
}

/** SHOW BINARY LOGS has no times, and takes a lock that commits need. */
export async function listBinlogFiles(datadir: string): Promise<BinlogFile[]> {
  const files: BinlogFile[] = [];
  for (const path of await readBinlogIndex(join(datadir, "binlog.index"))) {
    const { size, mtimeMs } = await stat(path);
    files.push({ name: basename(path), bytes: size, ageMs: Date.now() - mtimeMs });
  }
  return files;
}
