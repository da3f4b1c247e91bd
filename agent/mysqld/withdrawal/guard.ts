/**
 * Ends the sessions of accounts that have lost access, which MySQL would keep open with their privileges. Until
 * a replica has applied the change, it also refuses the account's new connections. It does both for the accounts
 * that a proxy would expose (proxiedLogins.ts). Nothing here writes to the database, so it cannot create an errant
 * transaction or stop an applier (docs/adr/0117).
 */
import { readFile, rename, writeFile } from "node:fs/promises";
import {
  countSchema,
  listSchema,
  maybe,
  objectSchema,
  parseWireMessageJson,
  stringSchema,
} from "../../../api/wire/schema";
import { WITHDRAWAL_SCHEMA, type Withdrawal, type WithdrawalsResponse } from "../../../api/wire/withdrawals";
import { getErrorMessage } from "../../../utils/errorMessage";
import { groupByKey } from "../../../utils/groupBy";
import { parseProcesslistRow, type ProcesslistRow } from "../clients/processlist";
import {
  buildLoginRefusal,
  buildSetLoginRefusalSql,
  COPIED_ACCOUNTS_REFUSAL,
  findLoginRefusal,
  type ExposedAccount,
} from "../clients/refusedLogins";
import { isStatementRejected, killMysqlConnection, type MysqlSession } from "../connections/session";
import { createSerialQueue } from "../../runtime/serialQueue";
import { isSessionOfUser, isStreamingUsername } from "../../../api/mysql/binlogAccount";
import { mayMatchClient } from "../../../api/mysql/accountHosts";
import { readCopiedAccountsState } from "./copiedAccounts";
import { isExposedSession, readExposedAccounts } from "./proxiedLogins";
import { readWithdrawals } from "./table";

/** Access must end within five seconds, and a replica cluster's replica is two polls away from the change. */
export const WITHDRAWAL_POLL_INTERVAL_MS = 2_000;
/** A member that has not heard from the primary for this long may have missed a withdrawal. */
const STALE_AFTER_MS = 2.5 * WITHDRAWAL_POLL_INTERVAL_MS;
const QUERY_TIMEOUT_MS = 5_000;
/** A proxy polls every few seconds. After this long, its address may belong to another pod. */
const PROXY_EXPIRY_MS = 120_000;

/** What a restarted agent needs to know. */
const GUARD_STATE = objectSchema({
  /** The sessions of all withdrawals up to this serial have been ended. */
  handledSerial: countSchema,
  /** The primary's withdrawals that this member has not applied yet. */
  unapplied: listSchema(WITHDRAWAL_SCHEMA),
  proxies: maybe(listSchema(stringSchema)),
});
interface GuardState {
  readonly handledSerial: number;
  readonly unapplied: readonly Withdrawal[];
}

/** Resolves to undefined if this member is the primary. Rejects if no primary responds. */
export type FetchWithdrawals = (after: number) => Promise<WithdrawalsResponse | undefined>;

export interface WithdrawalGuardDependencies {
  readonly session: () => Pick<MysqlSession, "query" | "batch" | "row">;
  /** A file that lasts as long as the pod. */
  readonly stateFile: () => string;
  /** Resolves to undefined unless the cluster is a copy of another. */
  readonly readCopyId: () => Promise<string | undefined>;
  /** Runs a change of `init_connect` while no switchover is using it. */
  readonly changeInitConnect: (change: () => Promise<void>) => Promise<void>;
  readonly log: (text: string, fields: Record<string, unknown>) => void;
}

