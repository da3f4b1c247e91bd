/**
 * Configures ProxySQL's servers, accounts and certificate through its admin interface, and reapplies all of
 * them whenever ProxySQL restarts.
 */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { PROXY_ACCOUNTS_FILE, type ProxyAccount, type ProxysqlSidecarConfig } from "../../../api/wire/proxy";
import type { ProxyDriver, ProxyLogger } from "../driver";
import type { BackendContext, DesiredBackends } from "../routingState";
import { ProxysqlAdminConnection } from "./admin";
import { drainProxysql } from "./drain";
import { ProxysqlInsertHolds } from "./insertHolds";
import { buildProxysqlAccountStatements, buildProxysqlServerStatements } from "./statements";

/** The mounted Secrets are polled, because Kubernetes updates them without notice. */
const POLL_INTERVAL_MS = 1_000;
const RETRY_DELAY_MS = 100;
const APPLY_TIMEOUT_MS = 1_000;

/** The parts of the configuration. Each is applied when its digest changes. */
type ConfigSection = "accounts" | "certificate" | "servers";

export class ProxysqlDriver implements ProxyDriver {
  private desiredState: { readonly backends: DesiredBackends; readonly context: BackendContext } | undefined;
  private readonly appliedDigests = new Map<ConfigSection, string>();
  private admin: ProxysqlAdminConnection | undefined;
  private insertHolds: ProxysqlInsertHolds | undefined;
  private wake: () => void = () => undefined;
  private isStopped = false;
  /** The callers of `setBackends` that are waiting for their change to be applied. */
  private readonly applyWaiters: (() => void)[] = [];
  readonly canPauseClients = true;

  constructor(
    private readonly config: ProxysqlSidecarConfig,
    private readonly log: ProxyLogger,
  ) {
    void this.maintainConnection();
  }

  async setBackends(backends: DesiredBackends, context: BackendContext): Promise<void> {
    this.desiredState = { backends, context };
    const done = new Promise<void>((resolve) => this.applyWaiters.push(resolve));
    this.wake();
    // The wait is bounded, because the agent is not polled again until this returns.
    await Promise.race([done, sleep(APPLY_TIMEOUT_MS, undefined, { ref: false })]);
  }

  isPreparingSwitchover(): boolean {
    return (
      this.isUp() && this.desiredState?.context.plansSwitchover === true && !this.insertHolds?.isPrepared
    );
  }

  isUp(): boolean {
    return this.admin !== undefined && this.appliedDigests.has("accounts");
  }

  drain(): Promise<void> {
    return drainProxysql(this.admin, this.log);
  }

  /** Only tests call this. In production the process exits instead. */
  stop(): void {
    this.isStopped = true;
    this.admin?.close();
  }

  private async maintainConnection(): Promise<void> {
    while (!this.isStopped) {
      try {
        const admin = await ProxysqlAdminConnection.connect(this.config.run);
        this.appliedDigests.clear();
        await this.checkVariables(admin);
        this.admin = admin;
        this.log("connected to ProxySQL");
        await this.syncUntilDisconnected(admin);
      } catch (error) {
        if (this.admin) this.log("lost the connection to ProxySQL", { reason: getErrorCode(error) });
        this.admin?.close();
        this.admin = undefined;
        await sleep(RETRY_DELAY_MS);
      }
    }
  }

  /** @throws Error when the connection closes. */
  private async syncUntilDisconnected(admin: ProxysqlAdminConnection): Promise<never> {
    const disconnected = admin.disconnected.then(() =>
      Promise.reject(new Error("the ProxySQL admin connection closed")),
    );
    disconnected.catch(() => undefined);
    this.insertHolds = new ProxysqlInsertHolds(admin, this.config.variables);
    for (;;) {
      const changed = new Promise<void>((resolve) => (this.wake = resolve));
      await this.syncServers(admin);
      await this.insertHolds.sync(this.desiredState?.context.plansSwitchover === true, performance.now());
      await this.syncAccounts(admin);
      await this.syncCertificate(admin);
      await Promise.race([disconnected, changed, sleep(POLL_INTERVAL_MS)]);
    }
  }

