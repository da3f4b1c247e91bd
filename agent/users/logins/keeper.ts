/**
 * Warms the caching_sha2_password cache on every member, before it can become the primary, by logging in once
 * to each account whose password is known. Without TLS, an account's first login needs the server's RSA key,
 * which recent drivers do not request; later logins need only the cache. A restart, FLUSH PRIVILEGES or a
 * password change clears the cache (docs/adr/0011).
 *
 * Passwords are kept only in memory. A login is attempted only with a password that matches the account's
 * hash.
 */
import { errorText } from "../../../api/kinds/errorText";
import { isHashOf } from "../../../api/mysql/passwordHash";
import type { Account as Login } from "../../mysqld/options";
import type { Server } from "../../mysqld/server";
import { ACCESS_DENIED, errorNumber, type Row } from "../../mysqld/session";
import {
  accountOf,
  dueLogins,
  READ_CHANGES,
  readIsStill,
  READ_TOGETHER,
  readAccounts,
  type Account,
  type Due,
} from "./due";
import { logIn, type LoginRoute } from "./login";

/** Receives the passwords of accounts that must be able to log in without TLS. */
export interface LoginsPort {
  /** Adds passwords, keyed by hash, and returns how many are now known. */
  know(passwords: Readonly<Record<string, string>>): number;
}

const LIMIT_MS = 10_000;
/**
 * The first logins run without a pause. Each later one is followed by a pause of a multiple of its duration.
 */
const [AT_ONCE, PAUSE] = [20, 3];
/** More than any cluster's accounts need. Above this, passwords that no account uses are forgotten. */
const KNOWN_MAX = 20_000;
/**
 * An account usually appears soon after its password arrives. Until then, the poll interval is FAST_POLL_MS
 * or a multiple of the last poll's duration, whichever is longer.
 */
const [SOON_MS, SOON_UNTIL_MS, SOON_TIMES] = [500, 30_000, 10];

/**
 * Comparing this many users takes a few milliseconds. An agent that blocks for much longer loses its
 * leadership.
 */
const COMPARED_TOGETHER = 100;

interface KnownPassword {
  readonly password: string;
  /** When the password arrived. All times in this file are monotonic milliseconds. */
  readonly toldMs: number;
  /** True if an account has this password. */
  isUsed: boolean;
}

const newlyKnown = (password: string): KnownPassword => ({
  password,
  toldMs: performance.now(),
  isUsed: false,
});

function byUser(accounts: readonly Account[]): Iterable<readonly Account[]> {
  const all = new Map<string, Account[]>();
  for (const one of accounts) {
    const own = all.get(one.user);
    if (own) own.push(one);
    else all.set(one.user, [one]);
  }
  return all.values();
}

/**
 * Keeps the cache warm for the agent's lifetime. `isResponsive` reports whether mysqld can be queried.
 * Returns the function that adds passwords.
 */
export function letInKnown(server: Server, answers: () => boolean): LoginsPort["know"] {
  const logins = new KnownLogins(server, answers);
  return (passwords) => logins.know(passwords);
}

class KnownLogins {
  /** Keyed by the hash that the controller computed. */
  private readonly passwords = new Map<string, KnownPassword>();
  /** The logins that are in mysqld's cache, by key. */
  private readonly warm = new Map<string, Due>();
  /** The keys of rejected logins. Retrying them could lock the account. */
  private readonly denied = new Set<string>();
  private pid: number | undefined;
  private seen = "";
  private complaint = "";
  private isAtWork = false;
  private toldMs = -Infinity;
  private soon: NodeJS.Timeout | undefined;

  constructor(
    private readonly server: Server,
    private readonly answers: () => boolean,
  ) {
    setInterval(() => void this.look(), server.limits.filesMs).unref();
  }

  know(passwords: Readonly<Record<string, string>>): number {
    const told = Object.entries(passwords);
    for (const [hash, password] of told) this.passwords.set(hash, newlyKnown(password));
    if (told.length > 0) {
      this.toldMs = performance.now();
      this.seen = "";
      this.lookSoon(0);
    }
    return this.passwords.size;
  }

  private lookSoon(waitMs: number): void {
    this.soon ??= setTimeout(() => {
      const startMs = performance.now();
      void this.look().then(() => {
        this.soon = undefined;
        const nowMs = performance.now();
        const isAwaited = [...this.passwords.values()].some(({ isUsed }) => !isUsed);
        if (isAwaited && nowMs < this.toldMs + SOON_UNTIL_MS)
          this.lookSoon(Math.max(SOON_MS, SOON_TIMES * (nowMs - startMs)));
      });
    }, waitMs).unref();
  }

  private async look(): Promise<void> {
    if (this.isAtWork || !this.mayAsk()) return;
    this.isAtWork = true;
    try {
      await this.lookOnce();
    } catch (error) {
      this.seen = "";
      if (this.mayAsk()) this.complain(error);
    } finally {
      this.isAtWork = false;
    }
  }

  /** A stopping mysqld must not be queried, because it waits for open sessions. */
  private mayAsk(): boolean {
    return this.server.runningPid !== undefined && this.answers();
  }