export class WithdrawalGuard {
  /** Unset in a cluster without peers. */
  fetchFromPrimary: FetchWithdrawals | undefined;
  /** Every login is refused, because the source may have withdrawn any copied account. Undefined until read. */
  hasCopiedAccounts: boolean | undefined;
  /** Set in a copy of a cluster. It is pending until this member has the result of `settleCopiedCluster`. */
  copy: { readonly id: string; readonly isPending: boolean } | undefined;
  /** The accounts that are refused through a proxy. */
  exposed: readonly ExposedAccount[] = [];
  /** When each proxy's address last requested the route, in monotonic milliseconds. */
  private readonly proxies = new Map<string, number>();
  private state: GuardState | undefined;
  private readonly serialise = createSerialQueue();
  /** The executed GTID set at the last successful check, so that an idle server is not queried. */
  private checkedGtids: string | undefined;
  private fetchedAt = -Infinity;
  private isPolling = false;
  /** Sessions that were still logging in, and so may have read the account before it changed. */
  private lateLogins: ReadonlyMap<number, readonly Withdrawal[]> = new Map();

  constructor(private readonly dependencies: WithdrawalGuardDependencies) {}

  /** Whether this member may open to readers, because it enforces the primary's recent withdrawals. */
  get isCurrent(): boolean {
    return !this.fetchFromPrimary || performance.now() - this.fetchedAt < STALE_AFTER_MS;
  }

  /** Call this when mysqld has started and has no clients yet. @throws Error if mysqld does not respond */
  onMysqldStarted(): Promise<void> {
    return this.serialise(async () => {
      // A damaged table must not prevent a start. The polls report it.
      const earlier = await readWithdrawals(this.dependencies.session(), 0).catch((error: unknown) => {
        if (!isStatementRejected(error)) throw error;
        return [];
      });
      await this.load();
      await this.save({ handledSerial: getLatestSerial(earlier, 0), unapplied: [] });
      this.lateLogins = new Map();
      this.fetchedAt = -Infinity;
      this.hasCopiedAccounts = this.copy = undefined;
      await this.refuseCopiedAccounts();
    });
  }

  /** Resolves once a new proxy cannot pass on the logins of exposed accounts. Never rejects, because polls repeat it. */
  async recordProxy(address: string): Promise<void> {
    const isNew = !this.proxies.has(address);
    this.proxies.set(address, performance.now());
    if (!isNew) return;
    await this.serialise(async () => {
      await this.save(await this.load());
      this.checkedGtids = undefined;
      if (this.hasCopiedAccounts !== undefined) await this.refuseExposedAccounts();
    }).catch(() => undefined);
  }

  /** Also updates the file, because a restarted agent would refuse the pod that has such an address by then. */
  private async forgetSilentProxies(): Promise<GuardState> {
    const state = await this.load();
    const silent = [...this.proxies].filter(([, seenAt]) => performance.now() - seenAt > PROXY_EXPIRY_MS);
    for (const [address] of silent) this.proxies.delete(address);
    if (silent.length > 0) await this.save(state);
    return state;
  }

  private async findExposedAccounts(): Promise<readonly ExposedAccount[]> {
    await this.forgetSilentProxies();
    // A damaged table must neither prevent a start nor delay a withdrawal.
    return readExposedAccounts(this.dependencies.session(), [...this.proxies.keys()]).catch(
      (error: unknown) => {
        if (!isStatementRejected(error)) throw error;
        this.dependencies.log("failed to compare the accounts' hosts with the proxies", {
          error: getErrorMessage(error),
        });
        return this.exposed;
      },
    );
  }

  private async refuseExposedAccounts(): Promise<void> {
    const exposed = await this.findExposedAccounts();
    if (exposed.length + this.exposed.length > 0)
      await this.refuseLogins((await this.load()).unapplied, { exposed });
    this.exposed = exposed;
  }

  /** Admits clients without waiting for the next poll, if the accounts have become current. @throws the server's error */
  checkCopiedAccounts(): Promise<void> {
    return this.serialise(() => this.refuseCopiedAccounts());
  }

