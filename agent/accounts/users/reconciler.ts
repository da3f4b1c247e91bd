/**
 * Keeps mysqld's accounts and databases as the controller declares them, while this member is the leader. It
 * compares them immediately and then periodically, so manual changes are reverted.
 */
import { getErrorMessage } from "../../../utils/errorMessage";
import { groupByKey } from "../../../utils/groupBy";
import type { AccountsInspection, AccountsInspectionRequest } from "../../../api/wire/accountsInspection";
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import type { DesiredAccounts } from "../../../api/wire/users";
import type { LeadershipEpoch } from "../../topology/member";
import { assertReplicasCanAcknowledge } from "../system/acknowledged";
import { hasForeignGrantTables } from "../../mysqld/credentials/foreignTables";
import type { MysqldServer } from "../../mysqld/server";
import { isStatementRejected } from "../../mysqld/connections/session";
import { pollOnSharedTimer } from "../../runtime/pollTimer";
import { createSerialQueue } from "../../runtime/serialQueue";
import { completeWithdrawals } from "../../mysqld/withdrawal/table";
import { limitLockWaits } from "../../mysqld/connections/briefLockWaits";
import { applyPlan, listStatements } from "./applyPlan";
import type { KeyedPlan } from "./resourcePlan";
import { DefinedObjectInspector, type DefinerFindings } from "./definedObjects";
import { detectAccountDrift, splitIntoBatches, type AccountDrift } from "./detectDrift";
import { PlanFailures } from "./failures";
import { inspectDeclaredAccounts } from "./inspect";
import { createPasswordLengthEnforcer } from "./passwordLength";
import { buildDeclaredResourceState, retainUnchangedResourceStates } from "./report";

const QUERY_TIMEOUT_MS = 60_000;
/** Dropping a database with many large tables takes long. */
const DATABASE_TIMEOUT_MS = 3_600_000;
/** Replicas need a moment to connect to a new primary. Locks and missing tables are checked as often. */
const RETRY_MS = 2_000;
/** A change that has no effect is attempted this many times before it is reported. */
const MAX_PASSES = 4;

/** Resources' statements are sent together, because a round trip costs as much as running them. */
const BATCH_SIZE = 10;

/** The later drop of a kept definer is not drift. */
const isFullyApplied = ({ changes, problem, shouldBeAbsent, definers = [] }: KeyedPlan): boolean =>
  changes.length === 0 && problem === undefined && !shouldBeAbsent && !definers.some(({ isKept }) => isKept);

interface Declaration {
  readonly desired: DesiredAccounts;
  readonly term: LeadershipEpoch;
}

/** The state of one comparison across its passes. */
interface Comparison {
  readonly declaration: Declaration;
  /** The resources that are not attempted again in this comparison. */
  readonly settled: Set<string>;
  /** The resources of failed batches, which are applied one statement at a time. */
  readonly isolated: Set<string>;
}

interface PassResult {
  /** The databases that are being changed in the background. */
  readonly busy: ReadonlySet<string>;
  /** Set in the last pass. */
  readonly findings: ReadonlyMap<string, DefinerFindings> | undefined;
}

export class DeclaredAccountsReconciler {
  private declaration: Declaration | undefined;
  private report: AccountsReport = { isComplete: false, users: [], databases: [] };
  private currentRun: Promise<void> | undefined;
  /** The digest of each fully applied resource, until its spec changes. A difference in MySQL is a manual change. */
  private readonly appliedDigests = new Map<string, string>();
  private readonly enforcePasswordLength: ReturnType<typeof createPasswordLengthEnforcer>;
  private readonly corrections = new Map<string, NonNullable<DeclaredObjectState["corrected"]>>();
  private readonly failures = new PlanFailures();
  private readonly definedObjects = new DefinedObjectInspector();
  /** Existing databases are changed in the background, so that they never hold up an account. */
  private readonly changingDatabases = new Set<string>();
  private readonly databaseQueue = createSerialQueue();
  /** The digests of the databases whose change has run. If it had no effect, the next drift check repeats it. */
  private readonly attemptedDatabases = new Map<string, string | undefined>();
  /** An interrupted comparison, here or on the previous primary, can leave withdrawals pending. */
  private mayHavePendingWithdrawals = true;
  private isRunRequested = false;
  private isCheckingWaits = false;

  /**
   * @param openTerm returns the term in which mysqld is writable, if it is
   * @param onChanged is awaited before changes are reported as complete
   */
  constructor(
    private readonly server: MysqldServer,
    private readonly openTerm: () => LeadershipEpoch | undefined,
    private readonly onChanged: () => Promise<void> = () => Promise.resolve(),
  ) {
    this.enforcePasswordLength = createPasswordLengthEnforcer(server);
    server.getDeclaredAccounts = () =>
      this.declaration?.term === this.openTerm() ? this.declaration?.desired : undefined;
    setInterval(() => {
      this.attemptedDatabases.clear();
      void this.reconcile();
    }, server.limits.driftCheckMs).unref();
    pollOnSharedTimer(() => void this.checkWaits(), RETRY_MS);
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
    this.failures.retain(new Map());
    this.mayHavePendingWithdrawals = true;
  }

