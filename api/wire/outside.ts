/** A server that Porpoise does not run, and that a cluster follows (`spec.replicaOf.endpoints`). */
import type { InitConfig } from "./backups";
import { fields, flag, gtids, listOf, maybe, text, type MessageOf } from "./schema";

/** In place of a cluster id, where rows and intents name the writer. */
export const OUTSIDE_ID = "00000000-0000-0000-0000-000000000000";

export interface Outside {
  /** The first that answers is read. */
  readonly endpoints: readonly { readonly host: string; readonly port: number }[];
  /** Folder with `username` and `password`; `password-<name>` for accounts that come along. */
  readonly account: string;
  readonly verify: "identity" | "ca" | "none";
  /** A PEM file; absent = the public authorities. */
  readonly ca?: string;
}

/** What the data of the outside have to fit. */
export interface Destination {
  /** "9.7" */
  readonly series: string;
  readonly lowerCaseTableNames: string;
  /** The application's account: views and programs become its own. */
  readonly owner: string;
  /** Absent = all. */
  readonly databases?: readonly string[];
  /** Accounts that come along, as `api@%`. */
  readonly users?: readonly string[];
}

/** What `backup.js move-in` is told: it makes the first data of a cluster. */
export interface MoveInConfig extends Pick<
  InitConfig,
  "data" | "options" | "mysqld" | "clients" | "encryption"
> {
  readonly outside: Outside;
  readonly destination: Destination;
  /** Nobody follows it afterwards, so it needs no binary log. */
  readonly isOnce?: boolean;
}

/** What a server has committed. The link answers that for MariaDB as well. */
export const READ_EXECUTED = "SELECT @@global.gtid_executed gtids";

export const OUTSIDE_STATE = fields({
  /** All that the endpoints which answer have committed; read after whether they are closed. */
  gtids,
  /** One of them answers, and takes writes. */
  isWritable: flag,
  /** Why more may be committed, as the end of a sentence "waits for"; absent = all are read-only. */
  open: maybe(text),
  /** Also to their administrators. */
  isSealed: flag,
  /** Of a check, a sentence or two each: what stands in the way, and what is good to know. */
  obstacles: maybe(listOf(text)),
  notes: maybe(listOf(text)),
});
export type OutsideState = MessageOf<typeof OUTSIDE_STATE>;
