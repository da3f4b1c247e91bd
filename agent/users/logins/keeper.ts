/**
 * Lets accounts in once whose passwords are known, on every member, before it may lead. Without TLS a
 * client's first login at a mysqld needs that server's RSA key, which new drivers do not ask for; later ones
 * need only what mysqld has in memory. That is gone after a restart, FLUSH PRIVILEGES and a new password
 * (docs/adr/0011).
 *
 * Passwords are kept in memory alone. An account is asked for with one that belongs to its hash, never to try
 * it.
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

/** Accounts that this mysqld is to let in without TLS, too. */
export interface LoginsPort {
  /** `passwords`: by hash; they are kept beside those that it knows. @returns how many it knows */
  know(passwords: Readonly<Record<string, string>>): number;
}

const LIMIT_MS = 10_000;
/** So many at once without a pause; then one is followed by a pause of so many times its length. */
const [AT_ONCE, PAUSE] = [20, 3];
/** More than all accounts of a cluster have; then those that no account has are forgotten. */
const KNOWN_MAX = 20_000;
/** It comes soon: until then this looks again after so long, and after some times the length of a look. */
const [SOON_MS, SOON_UNTIL_MS, SOON_TIMES] = [500, 30_000, 10];

/**
 * Users that are compared in one go, some milliseconds: an agent that is silent for longer loses its lead.
 */
const COMPARED_TOGETHER = 100;

interface KnownPassword {
  readonly password: string;
  /** Monotonic ms, as all times here. */
  readonly toldMs: number;
  /** An account has it. */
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
 * Looks after it for as long as the agent lives. `answers`: whether mysqld can be asked. @returns what tells
 * it of more passwords (LoginsPort)
 */
export function letInKnown(server: Server, answers: () => boolean): LoginsPort["know"] {
  const logins = new KnownLogins(server, answers);
  return (passwords) => logins.know(passwords);
}

class KnownLogins {
  /** By hash, as the controller made it of the password. */
  private readonly passwords = new Map<string, KnownPassword>();
  /** Keys of logins that mysqld has in memory. */
  private readonly warm = new Map<string, Due>();
  /** Keys of those that mysqld did not take: asked again, they could lock the account. */
  private readonly denied = new Set<string>();
  private pid: number | undefined;
  /** What was compared last. */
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

  /** `passwords`: by hash; more of them. @returns how many are known */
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

  /** One that stops waits for open sessions. */
  private mayAsk(): boolean {
    return this.server.runningPid !== undefined && this.answers();
  }

  private async lookOnce(): Promise<void> {
    const { runningPid } = this.server;
    if (this.pid !== runningPid || (await this.hasForgotten())) this.forget();
    this.pid = runningPid;
    const { secure, ...state } = await this.server.session("logins").row(READ_CHANGES, LIMIT_MS);
    const now = JSON.stringify(state);
    // Where nobody comes without TLS, nobody needs this.
    if (now === this.seen || Number(secure) === 1) return;
    this.seen = now;
    await this.letIn(await this.due());
  }

  private forget(): void {
    this.warm.clear();
    this.denied.clear();
    this.seen = "";
  }

  /** One login tells of all: mysqld forgets them together. Each has its turn. */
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

  /** Of the cluster's own Secrets, which say no hash. */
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

  /** One after the other, the newest first: neither mysqld nor this agent is to be late for anything else. */
  private async letIn(due: readonly Due[]): Promise<void> {
    const { pid, toldMs } = this;
    for (const [at, one] of due.entries()) {
      if (this.server.runningPid !== pid || !this.mayAsk()) return;
      // Another one has come, which may be in use already: it is first now.
      if (at >= AT_ONCE && this.toldMs !== toldMs) return void (this.seen = "");
      const startMs = performance.now();
      try {
        if ((await this.logIn(one)) === undefined) this.seen = "";
        else this.warm.set(one.key, one);
      } catch (error) {
        this.complain(error);
        if (errorNumber(error) === ACCESS_DENIED) this.denied.add(one.key);
        else this.seen = ""; // As when all connections are in use: the next look tries again.
      }
      const pauseMs = at < AT_ONCE ? 0 : PAUSE * (performance.now() - startMs);
      if (pauseMs > 0) await new Promise((next) => setTimeout(next, pauseMs).unref());
    }
  }

  /** undefined = it has another password by now. */
  private async logIn(due: Due): Promise<boolean | undefined> {
    const still = await this.server.session("logins").query(readIsStill(due), LIMIT_MS);
    if (still.length === 0) return undefined;
    return logIn(due, this.wayOf(due), (id) => this.server.borrowed.note(id, due.user));
  }

  /** Once, however often it is tried. */
  private complain(error: unknown): void {
    const text = errorText(error);
    if (text === this.complaint) return;
    this.complaint = text;
    this.server.options.log("an account is not let in beforehand", { error: text });
  }

  private wayOf({ way }: Due): LoginRoute {
    const { paths, address, port } = this.server.options;
    // It does not leave the pod.
    return way === "socket"
      ? { socketPath: paths.socket }
      : { host: address, port, ssl: { rejectUnauthorized: false } };
  }
}