  /** Only a start of mysqld or a new copy ID can bring copied accounts, so other clusters are not queried again. */
  private async refuseCopiedAccounts(): Promise<void> {
    const { session, readCopyId, log } = this.dependencies;
    const before = this.hasCopiedAccounts;
    const id = await readCopyId();
    if (before === false && id === this.copy?.id) return;
    const { awaitsSource = before ?? false, isCopyPending = id !== undefined } =
      (await readCopiedAccountsState(session(), id)) ?? {};
    const isCopied = awaitsSource || isCopyPending;
    this.exposed = await this.findExposedAccounts();
    await this.refuseLogins((await this.load()).unapplied, { refusesAll: isCopied });
    this.hasCopiedAccounts = isCopied;
    this.copy = id === undefined ? undefined : { id, isPending: isCopyPending };
    if (isCopied && !before) log("refusing all logins until the copied accounts are locked or current", {});
  }

  /** Answers a replica. @throws the server's error */
  async list(after: number): Promise<readonly Withdrawal[]> {
    const isKnown = this.checkedGtids !== undefined && after >= (this.state?.handledSerial ?? Infinity);
    // The primary of a replica cluster passes on those of its source.
    const unapplied = this.state?.unapplied.filter(({ serial }) => serial > after) ?? [];
    return [...(isKnown ? [] : await readWithdrawals(this.dependencies.session(), after)), ...unapplied];
  }

  /** Never rejects. */
  async poll(executedGtids: string): Promise<void> {
    if (this.isPolling) return;
    this.isPolling = true;
    try {
      const { handledSerial, unapplied } = await this.serialise(() => this.forgetSilentProxies());
      const fetched = await this.fetchFromPrimary?.(handledSerial).catch(() => NO_PRIMARY);
      const fetchedWithdrawals = fetched?.withdrawals ?? [];
      const hasWork =
        fetchedWithdrawals.length + unapplied.length + this.lateLogins.size + this.exposed.length > 0;
      // With nothing to refuse, a failure to read the local table must not keep readers out.
      if (fetched?.isPrimary !== false && !hasWork) this.fetchedAt = performance.now();
      if (hasWork || executedGtids !== this.checkedGtids) await this.enforce(fetched);
      this.checkedGtids = executedGtids;
      if (fetched?.isPrimary !== false) this.fetchedAt = performance.now();
    } catch (error) {
      // Without an error number, mysqld did not respond because it is starting or has exited.
      if (isStatementRejected(error))
        this.dependencies.log("failed to end the sessions of withdrawn accounts", {
          error: getErrorMessage(error),
        });
    } finally {
      this.isPolling = false;
    }
  }

  /** `fetched` is undefined on the primary. @throws the server's error */
  enforce(fetched?: WithdrawalsResponse): Promise<void> {
    return this.serialise(async () => {
      await this.refuseCopiedAccounts();
      await this.refuseExposedAccounts();
      const before = await this.load();
      const applied = await readWithdrawals(this.dependencies.session(), before.handledSerial);
      const next = advanceGuardState(before, { applied, fetched });
      // An account is refused before its sessions are ended, and admitted again only afterwards.
      const refused = [...before.unapplied, ...next.unapplied];
      if (refused.length > 0 || this.checkedGtids === undefined) await this.refuseLogins(refused);
      await this.endSessions([...applied, ...next.unapplied]);
      if (before.unapplied.length > 0) await this.refuseLogins(next.unapplied);
      if (JSON.stringify(next) !== JSON.stringify(before)) await this.save(next);
    });
  }

  private async refuseLogins(
    accounts: readonly Withdrawal[],
    { refusesAll = this.hasCopiedAccounts, exposed = this.exposed } = {},
  ): Promise<void> {
    const session = this.dependencies.session();
    const refusal = refusesAll ? COPIED_ACCOUNTS_REFUSAL : buildLoginRefusal(accounts, exposed);
    const { present } = await session.row("SELECT @@global.init_connect present", QUERY_TIMEOUT_MS);
    if (findLoginRefusal(String(present)) === refusal) return;
    await this.dependencies.changeInitConnect(async () => {
      await session.query(buildSetLoginRefusalSql(refusal), QUERY_TIMEOUT_MS);
    });
  }

