/** What the agent asks of a member's mysqld apart from the core. */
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

/** Options that MySQL takes without a restart. */
export interface OnlineConfig {
  /**
   * Sets them now, if mysqld runs, and after each start. Never waited for; the snapshot says what became of
   * them.
   */
  applyOnlineConfig(config: Readonly<Record<string, string>>): void;
}

/** Properties of a member that are not part of its role in the core. */
export interface MemberControl {
  /** Whether root may log in from the network. */
  setRootAccess(access: { readonly remote: boolean }): void;
  /** Whether clients are kept from writing when this member takes over next; one that leads stays as it is. */
  setReadOnly(readOnly: boolean): void;
  /** Whose data these are (agent/site). */
  setSite(site: SiteIntent): void;
  /** The whole cluster will be stopped, or no longer. */
  setStopped(stopped: boolean): void;
  /** The agent's next start is from this bundle. @throws Error with the supervisor's reason. */
  tryBundle(path: string): Promise<void>;
  /** Why the last bundle that was sent is not in use. */
  refusedBundle(): Promise<string | undefined>;
}

export interface DelayControl {
  /**
   * A delayed learner applies so late; 0 = as soon as it can. Set now if it replicates, and whenever it
   * follows.
   */
  setDelay(delayMs: number): void;
  /** Each commit waits so long from now on; undefined = as the user set. */
  slowCommits(delayMs: number | undefined): void;
}

export interface SiteIntent {
  /** The own id, then those from before a recovery. */
  readonly clusterIds: readonly string[];
  /** Another cluster that this one follows; undefined = none. */
  readonly follows?: FollowedSite;
}

/** While the writer changes between two clusters with the same data. */
export interface SitePort {
  /** @throws Refused with the reason; Error when mysqld does not answer */
  orderSite(request: SiteRequest): Promise<SiteAnswer>;
  /** @throws Error when there is none, or it does not answer */
  openLink(): Promise<LinkSession>;
}

/** For the comparison of all members' data (verify/). */
export interface TableReader {
  /**
   * The rows of each statement, always in the same session: a lock that it takes lasts until it says
   * otherwise. @throws the server's error, or when it takes longer: then it is killed
   */
  ask(statements: readonly string[], limitMs: number): Promise<readonly (readonly Row[])[]>;
}
export interface TablesPort {
  readonly tables: TableReader;
}

/** For those who tell people what mysqld does (logs/, statements/). */
export interface LogsPort {
  /** In a session of their own. */
  readonly about: TableReader;
  /**
   * In one that stays open anyway: for what is asked again and again and answered at once, which would else
   * be a login each time.
   */
  readonly often: TableReader;
  /** How MySQL would run a statement of the application. Never rejects. */
  explain(statement: string, database: string | undefined): Promise<Planned>;
  /** Porpoise's own accounts. */
  ownUsers(): Promise<readonly string[]>;
  /** Whether the agent has made this connection, as that account. */
  isBorrowed(id: number, user: string): boolean;
  /** How the pod prints its lines from now on. Never rejects. */
  setOutput(settings: OutputSettings): Promise<void>;
}

/** Accounts and databases that people declare (MySQLUser, MySQLDatabase). */
export interface DeclaredPort {
  /** Keeps them so while this member leads. @returns why not */
  declare(wanted: WantedAccounts): string | undefined;
  declared(): AccountsReport;
}

/** All that the agent asks of a member's mysqld, whatever the topology that decides who writes. */
export type MemberMysqld = OnlineConfig &
  MemberControl &
  DeclaredPort &
  LoginsPort &
  TablesPort &
  LogsPort &
  SitePort &
  GonePort &
  Pick<MysqlPort, "watchdog" | "stop" | "unfinished" | "snapshot">;
