/**
 * Configures ProxySQL's servers, accounts and certificate through its admin interface, and reapplies all of
 * them whenever ProxySQL restarts.
 */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ACCOUNTS, type ProxyAccount, type ProxysqlGuide } from "../../api/wire/proxy";
import type { Front, Log } from "../front";
import type { Wanted } from "../known";
import { Admin } from "./admin";
import { letGo } from "./letGo";
import { accountStatements, serverStatements } from "./statements";

/** The mounted Secrets are polled, because Kubernetes updates them without notice. */
const LOOK_MS = 1_000;
const AGAIN_MS = 100;
const PATIENCE_MS = 1_000;

/** The parts of the configuration. Each is applied when its digest changes. */
type Part = "accounts" | "certificate" | "servers";

export class ProxysqlFront implements Front {
  private wanted: { readonly to: Wanted; readonly term: number } | undefined;
  private readonly told = new Map<Part, string>();
  private admin: Admin | undefined;
  private wake: () => void = () => undefined;
  private isOver = false;
  /** The callers of `setBackends` that are waiting for their change to be applied. */
  private readonly waiting: (() => void)[] = [];
  readonly holds = true;

  constructor(
    private readonly config: ProxysqlGuide,
    private readonly log: Log,
  ) {
    void this.follow();
  }

  async set(to: Wanted, term: number): Promise<void> {
    this.wanted = { to, term };
    const done = new Promise<void>((resolve) => this.waiting.push(resolve));
    this.wake();
    // The wait is bounded, because the agent is not polled again until this returns.
    await Promise.race([done, sleep(PATIENCE_MS, undefined, { ref: false })]);
  }

  isUp(): boolean {
    return this.admin !== undefined && this.told.has("accounts");
  }

  letGo(): Promise<void> {
    return letGo(this.admin, this.log);
  }

  /** Only tests call this. In production the process exits instead. */
  stop(): void {
    this.isOver = true;
    this.admin?.close();
  }

  private async follow(): Promise<void> {
    while (!this.isOver) {
      try {
        const admin = await Admin.connect(this.config.run);
        this.told.clear();
        await this.checkVariables(admin);
        this.admin = admin;
        this.log("connected to ProxySQL");
        await this.keep(admin);
      } catch (error) {
        if (this.admin) this.log("lost the connection to ProxySQL", { reason: reasonOf(error) });
        this.admin?.close();
        this.admin = undefined;
        await sleep(AGAIN_MS);
      }
    }
  }

  /** @throws Error when the connection closes. */
  private async keep(admin: Admin): Promise<never> {
    const gone = admin.gone.then(() => Promise.reject(new Error("the ProxySQL admin connection closed")));
    gone.catch(() => undefined);
    for (;;) {
      const news = new Promise<void>((resolve) => (this.wake = resolve));
      await this.tellServers(admin);
      await this.tellAccounts(admin);
      await this.tellCertificate(admin);
      await Promise.race([gone, news, sleep(LOOK_MS)]);
    }
  }

  private async tellServers(admin: Admin): Promise<void> {
    // Clients wait until a leader has reported.
    if (!this.wanted) return;
    const { to, term } = this.wanted;
    const waiting = this.waiting.splice(0);
    const { mysqlPort: port, maxConnections } = this.config;
    const statements = serverStatements(to, { term, port, maxConnections });
    await this.tell(admin, "servers", { digest: JSON.stringify([to, term]), statements, about: to });
    for (const resolve of waiting) resolve();
  }

  private async tellAccounts(admin: Admin): Promise<void> {
    const text = await readFile(join(this.config.accounts, ACCOUNTS), "utf8").catch(() => undefined);
    if (text === undefined) return;
    const accounts = JSON.parse(text) as readonly ProxyAccount[];
    const about = { accounts: accounts.length };
    await this.tell(admin, "accounts", {
      digest: digestOf(text),
      statements: accountStatements(accounts, this.config.requiresTls),
      about,
    });
  }

  /** Reloads the certificate when it changes. ProxySQL reads the initial one at startup. */
  private async tellCertificate(admin: Admin): Promise<void> {
    const text = await readFile(join(this.config.tls, "tls.crt"), "utf8").catch(() => undefined);
    if (text === undefined) return;
    await this.tell(admin, "certificate", { digest: digestOf(text), statements: ["PROXYSQL RELOAD TLS"] });
  }

  private async tell(
    admin: Admin,
    part: Part,
    { digest, statements, about }: { digest: string; statements: readonly string[]; about?: object },
  ): Promise<void> {
    if (this.told.get(part) === digest) return;
    await admin.tell(statements);
    this.told.set(part, digest);
    this.log(`updated ProxySQL's ${part}`, about);
  }

  /**
   * Exits if ProxySQL would ignore a configured variable, so that this pod does not replace a working one.
   */
  private async checkVariables(admin: Admin): Promise<void> {
    const rows = await admin.ask("SELECT variable_name AS name FROM global_variables");
    const known = new Set(rows.map(({ name }) => name));
    const unknown = this.config.variables.find((name) => !known.has(`mysql-${name}`));
    if (unknown === undefined) return;
    // The controller recognises this log line by its ending (capabilities/proxy/proxysql/config.ts).
    this.log("exiting because ProxySQL has no such variable", { variable: unknown });
    process.exit(1);
  }
}

const digestOf = (text: string): string => createHash("sha256").update(text).digest("hex");

/** Only the code is logged, because the message may quote a statement that contains a password. */
const reasonOf = (error: unknown): string => String((error as { code?: string }).code ?? "unknown");

export const proxysqlFront = (config: ProxysqlGuide, log: Log): Front => new ProxysqlFront(config, log);
