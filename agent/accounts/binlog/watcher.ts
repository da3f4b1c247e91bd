/**
 * Watches which accounts can read the binary log (docs/adr/0151). Every member notes whether the accounts that
 * have retained direct access still use it. The primary revokes it from those that no member has seen streaming
 * for a day, maintains the streaming accounts, and reports the result.
 */
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import type { BinlogAccounts } from "../../../api/wire/binlogAccounts";
import { getErrorMessage } from "../../../utils/errorMessage";
import { isBinlogDumpThread, parseProcesslistRow } from "../../mysqld/clients/processlist";
import { isStatementRejected, type MysqlSession } from "../../mysqld/connections/session";
import type { ManagedMysqldOptions } from "../../mysqld/options";
import type { MysqldServer } from "../../mysqld/server";
import { limitLockWaits } from "../../mysqld/connections/briefLockWaits";
import { pollOnSharedTimer } from "../../runtime/pollTimer";
import { assertReplicasCanAcknowledge } from "../system/acknowledged";
import { createSerialQueue } from "../../runtime/serialQueue";
import type { LeadershipEpoch } from "../../topology/member";
import {
  parseBinlogReaders,
  planExpiry,
  planStreamingUpkeep,
  SELECT_BINLOG_READERS_SQL,
  summariseBinlogReaders,
  type BinlogReaders,
} from "./readers";
import { listStreamingHashes } from "./streamingHashes";

/** A consumer that runs once a day counts as running. */
export const UNUSED_AFTER_MS = 25 * 3_600_000;
const POLL_INTERVAL_MS = 2_000;
const READ_INTERVAL_MS = 30_000;
const QUERY_TIMEOUT_MS = 10_000;

export interface BinlogWatcherDependencies extends Pick<
  ManagedMysqldOptions,
  "secrets" | "rootHosts" | "log" | "restrictsBinlogClients" | "fetchOtherMemberStatuses"
> {
  readonly session: () => Pick<MysqlSession, "query" | "batch">;
  /** Runs statements whose commits must be acknowledged. */
  readonly change: (statements: readonly string[]) => Promise<unknown>;
  /** Returns the term in which this member accepts writes, if it does. */
  readonly openTerm: () => LeadershipEpoch | undefined;
  /** Monotonic milliseconds. */
  readonly now: () => number;
}

interface Reading {
  readonly readers: BinlogReaders;
  readonly term: LeadershipEpoch | undefined;
  /** The password hashes that the streaming accounts should have. */
  readonly hashes: readonly string[];
  /** Unset if the next poll has to read the accounts again even without a new transaction. */
  readonly executedGtids: string | undefined;
  readonly atMs: number;
}

/** `readExecutedGtids` returns undefined while mysqld does not respond. */
export function watchBinlogReaders(
  server: MysqldServer,
  openTerm: () => LeadershipEpoch | undefined,
  readExecutedGtids: () => string | undefined,
): BinlogReaderWatcher {
  const session = () => server.session("binlogReaders");
  const watcher = new BinlogReaderWatcher({
    ...server.options,
    session,
    async change(statements) {
      await assertReplicasCanAcknowledge(server, session());
      await limitLockWaits(session()).batch(statements, QUERY_TIMEOUT_MS);
    },
    openTerm,
    now: () => performance.now(),
  });
  pollOnSharedTimer(() => {
    const executedGtids = readExecutedGtids();
    if (executedGtids !== undefined) void watcher.poll(executedGtids);
  }, POLL_INTERVAL_MS);
  return watcher;
}

export class BinlogReaderWatcher {
  private last: Reading | undefined;
  /** When each user whose direct access expires was last seen streaming here, or else was first watched. */
  private lastUseMs: ReadonlyMap<string, number> = new Map();
  private readonly serialise = createSerialQueue();
  private isPolling = false;

  constructor(private readonly dependencies: BinlogWatcherDependencies) {}

  /** Only a primary that has read the accounts reports them. */
  get accounts(): BinlogAccounts | undefined {
    const { openTerm, restrictsBinlogClients } = this.dependencies;
    const { last } = this;
    const isCurrent = last?.term !== undefined && last.term === openTerm();
    return isCurrent && restrictsBinlogClients?.() ? summariseBinlogReaders(last.readers) : undefined;
  }

  get streamingUsers(): string[] {
    return this.last?.readers.streaming.flatMap(({ owner }) => owner ?? []) ?? [];
  }

  get unusedUsers(): string[] | undefined {
    const nowMs = this.dependencies.now();
    const unused = [...this.lastUseMs].filter(([, atMs]) => nowMs - atMs >= UNUSED_AFTER_MS);
    return unused.length === 0 ? undefined : unused.map(([user]) => user);
  }

