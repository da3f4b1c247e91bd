/** The interfaces through which the agent uses a member's mysqld outside the Raft core. */
import type { AccountsReport } from "../../api/wire/accountsReport";
import type { FollowedSite, SiteAnswer, SiteRequest } from "../../api/wire/site";
import type { WantedAccounts } from "../../api/wire/users";
import type { Planned } from "../mysqld/explain";
import type { GonePort } from "../mysqld/gone";
import type { Row } from "../mysqld/session";
import type { LoginsPort } from "../users/logins/keeper";
import type { MysqlPort } from "./port";
import type { OutputSettings } from "../supervisor/printed";
import type { LinkSession } from "../site/askLink";

/** Sets the options that MySQL accepts without a restart. */
export interface OnlineConfig {
  /**
   * Sets the options in the background if mysqld is running, and again after each start. The snapshot reports
   * the result.
   */
  applyOnlineConfig(config: Readonly<Record<string, string>>): void;
}

/** A member's settings that are independent of its Raft role. */
export interface MemberControl {
  /** Whether root may log in from the network. */
  setRootAccess(access: { readonly remote: boolean }): void;
  /** Takes effect at this member's next promotion. A current primary is not changed. */
  setReadOnly(readOnly: boolean): void;
  /** Sets which cluster the data belongs to, and which cluster it replicates from (agent/site). */
  setSite(site: SiteIntent): void;
  /** Sets whether the whole cluster is being stopped. */
  setStopped(stopped: boolean): void;
  /** Starts the next agent from this bundle. @throws Error with the supervisor's reason */
  tryBundle(path: string): Promise<void>;
  /** Why the last bundle that was sent is not in use. */
  refusedBundle(): Promise<string | undefined>;
}

export interface DelayControl {
  /**
   * Sets the replication delay of a delayed read replica, or 0 for none. It is applied now if the member is
   * replicating, and whenever it follows a primary.
   */
  setDelay(delayMs: number): void;
  /** Delays every commit by `delayMs`. Undefined restores the user's setting. */
  slowCommits(delayMs: number | undefined): void;
}

export interface SiteIntent {
  /** This cluster's id, followed by the ids that it had before recoveries. */
  readonly clusterIds: readonly string[];
  /** The remote cluster that this one replicates from, if any. */
  readonly follows?: FollowedSite;
}

/** Moves the writer role between two clusters that hold the same data. */
export interface SitePort {
  /** @throws if the request is rejected or mysqld does not respond */
  orderSite(request: SiteRequest): Promise<SiteAnswer>;
  /** @throws Error if there is no replication link or it does not respond */
  openLink(): Promise<LinkSession>;
}

/** Runs SQL in one particular session. */
export interface TableReader {
  /**
   * Returns the rows of each statement. Locks persist between calls, because the session is the same.
   * @throws the server's error, or a timeout after which the statement is killed
   */
  ask(statements: readonly string[], limitMs: number): Promise<readonly (readonly Row[])[]>;
}
export interface TablesPort {
  readonly tables: TableReader;
}

/** Serves the query logs and the statement statistics (logs/, statements/). */
export interface LogsPort {
  /** A dedicated session for diagnostics. */
  readonly about: TableReader;
  /** A session that stays open anyway, for frequent quick queries that would otherwise need a login each. */
  readonly often: TableReader;
  /** Returns the execution plan of an application statement. Never rejects. */
  explain(statement: string, database: string | undefined): Promise<Planned>;
  /** Porpoise's own accounts. */
  ownUsers(): Promise<readonly string[]>;
  /** Whether the agent itself opened this connection under the user's name. */
  isBorrowed(id: number, user: string): boolean;
  /** Sets the format of the pod's log. Never rejects. */
  setOutput(settings: OutputSettings): Promise<void>;
}

/** Manages the accounts and databases declared with MySQLUser and MySQLDatabase. */
export interface DeclaredPort {
  /** Enforces them while this member is the primary. Returns the reason if the request is rejected. */
  declare(wanted: WantedAccounts): string | undefined;
  declared(): AccountsReport;
}

/** Everything that the agent needs from a member's mysqld, in any topology. */
export type MemberMysqld = OnlineConfig &
  MemberControl &
  DeclaredPort &
  LoginsPort &
  TablesPort &
  LogsPort &
  SitePort &
  GonePort &
  Pick<MysqlPort, "watchdog" | "stop" | "unfinished" | "snapshot">;
