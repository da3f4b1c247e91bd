/**
 * Keeps mysqld's accounts and databases as the controller declares them, while this member is the leader. It
 * compares them immediately and then periodically, so manual changes are reverted.
 */
import { escape } from "mysql2";
import { errorText } from "../../api/kinds/errorText";
import type { AccountsReport, DeclaredState } from "../../api/wire/accountsReport";
import type { WantedAccounts } from "../../api/wire/users";
import type { Epoch } from "../topology/member";
import { assertAcknowledged } from "../systemAccounts/acknowledged";
import { hasForeignTables } from "../mysqld/foreignTables";
import type { Server } from "../mysqld/server";
import { errorNumber, killOther, type Session } from "../mysqld/session";
import type { Decision } from "./decide";
import { look, type Looked } from "./look";
import { lengthKeeper } from "./passwordLength";
import { stateOf, stillTrue } from "./report";

/** Long enough for a DROP DATABASE that waits for a transaction. */
const LIMIT_MS = 60_000;
const KILL_TIMEOUT_MS = 10_000;
/** Replicas need a moment to connect to a new primary. */
const RETRY_MS = 2_000;
/** A change that has no effect is attempted this many times before it is reported. */
const PASSES = 3;

/**
 * The statements of this many resources are sent together, because a round trip costs as much as running
 * them.
 */
const TOGETHER = 10;
/** Errors from repeating CREATE USER, DROP USER, CREATE DATABASE, DROP DATABASE or REVOKE. */
const DONE: readonly number[] = [1396, 1007, 1008, 1141, 1147, 1403];

type Keyed = Decision & { readonly key: string };

interface Held {
  readonly wanted: WantedAccounts;
  readonly term: Epoch;
}

export class DeclaredAccounts {
  private held: Held | undefined;
  private report: AccountsReport = { isComplete: false, users: [], databases: [] };
  private looking: Promise<void> | undefined;
  /** The digest of each resource when it was last fully applied. Any later difference is a manual change. */
  private readonly applied = new Map<string, string>();
  private readonly keepLength: ReturnType<typeof lengthKeeper>;
  private readonly corrected = new Map<string, NonNullable<DeclaredState["corrected"]>>();

  /** @param openTerm returns the term in which mysqld is writable, if it is */
  constructor(
    private readonly server: Server,
    private readonly openTerm: () => Epoch | undefined,
  ) {
    this.keepLength = lengthKeeper(server);
    setInterval(() => void this.lookOnce(), server.limits.declaredMs).unref();
  }

  /** Returns an error message if this member is not the writable leader. */
  take(wanted: WantedAccounts): string | undefined {
    const term = this.openTerm();
    if (term === undefined) return "this member is not the primary, or is not writable yet";
    this.forgetOld();
    const known = stillTrue(this.report, this.held?.wanted, wanted);
    this.held = { wanted, term };
    this.report = { revision: wanted.revision, isComplete: false, ...known };
    void this.lookOnce();
    return undefined;
  }

  /** The report is empty once this agent is no longer the leader. */
  current(): AccountsReport {
    this.forgetOld();
    return this.report;
  }

  private forgetOld(): void {
    if (this.held === undefined || this.held.term === this.openTerm()) return;
    this.held = undefined;
    this.report = { isComplete: false, users: [], databases: [] };
    this.applied.clear();
    this.corrected.clear();
  }

  /** Only one run is active at a time. A declaration that arrives during a run is handled next. */
  private async lookOnce(): Promise<void> {
    this.forgetOld();
    const { held } = this;
    if (held === undefined || this.looking !== undefined) return;
    this.looking = this.compare(held).catch((error: unknown) => {
      const waitsFor = errorText(error).slice(0, 500);
      this.server.options.log("failed to reconcile the declared accounts and databases", { error: waitsFor });
      if (this.held === held) this.report = { ...this.report, waitsFor };
      setTimeout(() => void this.lookOnce(), RETRY_MS).unref();
    });
    await this.looking;
    this.looking = undefined;
    if (this.held !== held) void this.lookOnce();
  }

