/**
 * The context in which a mysqld action runs. After every response, the action checks that it has not been
 * superseded.
 */
import type {
  RaftEvent,
  RaftTerm,
  MysqldAction,
  MysqldActionEvent,
  MysqldActionName,
} from "../../core/types";
import type { PrimaryHealthMonitor } from "../monitor";
import type { MysqldServer } from "../../../mysqld/server";
import type { SqlRow, MysqlSession } from "../../../mysqld/connections/session";

export interface MysqldActionContext {
  readonly server: MysqldServer;
  readonly monitor: PrimaryHealthMonitor;
  readonly term: RaftTerm;
  /** The action's own session, which is aborted if the action is superseded. */
  readonly session: MysqlSession;
  /** @throws ActionSupersededError if the action was cancelled or its term has passed */
  throwIfSuperseded(): void;
  /** Runs one statement. @throws ActionSupersededError; the server's error */
  query(sql: string): Promise<readonly SqlRow[]>;
  /** Runs several statements in one round trip (session.ts). @throws as `query` */
  batch(statements: readonly string[]): Promise<readonly (readonly SqlRow[])[]>;
  /** Emits an event that cannot wait until the action has ended. */
  emit(event: MysqldActionEvent): void;
  /** Resolves when the actions that this one cancelled (runner.ts, CANCELS) are gone, on the server too. */
  waitForCancelledActions(): Promise<void>;
}

export type MysqldActionHandler<Name extends MysqldActionName> = (
  context: MysqldActionContext,
  action: Extract<MysqldAction, { name: Name }>,
) => Promise<RaftEvent | readonly RaftEvent[]>;

/** The action was cancelled or its term has passed. Its statements were killed. */
export class ActionSupersededError extends Error {
  constructor() {
    super("superseded by a newer election term or action");
  }
}

/** Keeps statements that concern only this server out of the binary log. @throws the server's error */
export async function runUnloggedInAction(
  context: MysqldActionContext,
  statements: readonly string[],
): Promise<void> {
  await context.batch(["SET SESSION sql_log_bin=0", ...statements, "SET SESSION sql_log_bin=1"]);
}