  /** Only one run is active at a time. A request that arrives during a run is handled next. */
  private async reconcile(): Promise<void> {
    this.resetIfTermEnded();
    const { declaration } = this;
    this.isRunRequested = this.currentRun !== undefined;
    if (declaration === undefined || this.isRunRequested) return;
    this.currentRun = this.compare(declaration).catch((error: unknown) => this.onError(declaration, error));
    await this.currentRun;
    this.currentRun = undefined;
    if (this.isRunRequested) void this.reconcile();
  }

  private onError(declaration: Declaration, error: unknown): void {
    const waitsFor = getErrorMessage(error).slice(0, 500);
    this.server.options.log("failed to reconcile the declared accounts and databases", { error: waitsFor });
    if (this.declaration === declaration) this.report = { ...this.report, waitsFor };
    this.mayHavePendingWithdrawals = true;
    setTimeout(() => void this.reconcile(), RETRY_MS).unref();
  }

  /** Starts a run when a lock has been released or an awaited table exists. Otherwise it sends no statement. */
  private async checkWaits(): Promise<void> {
    if (this.declaration === undefined || this.currentRun !== undefined || this.isCheckingWaits) return;
    this.isCheckingWaits = true;
    const isDue = await this.failures.hasProgress(this.server.session("declared")).catch(() => false);
    this.isCheckingWaits = false;
    if (isDue) await this.reconcile();
  }

  /** @throws errors that affect all resources. */
  private async prepareComparison(declaration: Declaration): Promise<void> {
    const session = this.server.session("declared");
    if (this.server.withdrawals.copy?.isPending) throw new Error("the copied accounts are not locked yet");
    await this.enforcePasswordLength(declaration.desired.policy?.minLength);
    if (await hasForeignGrantTables(this.server, session))
      throw new Error("the grant tables were imported from another server; restart mysqld to repair them");
    if (this.mayHavePendingWithdrawals && (await completeWithdrawals(limitLockWaits(session))))
      await this.server.withdrawals.enforce();
    this.mayHavePendingWithdrawals = false;
  }

  /** @throws errors that affect all resources. */
  private async compare(declaration: Declaration): Promise<void> {
    await this.prepareComparison(declaration);
    const session = this.server.session("declared");
    const comparison: Comparison = { declaration, settled: new Set(), isolated: new Set() };
    const isWanted = (): boolean => this.declaration === declaration;
    for (let pass = 1; ; pass += 1) {
      // The drift of a database that changes meanwhile is already out of date.
      const busy = new Set(this.changingDatabases);
      const drift = await detectAccountDrift(this.server, session, declaration.desired);
      if (!isWanted()) return;
      this.forgetChangedSpecs(drift);
      const changed = drift.orderedPlans.filter(({ changes }) => changes.length > 0);
      const changedDigests = new Map(changed.map(({ key }) => [key, drift.digests.get(key)]));
      this.failures.retain(changedDigests);
      for (const [key, digest] of this.attemptedDatabases)
        if (changedDigests.get(key) === digest) comparison.settled.add(key);
        else this.attemptedDatabases.delete(key);
      const pending = changed.filter(
        (plan) =>
          !comparison.settled.has(plan.key) && !busy.has(plan.key) && !this.failures.isWaitingForLock(plan),
      );
      const isLastPass = pending.length === 0 || pass > MAX_PASSES;
      const findings = isLastPass ? await this.finishPasses(drift, pass, isWanted) : undefined;
      if (!isWanted()) return;
      this.updateReport(declaration.desired, drift, { busy, findings });
      if (isLastPass) return;
      if (pass === 1) pending.forEach((one) => this.recordCorrection(one, drift));
      await this.applyPlans(pending, drift, comparison);
    }
  }

  private async finishPasses(
    drift: AccountDrift,
    passes: number,
    isWanted: () => boolean,
  ): Promise<PassResult["findings"]> {
    if (passes > 1) await this.onChanged();
    return this.definedObjects.inspect(this.server.session("declared"), drift.users, { ...drift, isWanted });
  }

