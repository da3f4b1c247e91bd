/** The read position in each log, saved so that a restarted agent can resume. */
import { readFile } from "node:fs/promises";
import { count, fields, mapOf, messageInText } from "../../api/wire/schema";
import type { Position } from "./tail";

export type Positions = Readonly<Record<string, Position>>;

const POSITIONS = mapOf(fields({ inode: count, offset: count }));

/** A malformed file is treated as missing. */
export async function savedPositions(file: string): Promise<Positions> {
  const found = messageInText(POSITIONS, await readFile(file, "utf8").catch(() => "{}"));
  return typeof found === "string" ? {} : found;
}