  /** Sends no statement to an idle server on which no access expires. Never rejects. */
  async poll(executedGtids: string): Promise<void> {
    if (this.isPolling) return;
    this.isPolling = true;
    await this.run(async () => {
      await this.noteStreams();
      if (await this.isDue(executedGtids)) await this.check(executedGtids);
    });
    this.isPolling = false;
  }

  private async isDue(executedGtids: string): Promise<boolean> {
    const { last } = this;
    const { openTerm, now } = this.dependencies;
    if (!last || last.term !== openTerm()) return true;
    if (String(await this.listHashes(last.readers)) !== String(last.hashes)) return true;
    const mayHaveWork = executedGtids !== last.executedGtids || this.unusedUsers !== undefined;
    return mayHaveWork && now() - last.atMs >= READ_INTERVAL_MS;
  }

  private async listHashes({ streaming }: BinlogReaders): Promise<readonly string[]> {
    return streaming.length === 0 ? [] : listStreamingHashes(await this.dependencies.secrets());
  }

  /** Call this after a change of accounts. Never rejects. */
  refresh(): Promise<void> {
    return this.run(() => this.check(undefined));
  }

  private async run(work: () => Promise<void>): Promise<void> {
    const isRestricted = this.dependencies.restrictsBinlogClients?.() === true;
    if (!isRestricted) [this.last, this.lastUseMs] = [undefined, new Map()];
    else
      await this.serialise(work).catch((error: unknown) => {
        if (this.last) this.last = { ...this.last, executedGtids: undefined };
        // Without an error number, mysqld did not respond because it is starting or has exited.
        if (isStatementRejected(error))
          this.dependencies.log("failed to check the accounts that can read the binary log", {
            error: getErrorMessage(error),
          });
      });
  }

  private async noteStreams(): Promise<void> {
    if (this.lastUseMs.size === 0) return;
    const { session, now } = this.dependencies;
    const sessions = (await session().query("SHOW PROCESSLIST", QUERY_TIMEOUT_MS)).map(parseProcesslistRow);
    const streaming = new Set(sessions.filter(isBinlogDumpThread).map(({ user }) => user));
    // A replica cluster has the same accounts, and its consumers cannot be seen from here.
    const mayBeInUse = (user: string): boolean => streaming.has(user) || streaming.has(LINK_USERNAME);
    this.lastUseMs = new Map(
      [...this.lastUseMs].map(([user, atMs]) => [user, mayBeInUse(user) ? now() : atMs]),
    );
  }

  private async check(executedGtids: string | undefined): Promise<void> {
    const { change, log } = this.dependencies;
    const before = this.last?.readers;
    const { readers, term, hashes } = await this.read(executedGtids);
    if (term === undefined) return;
    const unused = await this.findUsersUnusedEverywhere();
    const expired = readers.direct.filter(({ user, expires }) => expires && unused.includes(user));
    const statements = [...planStreamingUpkeep(readers, before, hashes), ...expired.flatMap(planExpiry)];
    if (statements.length === 0) return;
    await change(statements);
    if (expired.length > 0) log("revoked unused direct access to the binary log", { users: unused });
    await this.read(undefined);
  }

  private async read(executedGtids: string | undefined): Promise<Reading> {
    const { session, secrets, rootHosts, openTerm, now } = this.dependencies;
    const term = openTerm();
    const results = await session().batch(SELECT_BINLOG_READERS_SQL, QUERY_TIMEOUT_MS);
    const readers = parseBinlogReaders(results, await secrets(), rootHosts);
    const expiring = readers.direct.filter(({ expires }) => expires);
    this.lastUseMs = new Map(expiring.map(({ user }) => [user, this.lastUseMs.get(user) ?? now()]));
    const hasOrphan = readers.streaming.some(({ owner }) => owner === undefined);
    const hashes = await this.listHashes(readers);
    return (this.last = {
      readers,
      term,
      hashes,
      executedGtids: hasOrphan ? undefined : executedGtids,
      atMs: now(),
    });
  }

  /** A member that does not answer, or has an agent of 0.6.0, may have a consumer. */
  private async findUsersUnusedEverywhere(): Promise<readonly string[]> {
    const unused = this.unusedUsers ?? [];
    if (unused.length === 0) return [];
    const others = await this.dependencies.fetchOtherMemberStatuses?.().catch(() => undefined);
    return unused.filter((user) =>
      others?.every(({ unusedBinlogUsers }) => unusedBinlogUsers?.includes(user)),
    );
  }
}
