/** Finds the session at the head of a lasting queue for locks on a writable member, in every topology. */
import type { RootBlocker, Session } from "../../../api/wire/sessions";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { AgentLogger } from "../../runtime/log";
import type { SqlBatchRunner } from "../../member/control";
import { describeLockHolder } from "../../member/lagCause";
import { USER_LOCK } from "./lockWaits";
import type { SessionManager } from "./manager";

const MIN_WAIT_SECONDS = 5;
const INTERVAL_MS = 5_000;
/** The pause is at least this many times as long as the last check, so that an overload is not made worse. */
const PAUSE_FACTOR = 20;
const QUERY_TIMEOUT_MS = 2_000;

/** Touches no lock table. A wait for a row lock has no thread state of its own. */
const SUSPECTED_WAIT = `SELECT 1 FROM performance_schema.threads
  WHERE processlist_command IN ('Query', 'Execute', 'Prepare') AND processlist_time >= ${MIN_WAIT_SECONDS}
    AND (processlist_state LIKE 'Waiting for %lock' OR (SELECT variable_value FROM performance_schema.global_status
      WHERE variable_name = 'Innodb_row_lock_current_waits') > 0) LIMIT 1`;

/** Returns the root of the tree with the most waiting clients. @param sessions in tree order */
export function findRootBlocker(sessions: readonly Session[]): RootBlocker | undefined {
  const trees: Session[][] = [];
  for (const session of sessions) {
    if (session.depth === 0) trees.push([]);
    trees.at(-1)?.push(session);
  }
  return trees.flatMap((tree) => describeTree(tree) ?? []).sort((a, b) => b.waiting - a.waiting)[0];
}

function describeTree(tree: readonly Session[]): RootBlocker | undefined {
  const [root, first] = tree;
  const waiters = tree.filter(
    ({ waitsFor, isProtected }) => waitsFor !== undefined && waitsFor !== USER_LOCK && !isProtected,
  );
  if (root === undefined || !waiters.some(({ seconds }) => seconds >= MIN_WAIT_SECONDS)) return undefined;
  return describeRootBlocker(root, first, waiters.length);
}

/** `first` is a session that waits for `root`. */
export function describeRootBlocker(root: Session, first: Session | undefined, waiting: number): RootBlocker {
  if (root.waitsFor !== undefined && root.blockedBy === undefined) {
    const description = `${root.waitsFor} whose holder is unknown, for example a prepared XA transaction`;
    return { waiting, description };
  }
  const { id, user, transactionStartedAt: since } = root;
  const holder = describeLockHolder({ id, user, since });
  return {
    waiting,
    description: `${first?.waitsFor ?? "a lock"} held by ${holder}, which ${describeActivity(root)}`,
    killableId: root.isProtected || root.command === "Killed" ? undefined : id,
  };
}

function describeActivity({ isProtected, command, waitsFor }: Session): string {
  if (isProtected) return "belongs to Porpoise or to replication";
  if (command === "Killed") return "has been killed and is rolling back";
  if (waitsFor !== undefined) return "is part of a deadlock";
  return command === "Sleep" ? "is idle" : "is running a statement";
}

export interface RootBlockerMonitorDependencies {
  readonly persistentSession: SqlBatchRunner;
  readonly sessions: Pick<SessionManager, "list">;
  /** On a replica, a lock that matters blocks the applier, which member/lagCause.ts reports. */
  readonly isWritable: () => boolean;
  readonly log: Pick<AgentLogger, "info">;
}

export class RootBlockerMonitor {
  /** Set once two consecutive checks have found a blocker. */
  current: RootBlocker | undefined;
  private wasBlocked = false;

  constructor(private readonly dependencies: RootBlockerMonitorDependencies) {}

  start(pauseMs = INTERVAL_MS): void {
    setTimeout(() => {
      const startedAt = performance.now();
      void this.check().then(() =>
        this.start(Math.max(INTERVAL_MS, PAUSE_FACTOR * (performance.now() - startedAt))),
      );
    }, pauseMs).unref();
  }

  /** Never rejects. A failed check clears the finding, because a restarted mysqld reuses the IDs. */
  async check(): Promise<void> {
    const found = await this.find().catch((error: unknown) => {
      this.dependencies.log.info({ error: getErrorMessage(error) }, "failed to check for lock waits");
      return undefined;
    });
    // A statement's time includes its work before the wait, so a single finding may be a brief wait.
    this.current = this.wasBlocked ? found : undefined;
    this.wasBlocked = found !== undefined;
  }

  private async find(): Promise<RootBlocker | undefined> {
    const { persistentSession, sessions, isWritable } = this.dependencies;
    if (!isWritable()) return undefined;
    const [suspects = []] = await persistentSession.runBatch([SUSPECTED_WAIT], QUERY_TIMEOUT_MS);
    return suspects.length === 0 ? undefined : findRootBlocker((await sessions.list()).sessions);
  }
}
