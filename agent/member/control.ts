/** The interfaces through which the agent uses a member's mysqld outside the Raft core. */
import type { AccountsInspection, AccountsInspectionRequest } from "../../api/wire/accountsInspection";
import type { AccountsReport } from "../../api/wire/accountsReport";
import type { SourceClusterIntent, WriterRoleResponse, WriterRoleRequest } from "../../api/wire/site";
import type { DesiredAccounts } from "../../api/wire/users";
import type { WithdrawalsResponse } from "../../api/wire/withdrawals";
import type { FetchWithdrawals } from "../mysqld/withdrawal/guard";
import type { ExplainResult } from "../mysqld/explain";
import type { UpgradeChecker } from "../mysqld/lifecycle/upgradeCheck";
import type { SqlRow } from "../mysqld/connections/session";
import type { AuthCacheWarmer } from "../accounts/users/logins/authCacheWarmer";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import type { LongTransactionSummary } from "../mysqld/clients/longTransactions";
import type { StaleReaderGate } from "../mysqld/clients/staleReaders";
import type { PodLogSettings } from "../supervisor/logFormat";
import type { ReplicationLinkSession } from "../replicaCluster/linkClient";

/** A member's settings that are independent of its Raft role. */
export interface MemberSettingsControl {
  /**
   * Sets the options that MySQL accepts without a restart, in the background if mysqld is running and again
   * after each start. The snapshot reports the result.
   */
  applyOnlineConfig(config: Readonly<Record<string, string>>): void;
  setRootAccess(access: { readonly remote: boolean }): void;
  /** As the primary, enables the scheduled events that restores have put under these holds. */
  releaseEvents(holds: readonly string[]): void;
  /** Takes effect at this member's next promotion. A current primary is not changed. */
  setReadOnly(readOnly: boolean): void;
  /** Sets which cluster the data belongs to, and which cluster it replicates from (agent/replicaCluster). */
  setSite(site: SiteIntent): void;
  setStopped(stopped: boolean): void;
  /** Includes connections that end before the login. @throws if mysqld does not respond */
  countRejectedLogins(): Promise<number>;
  /** Returns the time until the supervisor of a terminating pod kills mysqld. */
  getShutdownRemainingMs(): number;
  /** Starts the next agent from this bundle. @throws Error with the supervisor's reason */
  tryBundle(path: string): Promise<void>;
  readBundleRejection(): Promise<string | undefined>;
}

export interface ReplicationDelayControl {
  /**
   * Sets the replication delay of a delayed read replica, or 0 for none. It is applied now if the member is
   * replicating, and whenever it follows a primary.
   */
  setDelay(delayMs: number): void;
  /** Delays every commit by `delayMs`. Undefined restores the user's setting. */
  throttleCommits(delayMs: number | undefined): void;
}

export interface SiteIntent {
  /** This cluster's id, followed by the ids that it had before recoveries. */
  readonly clusterIds: readonly string[];
  /** The remote cluster that this one replicates from, if any. */
  readonly sourceCluster?: SourceClusterIntent;
}

/** Moves the writer role between two clusters that hold the same data. */
export interface SiteSwitchoverPort {
  /** @throws if the request is rejected or mysqld does not respond */
  handleSiteRequest(request: WriterRoleRequest): Promise<WriterRoleResponse>;
  /** @throws Error if there is no replication link or it does not respond */
  openLink(): Promise<ReplicationLinkSession>;
}

export interface SqlBatchRunner {
  /**
   * Returns the rows of each statement. Locks persist between calls, because the session is the same.
   * @throws the server's error, or a timeout after which the statement is killed
   */
  runBatch(statements: readonly string[], limitMs: number): Promise<readonly (readonly SqlRow[])[]>;
}

/** Serves the query logs, the statement statistics, data verification and the disk test. */
export interface MysqldDiagnosticsPort {
  readonly verificationSession: SqlBatchRunner;
  readonly diagnosticsSession: SqlBatchRunner;
  /** A session that stays open anyway, for frequent quick queries that would otherwise need a login each. */
  readonly persistentSession: SqlBatchRunner;
  /** Returns the execution plan of an application statement. Never rejects. */
  explain(statement: string, database: string | undefined): Promise<ExplainResult>;
  listOwnUsers(): Promise<readonly string[]>;
  /** The users that had a streaming account when the accounts were last read. It waits for no lock. */
  listStreamingUsers(): readonly string[];
  /** Whether the agent itself opened this connection under the user's name. */
  isExcludedLogin(id: number, user: string): boolean;
  /** Sets the format of the pod's log. Never rejects. */
  setLogFormat(settings: PodLogSettings): Promise<void>;
  /** Starts a write test of the data volume, unless one ran recently. The snapshot reports the result. */
  testDisk(): void;
}

export interface DeclaredAccountsPort extends Pick<AuthCacheWarmer, "addPasswords"> {
  /** Enforces them while this member is the primary. Returns the reason if the request is rejected. */
  setDesiredAccounts(desired: DesiredAccounts): string | undefined;
  getAccountsReport(): AccountsReport;
  inspectAccounts(request: AccountsInspectionRequest): Promise<AccountsInspection>;
  /** @throws Error if mysqld does not respond */
  listWithdrawals(after: number): Promise<WithdrawalsResponse>;
  followWithdrawals(fetchFromPrimary: FetchWithdrawals): void;
  /** Never rejects. */
  recordProxy(address: string): Promise<void>;
  /** Returns the addresses of the proxies through which some account is refused. */
  listRefusedProxies(): readonly string[];
}

export interface MysqldProcessControl {
  readonly staleReaders: Pick<StaleReaderGate, "refuse" | "admit" | "createEviction">;
  /** The watchdog stops a writable mysqld if the lease is not renewed. Resolves once in effect. */
  setWatchdogArmed(armed: boolean): Promise<void>;
  /**
   * Stops mysqld permanently: gracefully if it is fenced and no commit is waiting, and otherwise with
   * SIGKILL. `limitMs` defaults to the rest of the pod's shutdown time.
   */
  stop(options: { readonly clean: boolean; readonly limitMs?: number }): Promise<void>;
  /** Includes locks that a switchover would interrupt. @throws Error if mysqld does not respond */
  findLongTransactions(): Promise<LongTransactionSummary | undefined>;
  /** A snapshot for status pages; never for decisions of the core. */
  snapshot(): MysqldSnapshot;
}

/** Everything that the agent needs from a member's mysqld, in any topology. */
export type MemberMysqld = MemberSettingsControl &
  DeclaredAccountsPort &
  MysqldDiagnosticsPort &
  SiteSwitchoverPort &
  UpgradeChecker &
  MysqldProcessControl;