  private async endSessions(withdrawals: readonly Withdrawal[]): Promise<void> {
    if (withdrawals.length + this.lateLogins.size + this.exposed.length === 0) return;
    const query = (sql: string) => this.dependencies.session().query(sql, QUERY_TIMEOUT_MS);
    const sessions = (await query("SHOW PROCESSLIST")).map(parseProcesslistRow);
    const { ended: withdrawn, lateLogins } = selectWithdrawnSessions(sessions, withdrawals, this.lateLogins);
    const ended = new Set([...withdrawn, ...sessions.filter((one) => isExposedSession(one, this.exposed))]);
    for (const { id } of ended) await killMysqlConnection(query, id);
    this.lateLogins = lateLogins;
    if (ended.size === 0) return;
    const users = [...new Set([...ended].map(({ user }) => user))];
    this.dependencies.log("ended the sessions of accounts that have lost access", {
      users,
      count: ended.size,
    });
  }

  private async load(): Promise<GuardState> {
    if (this.state) return this.state;
    const text = await readFile(this.dependencies.stateFile(), "utf8").catch(() => "");
    const stored = parseWireMessageJson(GUARD_STATE, text);
    if (typeof stored === "string") return (this.state = { handledSerial: 0, unapplied: [] });
    const { proxies = [], ...state } = stored;
    for (const address of proxies) this.proxies.set(address, performance.now());
    return (this.state = state);
  }

  /** If the file cannot be written, a restarted agent only ends some sessions again. */
  private async save(state: GuardState): Promise<void> {
    this.state = state;
    const file = this.dependencies.stateFile();
    await writeFile(`${file}.new`, JSON.stringify({ ...state, proxies: [...this.proxies.keys()] }))
      .then(() => rename(`${file}.new`, file))
      .catch((error: unknown) =>
        this.dependencies.log("failed to save the withdrawn accounts", { error: getErrorMessage(error) }),
      );
  }
}

const NO_PRIMARY: WithdrawalsResponse = { isPrimary: false, withdrawals: [] };

const getLatestSerial = (withdrawals: readonly Withdrawal[], atLeast: number): number =>
  withdrawals.reduce((latest, { serial }) => Math.max(latest, serial), atLeast);

/** Only a primary's answer replaces the known withdrawals. Pure. */
export function advanceGuardState(
  before: GuardState,
  { applied, fetched }: { readonly applied: readonly Withdrawal[]; readonly fetched?: WithdrawalsResponse },
): GuardState {
  const handledSerial = getLatestSerial(applied, before.handledSerial);
  const known = fetched?.isPrimary === false ? before.unapplied : (fetched?.withdrawals ?? []);
  return { handledSerial, unapplied: known.filter(({ serial }) => serial > handledSerial) };
}

/** `earlier` holds the withdrawals that happened while each session was logging in. Pure. */
export function selectWithdrawnSessions(
  sessions: readonly ProcesslistRow[],
  withdrawals: readonly Withdrawal[],
  earlier: ReadonlyMap<number, readonly Withdrawal[]>,
): { readonly ended: ProcesslistRow[]; readonly lateLogins: Map<number, readonly Withdrawal[]> } {
  const byUser = groupByKey(withdrawals, ({ user }) => user);
  const ended = sessions.filter(
    ({ id, user, host, command }) =>
      command !== "Killed" &&
      [
        ...(isStreamingUsername(user) ? withdrawals : (byUser.get(user) ?? [])),
        ...(earlier.get(id) ?? []),
      ].some((one) => isSessionOfUser(user, one.user) && mayMatchClient(one.host, host)),
  );
  const lateLogins = sessions
    .filter(({ user }) => user === "unauthenticated user")
    .map(({ id }) => [id, [...(earlier.get(id) ?? []), ...withdrawals]] as const)
    .filter(([, missed]) => missed.length > 0);
  return { ended, lateLogins: new Map(lateLogins) };
}