  private async lookOnce(): Promise<void> {
    const { runningPid } = this.server;
    if (this.pid !== runningPid || (await this.hasForgotten())) this.forget();
    this.pid = runningPid;
    const { secure, ...state } = await this.server.session("logins").row(READ_CHANGES, LIMIT_MS);
    const now = JSON.stringify(state);
    // The cache is not needed if all clients must use TLS.
    if (now === this.seen || Number(secure) === 1) return;
    this.seen = now;
    await this.letIn(await this.due());
  }

  private forget(): void {
    this.warm.clear();
    this.denied.clear();
    this.seen = "";
  }

  /**
   * mysqld clears the whole cache at once, so one login is enough to detect it. Accounts are used
   * round-robin.
   */
  private async hasForgotten(): Promise<boolean> {
    const [first] = this.warm;
    if (first === undefined) return false;
    const [key, due] = first;
    this.warm.delete(key);
    const isKnown = await this.logIn(due).catch(() => undefined);
    if (isKnown === undefined) this.seen = "";
    else this.warm.set(key, due);
    return isKnown === false;
  }

  private async due(): Promise<readonly Due[]> {
    const accounts = await this.readAccounts();
    const { root, app } = await this.server.options.secrets();
    this.noteUsed(accounts);
    const passwordOf = ({ user }: Account, hash: string): string | undefined =>
      this.passwords.get(hash)?.password ?? this.ownPassword([app, root], user, hash);
    const due: Due[] = [];
    for (const [at, namesakes] of [...byUser(accounts)].entries()) {
      due.push(...dueLogins(namesakes, passwordOf));
      if (at % COMPARED_TOGETHER === 0) await new Promise((next) => setImmediate(next));
    }
    const keys = new Set(due.map(({ key }) => key));
    for (const key of this.warm.keys()) if (!keys.has(key)) this.warm.delete(key);
    const toldMs = ({ hash }: Due): number => this.passwords.get(hash)?.toldMs ?? 0;
    return due
      .filter(({ key }) => !this.warm.has(key) && !this.denied.has(key))
      .sort((a, b) => toldMs(b) - toldMs(a));
  }

  private noteUsed(accounts: readonly Account[]): void {
    const used = new Set(accounts.flatMap(({ hashes }) => hashes));
    const isFull = this.passwords.size > KNOWN_MAX;
    for (const [hash, known] of this.passwords) {
      known.isUsed = used.has(hash);
      if (isFull && !known.isUsed) this.passwords.delete(hash);
    }
  }

  /**
   * The cluster's own Secrets contain no hashes, so their passwords are checked against the account's hash.
   */
  private ownPassword(own: readonly (Login | undefined)[], user: string, hash: string): string | undefined {
    const login = own.find((one) => one?.username === user);
    const forms = login === undefined ? [] : new Set([login.password, login.password.trim()]);
    for (const password of forms)
      if (isHashOf(hash, password)) {
        this.passwords.set(hash, { ...newlyKnown(password), isUsed: true });
        return password;
      }
    return undefined;
  }

  private async readAccounts(): Promise<readonly Account[]> {
    const accounts: Account[] = [];
    let last: Row | undefined;
    do {
      const statement = readAccounts(this.server.options.address, last);
      const rows = await this.server.session("logins").query(statement, LIMIT_MS);
      accounts.push(...rows.map(accountOf));
      last = rows.length < READ_TOGETHER ? undefined : rows.at(-1);
    } while (last !== undefined);
    return accounts;
  }

  /**
   * Logs in sequentially, newest password first, so that neither mysqld nor the agent is kept from other
   * work.
   */
  private async letIn(due: readonly Due[]): Promise<void> {
    const { pid, toldMs } = this;
    for (const [at, one] of due.entries()) {
      if (this.server.runningPid !== pid || !this.mayAsk()) return;
      // A new password has arrived and may already be in use, so start again with that one.
      if (at >= AT_ONCE && this.toldMs !== toldMs) return void (this.seen = "");
      const startMs = performance.now();
      try {
        if ((await this.logIn(one)) === undefined) this.seen = "";
        else this.warm.set(one.key, one);
      } catch (error) {
        this.complain(error);
        if (errorNumber(error) === ACCESS_DENIED) this.denied.add(one.key);
        else this.seen = ""; // The next poll retries errors such as too many connections.
      }
      const pauseMs = at < AT_ONCE ? 0 : PAUSE * (performance.now() - startMs);
      if (pauseMs > 0) await new Promise((next) => setTimeout(next, pauseMs).unref());
    }
  }

  /** Returns undefined if the account's password has changed. */
  private async logIn(due: Due): Promise<boolean | undefined> {
    const still = await this.server.session("logins").query(readIsStill(due), LIMIT_MS);
    if (still.length === 0) return undefined;
    return logIn(due, this.wayOf(due), (id) => this.server.borrowed.note(id, due.user));
  }

  private complain(error: unknown): void {
    const text = errorText(error);
    if (text === this.complaint) return;
    this.complaint = text;
    this.server.options.log("failed to warm the authentication cache for an account", { error: text });
  }

  private wayOf({ way }: Due): LoginRoute {
    const { paths, address, port } = this.server.options;
    // The certificate is not verified because the connection never leaves the pod.
    return way === "socket"
      ? { socketPath: paths.socket }
      : { host: address, port, ssl: { rejectUnauthorized: false } };
  }
}