  private updateReport(
    { revision }: DesiredAccounts,
    { users, databases, digests }: AccountDrift,
    { busy, findings }: PassResult,
  ): void {
    const isLastPass = findings !== undefined;
    const { cluster } = this.server.options;
    const earlier = groupByKey(this.report.users, ({ owner }) => owner);
    const state = (plan: KeyedPlan): DeclaredObjectState[] => {
      const { key, owner, definers = [] } = plan;
      const failure = this.failures.get(key);
      // The objects of an account are examined in the last pass, and a waiting grant is attempted in every run.
      if (!isLastPass && !plan.isDatabase && (definers.length > 0 || failure))
        return earlier.get(owner) ?? [];
      const found = buildDeclaredResourceState(plan, {
        failure,
        cluster,
        isFinal: isLastPass && !busy.has(key),
      });
      if (found === undefined) return [];
      if (isFullyApplied(plan)) this.appliedDigests.set(key, digests.get(key) ?? "");
      const corrected = this.corrections.get(key);
      return [{ ...found, ...findings?.get(key), ...(corrected && { corrected }) }];
    };
    this.report = {
      revision,
      isComplete: (isLastPass && busy.size === 0) || this.report.isComplete,
      users: users.flatMap(state),
      databases: databases.flatMap(state),
    };
  }

  /** A spec that is only partly applied changes MySQL too, so a return to the earlier spec is not drift. */
  private forgetChangedSpecs({ digests }: AccountDrift): void {
    for (const [key, digest] of this.appliedDigests)
      if (digests.get(key) !== digest) this.appliedDigests.delete(key);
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

  /** Withdrawals go first. @throws if mysqld does not respond or too few replicas can acknowledge. */
  private async applyPlans(
    plans: readonly KeyedPlan[],
    { digests }: AccountDrift,
    comparison: Comparison,
  ): Promise<void> {
    const { declaration, settled, isolated } = comparison;
    const session = this.server.session("declared");
    const withdraws = ({ changes }: KeyedPlan): boolean => changes.some((change) => change.withdraws);
    const isSingle = (plan: KeyedPlan): boolean =>
      isolated.has(plan.key) || this.failures.get(plan.key) !== undefined;
    const inline = plans.filter((plan) => plan.existingDatabase === undefined);
    const groups = groupByKey(inline, (plan) =>
      withdraws(plan) ? "first" : isSingle(plan) ? "last" : "batched",
    );
    const applyEach = async (group: "first" | "last"): Promise<void> => {
      for (const plan of groups.get(group) ?? []) {
        if (this.declaration !== declaration) return;
        const isNewFailure = this.failures.get(plan.key) === undefined;
        const apply = () => this.applyOne("declared", plan, digests.get(plan.key));
        const setsPassword = plan.changes.some((change) => change.setsPassword);
        await (setsPassword ? this.server.serialisePasswordChange(apply) : apply());
        // A new failure is retried once, because another resource may since have created a role.
        if (this.failures.get(plan.key) && !isNewFailure) settled.add(plan.key);
      }
    };
    await applyEach("first");
    for (const batch of splitIntoBatches(groups.get("batched") ?? [], BATCH_SIZE)) {
      if (this.declaration !== declaration) return;
      await assertReplicasCanAcknowledge(this.server, session);
      const statements = batch.flatMap(({ changes }) => changes.flatMap(listStatements));
      await limitLockWaits(session)
        .batch(statements, QUERY_TIMEOUT_MS)
        .catch((error: unknown) => {
          if (!isStatementRejected(error)) throw error;
          // Some statements have run, so the next pass plans the rest.
          for (const { key } of batch) isolated.add(key);
        });
    }
    await applyEach("last");
    for (const plan of plans.filter((one) => one.existingDatabase !== undefined))
      this.changeDatabase(plan, digests.get(plan.key), declaration);
  }

  /** @throws if mysqld does not respond or too few replicas can acknowledge. */
  private async applyOne(purpose: string, plan: KeyedPlan, digest: string | undefined): Promise<void> {
    const session = this.server.session(purpose);
    await assertReplicasCanAcknowledge(this.server, session);
    const failure = await applyPlan(limitLockWaits(session), plan, {
      limitMs: plan.isDatabase ? DATABASE_TIMEOUT_MS : QUERY_TIMEOUT_MS,
      // The guard's next poll repeats this if it fails.
      onWithdrawn: () => this.server.withdrawals.enforce().catch(() => undefined),
    });
    this.failures.record(plan.key, digest, failure);
  }

  private changeDatabase(plan: KeyedPlan, digest: string | undefined, declaration: Declaration): void {
    this.changingDatabases.add(plan.key);
    void this.databaseQueue(async () => {
      this.resetIfTermEnded();
      try {
        if (this.declaration !== declaration) return;
        await this.applyOne("declaredDatabases", plan, digest);
        if (!this.failures.isWaitingForLock(plan)) this.attemptedDatabases.set(plan.key, digest);
      } finally {
        this.changingDatabases.delete(plan.key);
      }
    }).then(
      () => this.reconcile(),
      (error: unknown) => this.onError(declaration, error),
    );
  }
}