  private async syncServers(admin: ProxysqlAdminConnection): Promise<void> {
    // Clients wait until a leader has reported.
    if (!this.desiredState) return;
    const { backends, context } = this.desiredState;
    const waiting = this.applyWaiters.splice(0);
    const { mysqlPort: port, maxConnections } = this.config;
    const statements = buildProxysqlServerStatements(backends, { ...context, port, maxConnections });
    await this.applyIfChanged(admin, "servers", {
      digest: statements.join(),
      statements,
      logFields: backends,
    });
    for (const resolve of waiting) resolve();
  }

  private async syncAccounts(admin: ProxysqlAdminConnection): Promise<void> {
    const text = await readFile(join(this.config.accounts, PROXY_ACCOUNTS_FILE), "utf8").catch(
      () => undefined,
    );
    if (text === undefined) return;
    const digest = computeDigest(text);
    if (this.appliedDigests.get("accounts") === digest) return;
    const accounts = JSON.parse(text) as readonly ProxyAccount[];
    const logFields = { accounts: accounts.length };
    const restricted = await admin.query("SELECT username FROM mysql_users WHERE use_ssl=1");
    const wasRestricted = new Set(restricted.map(({ username }) => username));
    await this.applyIfChanged(admin, "accounts", {
      digest,
      statements: buildProxysqlAccountStatements(accounts, this.config.requiresTls),
      logFields,
    });
    // MySQL cannot end a session that began without TLS, because it sees only ProxySQL's own connections.
    const tightened = accounts.filter(({ name, needsTls }) => needsTls && !wasRestricted.has(name));
    if (tightened.length > 0) await endSessions(admin, new Set(tightened.map(({ name }) => name)));
  }

  /** Reloads the certificate when it changes. ProxySQL reads the initial one at startup. */
  private async syncCertificate(admin: ProxysqlAdminConnection): Promise<void> {
    const text = await readFile(join(this.config.tls, "tls.crt"), "utf8").catch(() => undefined);
    if (text === undefined) return;
    await this.applyIfChanged(admin, "certificate", {
      digest: computeDigest(text),
      statements: ["PROXYSQL RELOAD TLS"],
    });
  }

  private async applyIfChanged(
    admin: ProxysqlAdminConnection,
    part: ConfigSection,
    { digest, statements, logFields }: { digest: string; statements: readonly string[]; logFields?: object },
  ): Promise<void> {
    if (this.appliedDigests.get(part) === digest) return;
    await admin.execute(statements);
    this.appliedDigests.set(part, digest);
    this.log(`updated ProxySQL's ${part}`, logFields);
  }

  /**
   * Exits if ProxySQL would ignore a configured variable, so that this pod does not replace a working one.
   */
  private async checkVariables(admin: ProxysqlAdminConnection): Promise<void> {
    const rows = await admin.query("SELECT variable_name AS name FROM global_variables");
    const known = new Set(rows.map(({ name }) => name));
    const unknown = this.config.variables.find((name) => !known.has(`mysql-${name}`));
    if (unknown === undefined) return;
    // The controller recognises this log line by its ending (capabilities/network/proxy/proxysql/config.ts).
    this.log("exiting because ProxySQL has no such variable", { variable: unknown });
    process.exit(1);
  }
}

async function endSessions(admin: ProxysqlAdminConnection, users: ReadonlySet<unknown>): Promise<void> {
  const sessions = await admin.query("SELECT SessionID AS id, user FROM stats_mysql_processlist");
  // A session may have ended meanwhile.
  for (const { id } of sessions.filter(({ user }) => users.has(user)))
    await admin.execute([`KILL CONNECTION ${Number(id)}`]).catch(() => undefined);
}

const computeDigest = (text: string): string => createHash("sha256").update(text).digest("hex");

/** Only the code is logged, because the message may quote a statement that contains a password. */
const getErrorCode = (error: unknown): string => String((error as { code?: string }).code ?? "unknown");
