/**
 * The topology-independent management of mysqld: accounts, options, certificates, shutdown and diagnostics.
 * Subclasses decide which member may write.
 */
import { LINK_USERNAME } from "../../api/kinds/reservedNames";
import { errorText } from "../../api/kinds/errorText";
import type { AccountsReport } from "../../api/wire/accountsReport";
import type { SiteAnswer, SiteRequest } from "../../api/wire/site";
import type { WantedAccounts } from "../../api/wire/users";
import { keepCertificates } from "../mysqld/certificate";
import { EventScheduler } from "../mysqld/eventScheduler";
import { explain, type Planned } from "../mysqld/explain";
import { ownUsernames } from "../mysqld/gate";
import { lookForGone } from "../mysqld/gone";
import { OptionKeeper } from "../mysqld/optionKeeper";
import type { MysqlOptions } from "../mysqld/options";
import { withFormerPasswords } from "../mysqld/secrets";
import { Server, type ServerListener } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import { limitTemporaryFiles } from "../mysqld/spill";
import { stopMysqld } from "../mysqld/stop";
import { watchTablespaces } from "../mysqld/tablespaces";
import { BACKUP_LOCKS, TRANSACTIONS, unfinished, type Unfinished } from "../mysqld/unfinished";
import { LinkSession } from "../site/askLink";
import { SiteKeeper } from "../site/keeper";
import type { OutputSettings } from "../supervisor/printed";
import { endRemoteRoot } from "../systemAccounts/rootAccess";
import { keepAccounts } from "../systemAccounts/systemAccounts";
import type { Epoch } from "../topology/member";
import { DeclaredAccounts } from "../users/keeper";
import { letInKnown, type LoginsPort } from "../users/logins/keeper";
import type { MemberMysqld, SiteIntent, TableReader } from "./control";

const LOOK_LIMIT_MS = 2_000;
/** Used if the supervisor has not announced a shutdown deadline. */
const STOP_LIMIT_MS = 40_000;

export abstract class KeptMysqld implements MemberMysqld {
  protected readonly server: Server;
  protected readonly keeper: OptionKeeper;
  protected readonly scheduler: EventScheduler;
  protected readonly site: SiteKeeper;
  /** Provisions the accounts from the Secrets if this member is the primary. */
  private readonly provision: () => Promise<void>;
  private readonly shutRootOut: () => Promise<void>;
  private readonly accounts: DeclaredAccounts;
  readonly know: LoginsPort["know"];
  readonly tables: TableReader = this.readerOf("verify");
  readonly about: TableReader = this.readerOf("about");
  readonly often: TableReader = this.readerOf("observe");
  private stopped = false;
  /** When the pod will be killed, in monotonic milliseconds. Undefined unless it is terminating. */
  private endsAt: number | undefined;

  /** Returns the term in which clients may write here, if there is one. */
  protected abstract openTerm(): Epoch | undefined;
  protected abstract seen(): MysqldSnapshot;
  /** Runs work that must not interleave with the topology's own statements. Errors are logged. */
  protected abstract aside(what: string, work: (session: Session) => Promise<void>): void;
  /** Resolves when nothing is running that could relax mysqld's durability again. */
  protected abstract beforeStop(): Promise<void>;

  constructor(
    protected readonly options: MysqlOptions,
    listener: ServerListener,
  ) {
    this.server = new Server(
      { ...options, secrets: withFormerPasswords(options.secrets) },
      {
        onExit: (exit) => {
          options.log("mysqld exited", { ...exit });
          listener.onExit(exit);
        },
        onShutdown: (limitMs) => {
          this.endsAt = performance.now() + limitMs;
          this.writeDown();
          listener.onShutdown(limitMs);
        },
      },
    );
    this.site = new SiteKeeper(this.server, {
      openTerm: () => (this.server.handsOver ? undefined : this.openTerm()),
      changed: (writes) => (writes ? this.beginWrites() : void this.scheduler.stop()),
      prepare: (session, writes) => this.prepareSite(session, writes),
    });
    const writesTerm = (): Epoch | undefined => this.writesTerm();
    this.provision = keepAccounts(this.server, writesTerm);
    this.shutRootOut = endRemoteRoot(this.server);
    this.accounts = new DeclaredAccounts(this.server, writesTerm);
    const answers = (): boolean => this.seen().version !== undefined;
    this.know = letInKnown(this.server, answers);
    keepCertificates(this.server, answers);
    this.scheduler = new EventScheduler(this.server);
    this.keeper = new OptionKeeper(this.server, (what, work) => this.aside(what, work));
    limitTemporaryFiles(this.server);
    const { keyring, limits } = this.server;
    if (keyring) setInterval(() => void keyring.followSecret(), limits.filesMs).unref();
    if (keyring) watchTablespaces(this.server, answers);
  }

  /** Like `openTerm`, but undefined while a remote cluster is the writer. */
  private writesTerm(): Epoch | undefined {
    return this.site.isClosed ? undefined : this.openTerm();
  }

  private readerOf(purpose: string): TableReader {
    return { ask: (statements, limitMs) => this.server.session(purpose).batch(statements, limitMs) };
  }

  async watchdog(armed: boolean): Promise<void> {
    await this.server.supervisor.request({ do: "arm", armed });
  }

  async stop({ clean, limitMs = this.leftMs() }: { clean: boolean; limitMs?: number }): Promise<void> {
    await stopMysqld(this.server, {
      clean,
      limitMs,
      endFollow: () => this.beforeStop(),
      stopApplying: () => this.stopApplying(),
    });
  }

