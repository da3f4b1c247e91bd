/** Locates and rotates the files of the slow log and the general log. */
import { rm, stat } from "node:fs/promises";
import type { TableReader } from "../replication/control";
import { cut, formerOf } from "./tail";

export type Kind = "slow" | "general";
export const KINDS: readonly Kind[] = ["slow", "general"];

export interface LogFile {
  readonly path: string;
  readonly isOn: boolean;
}

const LIMIT_MS = 5_000;

const QUESTION = `SELECT @@global.slow_query_log slow_on, @@global.slow_query_log_file slow_path,
  @@global.general_log general_on, @@global.general_log_file general_path, @@global.datadir datadir`;

/** @throws the server's error */
export async function askFiles({ ask }: TableReader): Promise<Readonly<Record<Kind, LogFile>>> {
  const [rows] = await ask([QUESTION], LIMIT_MS);
  const row = rows?.[0] ?? {};
  const of = (kind: Kind): LogFile => {
    const path = String(row[`${kind}_path`]);
    return {
      path: path.startsWith("/") ? path : `${String(row["datadir"])}${path}`,
      isOn: Number(row[`${kind}_on`]) === 1,
    };
  };
  return { slow: of("slow"), general: of("general") };
}

/** Returns the size of a log file. A deleted file is recreated, because mysqld would keep writing to it. */
export async function sizeOrReopened(kind: Kind, path: string, mysqld: TableReader): Promise<number> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) await reopen(kind, mysqld);
  return found?.size ?? 0;
}

/** Starts a new file and keeps the previous one. @throws the server's error */
export const begin = (kind: Kind, path: string, mysqld: TableReader): Promise<void> =>
  cut(path, () => reopen(kind, mysqld));

/**
 * Without LOCAL the statement would enter the binary log, and a replica must not log its own transactions.
 */
const reopen = async (kind: Kind, { ask }: TableReader): Promise<void> =>
  void (await ask([`FLUSH LOCAL ${kind} LOGS`], LIMIT_MS));

export const removeFormer = (path: string): Promise<void> => rm(formerOf(path), { force: true });
