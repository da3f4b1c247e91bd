/**
 * Finds the readers whose locks block replication on the leader of a replica cluster, and disconnects them when
 * no site accepts writes (ADR 0103). This works outside the role manager's queue, whose statements can wait for
 * the same locks.
 */
import type { RootBlocker } from "../../api/wire/sessions";
import { PROMOTION_REQUEST_TTL_MS } from "../../api/wire/site";
import { LINK_USERNAME } from "../../api/kinds/reservedNames";
import { getErrorMessage } from "../../utils/errorMessage";
import { closeMysqldToClients, readAgentUsernames } from "../mysqld/clients/gate";
import { parseProcesslistRow } from "../mysqld/clients/processlist";
import type { SqlRow } from "../mysqld/connections/session";
import type { MysqldServer } from "../mysqld/server";
import { endClonesBlockingApplier } from "../mysqld/storage/blockingClones";

const SESSION_NAME = "siteLocks";
const QUERY_TIMEOUT_MS = 2_000;
const INTERVAL_MS = { reporting: 3_000, disconnecting: 200 };
export const APPLIER_USER = "system user";

/** A wait for a row lock has no thread state of its own. Neither query needs the Performance Schema. */
const WAIT_QUERIES = [
  "SHOW PROCESSLIST",
  "SELECT trx_mysql_thread_id id FROM information_schema.innodb_trx WHERE trx_state = 'LOCK WAIT'",
];
const WAITING_STATE = /^Waiting for (.* lock$|table flush|clone)/;

/** Checks whether an applier thread or an agent is waiting for a lock. */
export const isReplicationWaiting = (
  [processlist = [], rowLockWaits = []]: readonly (readonly SqlRow[])[],
  agentUsers: readonly string[],
): boolean =>
  processlist
    .map(parseProcesslistRow)
    .filter(({ user }) => user === APPLIER_USER || agentUsers.includes(user))
    .some(
      ({ id, state }) => WAITING_STATE.test(state) || rowLockWaits.some((row) => Number(row["id"]) === id),
    );

/** One instance lasts for one leadership term. */
export class BlockingSessionMonitor {
  /** Set once two consecutive checks have found a wait. */
  blocker: RootBlocker | undefined;
  /** This monitor has turned offline_mode on. Only the role manager may turn it off again (I5). */
  hasClosedMysqld = false;
  /** These two are in monotonic milliseconds. */
  private disconnectsUntil = 0;
  private nextCheckAt = 0;
  private isReopening = false;
  private wasWaiting = false;
  private runningCheck: Promise<void> | undefined;

  /** `isReplicating` tells whether this member still leads a cluster that is read-only. */
  constructor(
    private readonly server: MysqldServer,
    private readonly isReplicating: () => boolean,
  ) {}

  get isDisconnecting(): boolean {
    return performance.now() < this.disconnectsUntil && this.isReplicating();
  }

  /** The request expires, so that readers can return if the promotion is abandoned. */
  startDisconnecting(): void {
    if (!this.isReplicating()) return;
    if (!this.isDisconnecting) this.nextCheckAt = 0;
    this.disconnectsUntil = performance.now() + PROMOTION_REQUEST_TTL_MS;
    this.poll();
  }

  /** Runs `open`, which turns offline_mode off, while no check can turn it on again. */
  async reopenWith(open: () => Promise<void>): Promise<void> {
    this.isReopening = true;
    try {
      if (this.hasClosedMysqld) await this.runningCheck;
      await open();
      this.hasClosedMysqld = this.wasWaiting = false;
      this.disconnectsUntil = 0;
      this.blocker = undefined;
    } finally {
      this.isReopening = false;
    }
  }

  /** Starts a check in the background if one is due. */
  poll(): void {
    if (this.runningCheck || performance.now() < this.nextCheckAt || !this.isReplicating()) return;
    this.runningCheck = this.check()
      .catch((error: unknown) => {
        this.blocker = undefined;
        this.server.options.log("failed to check for sessions that block replication", {
          error: getErrorMessage(error),
        });
      })
      .finally(() => {
        this.runningCheck = undefined;
        const { isDisconnecting } = this;
        this.nextCheckAt =
          performance.now() + (isDisconnecting ? INTERVAL_MS.disconnecting : INTERVAL_MS.reporting);
        // A timer can fire slightly early.
        if (isDisconnecting) setTimeout(() => this.poll(), INTERVAL_MS.disconnecting + 5).unref();
      });
  }

  private async check(): Promise<void> {
    const { server } = this;
    const session = server.session(SESSION_NAME);
    const run = (statements: readonly string[]) => session.batch(statements, QUERY_TIMEOUT_MS);
    const agentUsers = await readAgentUsernames(server);
    const isWaiting = isReplicationWaiting(await run(WAIT_QUERIES), agentUsers);
    const isBlocked = isWaiting && this.wasWaiting;
    this.wasWaiting = isWaiting;
    if (isBlocked && this.isDisconnecting && !this.isReopening) {
      if (!this.hasClosedMysqld)
        server.options.log("disconnecting clients because a lock is delaying this cluster's promotion", {});
      this.hasClosedMysqld = true;
      await closeMysqldToClients(server, SESSION_NAME, QUERY_TIMEOUT_MS);
      await endClonesBlockingApplier((sql) => session.query(sql, QUERY_TIMEOUT_MS), server.options);
    }
    const isOwn = (_: number, user: string): boolean => user === LINK_USERNAME || agentUsers.includes(user);
    const found = isBlocked ? await server.options.readReplicationBlocker?.(run, isOwn) : undefined;
    // A wait that has ended in the meantime would look like one for an unknown holder.
    this.blocker = found && isReplicationWaiting(await run(WAIT_QUERIES), agentUsers) ? found : undefined;
  }
}