  /** @throws errors that affect all resources. */
  private async compare(held: Held): Promise<void> {
    const session = this.server.session("declared");
    await this.keepLength(held.wanted.policy?.minLength);
    if (await hasForeignTables(this.server, session))
      throw new Error("the grant tables were imported from another server; restart mysqld to repair them");
    const failed = new Map<string, string>();
    for (let pass = 1; ; pass += 1) {
      const looked = await look(this.server, session, held.wanted);
      if (this.held !== held) return;
      const open = looked.all.filter(({ key, changes }) => changes.length > 0 && !failed.has(key));
      const isLast = open.length === 0 || pass > PASSES;
      this.tell(held.wanted, looked, { failed, isLast });
      if (isLast) return;
      if (pass === 1) open.forEach((one) => this.noteCorrection(one, looked));
      for (let from = 0; from < open.length; from += TOGETHER) {
        if (this.held !== held) return;
        const some = open.slice(from, from + TOGETHER);
        await this.carryOut(session, some, failed);
        const dropped = some.flatMap(({ changes }) => changes.flatMap((change) => change.dropped ?? []));
        await killOrphanedSessions(session, dropped);
      }
      // Retry once, because another resource may since have created a dependency such as a role.
      if (pass === 1) failed.clear();
    }
  }

  private tell(
    { revision }: WantedAccounts,
    { users, databases, digests }: Looked,
    { failed, isLast }: { readonly failed: ReadonlyMap<string, string>; readonly isLast: boolean },
  ): void {
    const state = (decision: Keyed): DeclaredState[] => {
      const { key } = decision;
      const found = stateOf(decision, { failed: failed.get(key), isLast });
      if (found === undefined) return [];
      if (found.state === "applied") this.applied.set(key, digests.get(key) ?? "");
      const corrected = this.corrected.get(key);
      return [{ ...found, ...(corrected && { corrected }) }];
    };
    this.report = {
      revision,
      isComplete: isLast || this.report.isComplete,
      users: users.flatMap(state),
      databases: databases.flatMap(state),
    };
  }

  /** Records drift in a resource that was fully applied and has not changed since. */
  private noteCorrection({ key, changes }: Keyed, { digests }: Looked): void {
    if (this.applied.get(key) !== digests.get(key)) return;
    this.applied.delete(key); // Report it once, however many attempts it takes.
    const what = [...new Set(changes.map((change) => change.what))].join("; ").slice(0, 500);
    this.corrected.set(key, { at: new Date().toISOString(), what });
    this.server.options.log("reverting a manual change to a declared account or database", {
      object: key,
      what,
    });
  }

  /**
   * Runs all statements in one round trip. If MySQL rejects one, they are rerun individually so that the rest
   * still apply.
   * @throws if mysqld does not respond or too few replicas can acknowledge.
   */
  private async carryOut(
    session: Session,
    open: readonly Keyed[],
    failed: Map<string, string>,
  ): Promise<void> {
    await assertAcknowledged(this.server, session);
    const statements = open.flatMap(({ changes }) => changes.map(({ sql }) => sql));
    try {
      await session.batch(statements, LIMIT_MS);
    } catch (error) {
      if (errorNumber(error) === undefined) throw error;
      for (const one of open) await this.carryOutSingly(session, one, failed);
    }
  }

  private async carryOutSingly(
    session: Session,
    { key, changes }: Keyed,
    failed: Map<string, string>,
  ): Promise<void> {
    for (const { sql, what } of changes)
      try {
        await session.query(sql, LIMIT_MS);
      } catch (error) {
        const number = errorNumber(error);
        if (number === undefined) throw error;
        // Statements before the rejected one have already run in the batch.
        if (!failed.has(key) && !DONE.includes(number))
          failed.set(key, `MySQL rejected a change (${what}): ${errorText(error)}`);
      }
  }
}

/**
 * Kills the connections of those `users` that have no account left for any host. MySQL would keep them open
 * with all their privileges.
 */
async function killOrphanedSessions(session: Session, users: readonly string[]): Promise<void> {
  if (users.length === 0) return;
  const all = users.map((user) => escape(user)).join(", ");
  const [accounts = [], connections = []] = await session.batch(
    [
      `SELECT user user FROM mysql.user WHERE user IN (${all})`,
      `SELECT id id, user user FROM information_schema.processlist WHERE user IN (${all})`,
    ],
    KILL_TIMEOUT_MS,
  );
  const orphans = connections.filter(({ user }) => !accounts.some((one) => one["user"] === user));
  for (const { id } of orphans) await killOther((sql) => session.query(sql, KILL_TIMEOUT_MS), Number(id));
}
