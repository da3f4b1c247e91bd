/**
 * Keeps mysqld's accounts and databases as the controller declares them, while this member is the leader. It
 * compares them immediately and then periodically, so manual changes are reverted.
 */
import { quoteStringList } from "../../../api/mysql/quote";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { AccountsInspection, AccountsInspectionRequest } from "../../../api/wire/accountsInspection";
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import type { DesiredAccounts } from "../../../api/wire/users";
import type { LeadershipEpoch } from "../../topology/member";
import { assertReplicasCanAcknowledge } from "../system/acknowledged";
import { hasForeignGrantTables } from "../../mysqld/credentials/foreignTables";
import type { MysqldServer } from "../../mysqld/server";
import {
  getMysqlErrorNumber,
  killMysqlConnection,
  type MysqlSession,
} from "../../mysqld/connections/session";
import { type KeyedPlan, detectAccountDrift, type AccountDrift } from "./detectDrift";
import { inspectDeclaredAccounts } from "./inspect";
import { createPasswordLengthEnforcer } from "./passwordLength";
import { buildDeclaredResourceState, retainUnchangedResourceStates } from "./report";

/** Long enough for a DROP DATABASE that waits for a transaction. */
const QUERY_TIMEOUT_MS = 60_000;
const KILL_TIMEOUT_MS = 10_000;
/** Replicas need a moment to connect to a new primary. */
const RETRY_MS = 2_000;
/** A change that has no effect is attempted this many times before it is reported. */
const MAX_PASSES = 3;

/** Resources' statements are sent together, because a round trip costs as much as running them. */
const BATCH_SIZE = 10;
/** Errors from repeating CREATE USER, DROP USER, CREATE DATABASE, DROP DATABASE or REVOKE. */
const ALREADY_APPLIED_ERRORS: readonly number[] = [1396, 1007, 1008, 1141, 1147, 1403];

interface Declaration {
  readonly desired: DesiredAccounts;
  readonly term: LeadershipEpoch;
}

export class DeclaredAccountsReconciler {
  private declaration: Declaration | undefined;
  private report: AccountsReport = { isComplete: false, users: [], databases: [] };
  private currentRun: Promise<void> | undefined;
  /** The digest of each resource when it was last fully applied. Any later difference is a manual change. */
  private readonly appliedDigests = new Map<string, string>();
  private readonly enforcePasswordLength: ReturnType<typeof createPasswordLengthEnforcer>;
  private readonly corrections = new Map<string, NonNullable<DeclaredObjectState["corrected"]>>();

  /** @param openTerm returns the term in which mysqld is writable, if it is */
  constructor(
    private readonly server: MysqldServer,
    private readonly openTerm: () => LeadershipEpoch | undefined,
  ) {
    this.enforcePasswordLength = createPasswordLengthEnforcer(server);
    setInterval(() => void this.reconcile(), server.limits.driftCheckMs).unref();
  }

  /** Returns an error message if this member is not the writable leader. */
  setDesiredState(desired: DesiredAccounts): string | undefined {
    const term = this.openTerm();
    if (term === undefined) return "this member is not the primary, or is not writable yet";
    this.resetIfTermEnded();
    const known = retainUnchangedResourceStates(this.report, this.declaration?.desired, desired);
    this.declaration = { desired, term };
    this.report = { revision: desired.revision, isComplete: false, ...known };
    void this.reconcile();
    return undefined;
  }

  /** The report is empty once this agent is no longer the leader. */
  current(): AccountsReport {
    this.resetIfTermEnded();
    return this.report;
  }

  async inspect(request: AccountsInspectionRequest): Promise<AccountsInspection> {
    // The term outlasts a switchover between sites, and an old declaration must not apply after a failback.
    this.resetIfTermEnded();
    const isWritable = this.openTerm() !== undefined;
    return { isWritable, ...(await inspectDeclaredAccounts(this.server, request)) };
  }

  private resetIfTermEnded(): void {
    if (this.declaration === undefined || this.declaration.term === this.openTerm()) return;
    this.declaration = undefined;
    this.report = { isComplete: false, users: [], databases: [] };
    this.appliedDigests.clear();
    this.corrections.clear();
  }

  /** Only one run is active at a time. A declaration that arrives during a run is handled next. */
  private async reconcile(): Promise<void> {
    this.resetIfTermEnded();
    const { declaration } = this;
    if (declaration === undefined || this.currentRun !== undefined) return;
    this.currentRun = this.compare(declaration).catch((error: unknown) => {
      const waitsFor = getErrorMessage(error).slice(0, 500);
      this.server.options.log("failed to reconcile the declared accounts and databases", { error: waitsFor });
      if (this.declaration === declaration) this.report = { ...this.report, waitsFor };
      setTimeout(() => void this.reconcile(), RETRY_MS).unref();
    });
    await this.currentRun;
    this.currentRun = undefined;
    if (this.declaration !== declaration) void this.reconcile();
  }