  /** The last step before mysqld is asked to stop. */
  protected stopApplying(): Promise<void> {
    return Promise.resolve();
  }

  private leftMs(): number {
    return this.endsAt === undefined ? STOP_LIMIT_MS : Math.max(0, this.endsAt - performance.now());
  }

  gone(series: string): ReturnType<typeof lookForGone> {
    return lookForGone(this.server.session("look"), series);
  }

  async unfinished(): Promise<Unfinished | undefined> {
    const statements = [TRANSACTIONS, BACKUP_LOCKS, "SHOW PROCESSLIST"];
    const answers = await this.server.session("look").batch(statements, LOOK_LIMIT_MS);
    const [transactions = [], locks = [], list = []] = answers;
    return unfinished({ transactions, locks, list }, await ownUsernames(this.server));
  }

  snapshot(): MysqldSnapshot {
    const { runningPid: pid, membersPort, certificates, certificateEndsAt, lastEnd } = this.server;
    const { keyring, tablespaces, encryptionError, startupFailure } = this.server;
    const openTerm = this.openTerm();
    const names = this.server.reservedNames.map(({ secret, key }) => `${secret}/${key}`);
    return {
      ...this.seen(),
      pid,
      membersPort,
      certificates,
      certificateEndsAt,
      options: this.keeper.taken,
      ...(lastEnd && { lastEnd: { ...lastEnd, errors: [...lastEnd.errors] } }),
      refusesWrites: openTerm === undefined ? undefined : this.server.openedReadOnly,
      accountsDue: (this.writesTerm() !== undefined && !this.server.hasProvisioned) || undefined,
      isRootTaken: (openTerm !== undefined && this.server.isRootTaken) || undefined,
      keyring: keyring && {
        ...keyring.state,
        tablespaces: tablespaces && { ...tablespaces, error: encryptionError },
      },
      startupFailure,
      startErrorReason: this.server.startErrorReason,
      site: this.site.status,
      reservedNames: openTerm === undefined || names.length === 0 ? undefined : names,
    };
  }

  applyOnlineConfig(config: Readonly<Record<string, string>>): void {
    const { event_scheduler: events, max_binlog_cache_size: commits, ...online } = config;
    this.server.askedCommitLimit = commits === undefined ? undefined : Number(commits);
    this.scheduler.asked = events;
    this.keeper.want(online);
  }

  declare(wanted: WantedAccounts): string | undefined {
    return this.accounts.take(wanted);
  }

  declared(): AccountsReport {
    return this.accounts.current();
  }

  setRootAccess({ remote }: { readonly remote: boolean }): void {
    if (this.server.remoteRoot === remote) return;
    this.server.remoteRoot = remote;
    void this.provision().then(() => this.shutRootOut());
  }

  setReadOnly(readOnly: boolean): void {
    this.server.isReadOnly = readOnly;
  }

  setSite({ clusterIds, follows }: SiteIntent): void {
    this.server.clusterIds = clusterIds;
    this.server.followedSite = follows;
    this.site.hear(follows?.deposed);
  }

  orderSite(request: SiteRequest): Promise<SiteAnswer> {
    return this.site.obey(request);
  }

  openLink(): Promise<LinkSession> {
    return LinkSession.open(this.server);
  }

  /** Called before this cluster gives the writer role to a remote cluster, and before it takes that role. */
  protected prepareSite(_session: Session, _writes: boolean): Promise<void> {
    return Promise.resolve();
  }

  /**
   * Call this when the member has opened as primary. `afterMs` delays background work so that clients go
   * first.
   */
  protected opened(afterMs = 0): void {
    this.site.opened();
    if (this.site.isClosed) return;
    if (afterMs === 0) return this.beginWrites();
    const term = this.writesTerm();
    setTimeout(() => {
      if (term !== undefined && this.writesTerm() === term) this.beginWrites();
    }, afterMs).unref();
  }

  /** Starts the work that only the writer does: provisioning accounts and running scheduled events. */
  private beginWrites(): void {
    void this.provision();
    this.scheduler.start();
  }

  setStopped(stopped: boolean): void {
    this.stopped = stopped;
    this.writeDown();
  }

  /**
   * A mysqld that is about to stop flushes its dirty pages as soon as no client can write, because a shutdown
   * with gigabytes of them takes minutes. If the stop is cancelled, its options are restored.
   */
  protected writeDown(): void {
    const leaves = this.stopped || this.endsAt !== undefined;
    this.keeper.flush(leaves && this.openTerm() === undefined);
  }

  async tryBundle(path: string): Promise<void> {
    await this.server.supervisor.request({ do: "bundle", path });
  }

  explain(statement: string, database: string | undefined): Promise<Planned> {
    return explain(this.options, statement, database);
  }

  async ownUsers(): Promise<readonly string[]> {
    return [...(await ownUsernames(this.server)), LINK_USERNAME];
  }

  isBorrowed(id: number, user: string): boolean {
    return this.server.borrowed.has(id, user);
  }

  async setOutput(settings: OutputSettings): Promise<void> {
    const { supervisor } = this.server;
    await supervisor
      .request({ do: "output", settings })
      .catch((error: unknown) =>
        this.options.log("failed to change the format of the pod's log", { error: errorText(error) }),
      );
  }

  async refusedBundle(): Promise<string | undefined> {
    return (await this.server.state()).refusedBundle;
  }
}
