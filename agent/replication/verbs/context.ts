/**
 * The context in which a mysqld action runs. After every response, the action checks that it has not been
 * superseded.
 */
import type { Event, Term, Verb, VerbEvent, VerbName } from "../../raft/types";
import type { Monitor } from "../monitor";
import type { Server } from "../../mysqld/server";
import type { Row, Session } from "../../mysqld/session";

export interface VerbContext {
  readonly server: Server;
  readonly monitor: Monitor;
  readonly term: Term;
  /** The action's own session, which is aborted if the action is superseded. */
  readonly session: Session;
  /** @throws ActionSupersededError if the action was cancelled or its term has passed */
  check(): void;
  /** Runs one statement. @throws ActionSupersededError; the server's error */
  query(sql: string): Promise<readonly Row[]>;
  /** Runs several statements in one round trip (session.ts). @throws as `query` */
  batch(statements: readonly string[]): Promise<readonly (readonly Row[])[]>;
  /** Emits an event that cannot wait until the action has ended. */
  emit(event: VerbEvent): void;
  /** Resolves when the actions that this one cancelled (runner.ts, CANCELS) are gone, on the server too. */
  othersEnded(): Promise<void>;
}

export type Handler<Name extends VerbName> = (
  context: VerbContext,
  verb: Extract<Verb, { verb: Name }>,
) => Promise<Event | readonly Event[]>;

/** The action was cancelled or its term has passed. Its statements were killed. */
export class Superseded extends Error {
  constructor() {
    super("superseded by a newer election term or action");
  }
}

/** Keeps statements that concern only this server out of the binary log. @throws the server's error */
export async function unlogged(context: VerbContext, statements: readonly string[]): Promise<void> {
  await context.batch(["SET SESSION sql_log_bin=0", ...statements, "SET SESSION sql_log_bin=1"]);
}