  /** @throws errors that affect all resources. */
  private async compare(declaration: Declaration): Promise<void> {
    const session = this.server.session("declared");
    await this.enforcePasswordLength(declaration.desired.policy?.minLength);
    if (await hasForeignGrantTables(this.server, session))
      throw new Error("the grant tables were imported from another server; restart mysqld to repair them");
    const errors = new Map<string, string>();
    for (let pass = 1; ; pass += 1) {
      const drift = await detectAccountDrift(this.server, session, declaration.desired);
      if (this.declaration !== declaration) return;
      const pending = drift.orderedPlans.filter(({ key, changes }) => changes.length > 0 && !errors.has(key));
      const isLastPass = pending.length === 0 || pass > MAX_PASSES;
      this.updateReport(declaration.desired, drift, { errors, isLastPass });
      if (isLastPass) return;
      if (pass === 1) pending.forEach((one) => this.recordCorrection(one, drift));
      for (let from = 0; from < pending.length; from += BATCH_SIZE) {
        if (this.declaration !== declaration) return;
        const batch = pending.slice(from, from + BATCH_SIZE);
        await this.applyBatch(session, batch, errors);
        const dropped = batch.flatMap(({ changes }) => changes.flatMap((change) => change.droppedUser ?? []));
        await killOrphanedSessions(session, dropped);
      }
      // Retry once, because another resource may since have created a dependency such as a role.
      if (pass === 1) errors.clear();
    }
  }

  private updateReport(
    { revision }: DesiredAccounts,
    { users, databases, digests }: AccountDrift,
    { errors, isLastPass }: { readonly errors: ReadonlyMap<string, string>; readonly isLastPass: boolean },
  ): void {
    const state = (decision: KeyedPlan): DeclaredObjectState[] => {
      const { key } = decision;
      const found = buildDeclaredResourceState(decision, { errorMessage: errors.get(key), isLastPass });
      if (found === undefined) return [];
      if (found.state === "applied") this.appliedDigests.set(key, digests.get(key) ?? "");
      const corrected = this.corrections.get(key);
      return [{ ...found, ...(corrected && { corrected }) }];
    };
    this.report = {
      revision,
      isComplete: isLastPass || this.report.isComplete,
      users: users.flatMap(state),
      databases: databases.flatMap(state),
    };
  }

  /** Records drift in a resource that was fully applied and has not changed since. */
  private recordCorrection({ key, changes }: KeyedPlan, { digests }: AccountDrift): void {
    if (this.appliedDigests.get(key) !== digests.get(key)) return;
    this.appliedDigests.delete(key); // Report it once, however many attempts it takes.
    const what = [...new Set(changes.map((change) => change.description))].join("; ").slice(0, 500);
    this.corrections.set(key, { at: new Date().toISOString(), what });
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
  private async applyBatch(
    session: MysqlSession,
    pending: readonly KeyedPlan[],
    errors: Map<string, string>,
  ): Promise<void> {
    await assertReplicasCanAcknowledge(this.server, session);
    const statements = pending.flatMap(({ changes }) => changes.map(({ sql }) => sql));
    try {
      await session.batch(statements, QUERY_TIMEOUT_MS);
    } catch (error) {
      if (getMysqlErrorNumber(error) === undefined) throw error;
      for (const one of pending) await this.applyIndividually(session, one, errors);
    }
  }

  private async applyIndividually(
    session: MysqlSession,
    { key, changes }: KeyedPlan,
    errors: Map<string, string>,
  ): Promise<void> {
    for (const { sql, description } of changes)
      try {
        await session.query(sql, QUERY_TIMEOUT_MS);
      } catch (error) {
        const number = getMysqlErrorNumber(error);
        if (number === undefined) throw error;
        // Statements before the rejected one have already run in the batch.
        if (!errors.has(key) && !ALREADY_APPLIED_ERRORS.includes(number))
          errors.set(key, `MySQL rejected a change (${description}): ${getErrorMessage(error)}`);
      }
  }
}

/**
 * Kills the connections of those `users` that have no account left for any host. MySQL would keep them open
 * with all their privileges.
 */
async function killOrphanedSessions(session: MysqlSession, users: readonly string[]): Promise<void> {
  if (users.length === 0) return;
  const all = quoteStringList(users);
  const [accounts = [], connections = []] = await session.batch(
    [
      `SELECT user user FROM mysql.user WHERE user IN (${all})`,
      `SELECT id id, user user FROM information_schema.processlist WHERE user IN (${all})`,
    ],
    KILL_TIMEOUT_MS,
  );
  const orphans = connections.filter(({ user }) => !accounts.some((one) => one["user"] === user));
  for (const { id } of orphans)
    await killMysqlConnection((sql) => session.query(sql, KILL_TIMEOUT_MS), Number(id));
}
