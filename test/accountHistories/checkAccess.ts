/** Tries logins and statements for one user on every member and one route, and compares the outcome with the model. */
import type { LoopbackInstance } from "../kit/process/cluster";
import { isOpen, readShownRights, runQuery, tryLogin, tryStatements, type Client } from "./client";
import {
  describeAccounts,
  endsSessions,
  getPermissions,
  isStricter,
  logIn,
  onDirectConnection,
  withdrawsAnything,
  type Login,
  type Permissions,
} from "./model/expectations";
import type { Right } from "./model/privileges";
import { judgeLogin, sharesConnections } from "./model/routes";
import { findByName, type State, type User } from "./model/state";
import { CLIENT_ADDRESSES, REQUIREMENTS, type ClusterEvent } from "./model/steps";
import type { Route } from "./routes";
import type { SharedCluster } from "./sharedCluster";

export interface Problem {
  /** `excess` is access that should have ended, and has a deadline. `final` cannot go away by waiting. */
  readonly kind: "excess" | "lack" | "final";
  readonly message: string;
}

interface Target {
  /** For a route, this is the primary. */
  readonly member: LoopbackInstance;
  readonly route?: Route | undefined;
}

interface Session extends Client, Target {
  readonly login: Login;
  fate: "survives" | "either" | "ends";
}

export class UserAccessChecker {
  /** The text of each password, by the model's number. */
  readonly passwords = new Map<number, string>();
  private sessions: Session[] = [];
  /** When the last withdrawal was in MySQL. Infinity until that has been observed. */
  private withdrawnAtMs = -Infinity;
  /** Set if the user has changed since a replica fell behind: the passwords which that replica still has. */
  private stalePasswords: readonly number[] | undefined;
  private hasChanged = true;

  constructor(
    readonly name: string,
    private readonly shared: SharedCluster,
    private readonly route: Route,
    private readonly withdrawalMs: number,
  ) {}

  /** Records what a step should do to the open sessions. */
  expectChange(before: State, after: State): void {
    const { name } = this;
    if (withdrawsAnything(before, after, name)) this.allowSessionsToEnd();
    for (const session of this.sessions)
      if (endsSessions(before, after, name, session.host)) session.fate = "ends";
    this.hasChanged ||= JSON.stringify(before.data.databases) !== JSON.stringify(after.data.databases);
    if (describeAccounts(before, name) === describeAccounts(after, name)) return;
    this.hasChanged = true;
    if (this.shared.behind) this.stalePasswords ??= findByName(before.users, name).passwords;
  }

  expectEvent(event: ClusterEvent): void {
    // A replica that catches up applies the withdrawals that it has missed.
    const repeatsWithdrawals = event === "catchUp" && this.stalePasswords !== undefined;
    if (repeatsWithdrawals || ["failover", "switchover", "restore"].includes(event))
      this.allowSessionsToEnd();
    this.stalePasswords = undefined;
    this.hasChanged ||= !["backup", "delay", "lag"].includes(event);
  }

  private allowSessionsToEnd(): void {
    this.withdrawnAtMs = Infinity;
    for (const session of this.sessions) if (session.fate === "survives") session.fate = "either";
  }

  /** `appliedAtMs` is when the primary was seen to have applied the last step. */
  async check(state: State, appliedAtMs: number): Promise<Problem[]> {
    this.withdrawnAtMs = Math.min(this.withdrawnAtMs, appliedAtMs);
    const user = findByName(state.users, this.name);
    const checkSessions = [...this.sessions].map((session) => this.checkSession(state, user, session));
    const problems = (await Promise.all(checkSessions)).flat();
    if (problems.length > 0) return problems;
    const { members, primary } = this.shared;
    const targets = [...members.map((member) => ({ member })), { member: primary, route: this.route }];
    const checkLogins = targets.map(async (target) => {
      for (const login of this.listLogins(user, target))
        problems.push(...(await this.checkLogin(state, target, login)));
    });
    await Promise.all(checkLogins);
    if (problems.length === 0) this.hasChanged = false;
    return problems;
  }

  /** The agents may still be ending sessions, including ones that were opened after the withdrawal. */
  private isWithdrawing(): boolean {
    return performance.now() < this.withdrawnAtMs + this.withdrawalMs;
  }

  private async checkSession(state: State, user: User, session: Session): Promise<Problem[]> {
    const subject = `the session of ${user.name}@${session.host} ${this.describe(session)}`;
    const isWithdrawing = this.isWithdrawing();
    const account = user.accounts.find(({ host }) => host === session.host);
    const isShared = sharesConnections(session.route);
    // The proxy may have logged in again, as the client itself could.
    if (isShared && judgeLogin(user, session.login, session.route).account) session.fate = "either";
    const isChecked = this.hasChanged && session.fate !== "ends";
    const outcomes = isChecked
      ? await tryStatements(session, state, session.member === this.shared.primary).catch(String)
      : new Map<Right, boolean>();
    if (!(await isOpen(session))) {
      session.connection.destroy();
      this.sessions = this.sessions.filter((one) => one !== session);
      return session.fate === "survives" && !isShared
        ? [{ kind: "final", message: `${subject} was ended without a withdrawal` }]
        : [];
    }
    if (typeof outcomes === "string")
      return [{ kind: isShared ? "lack" : "final", message: `${subject} failed: ${outcomes}` }];
    if (session.fate === "ends" || !account) return [{ kind: "excess", message: `${subject} is still open` }];
    if (!isWithdrawing) session.fate = "survives";
    // MySQL does not give an open session the roles and privileges that were added later.
    return compareRights(
      subject,
      { ...this.onRoute(getPermissions(state, user, account), session.route), required: new Set() },
      outcomes,
    );
  }

  /** Without a change to the user, its roles or the cluster, one login on each member has to suffice. */
  private listLogins(user: User, { member, route }: Target): Login[] {
    const password = user.passwords[0] ?? user.passwordCount;
    const transport = route?.name === "router" && user.require === "none" ? "ssl" : user.require;
    const usual = CLIENT_ADDRESSES.map((address) => ({ address, transport, password }));
    const base = usual.find((login) => logIn(user, login)) ?? usual[0]!;
    if (!this.hasChanged) return logIn(user, base) ? [base] : [];
    const stale = member === this.shared.behind ? (this.stalePasswords?.slice(0, 1) ?? []) : [];
    const withStale = [
      ...usual,
      ...stale.flatMap((old) => usual.map((login) => ({ ...login, password: old }))),
    ];
    const weaker = REQUIREMENTS.filter((one) => isStricter(user.require, one));
    const others = [
      ...weaker.map((transport) => ({ ...base, transport, password: stale[0] ?? password })),
      ...[...this.passwords.keys()]
        .filter((one) => one !== password)
        .map((old) => ({ ...base, password: old })),
    ];
    return [...withStale, ...others].filter((one) => this.passwords.has(one.password));
  }

  private async checkLogin(state: State, target: Target, login: Login): Promise<Problem[]> {
    const { member, route } = target;
    const user = findByName(state.users, this.name);
    // A replica that is behind may lack what was added and keep a replaced password, but nothing that was withdrawn.
    const isStale = this.mayBeStale(target);
    const isReplaced = isStale && login.password > user.withdrawnUpTo;
    const known = isReplaced ? { ...user, passwords: [login.password] } : user;
    const { account, isRequired } = judgeLogin(known, login, route);
    const subject = `${user.name} from ${login.address} (password ${login.password}, transport ${login.transport}) ${this.describe(target)}`;
    const credentials = { ...login, user: user.name, password: this.passwords.get(login.password) ?? "" };
    const client = await tryLogin(route ?? member, credentials, this.shared.certificate);
    if (typeof client === "string")
      return account && isRequired && !isStale
        ? [{ kind: "lack", message: `${subject} cannot log in: ${client}` }]
        : [];
    let problems: Problem[] = [{ kind: "excess", message: `${subject} can log in` }];
    if (account) {
      const permissions = {
        ...this.onRoute(getPermissions(state, user, account), route),
        ...(isStale && { required: new Set<Right>() }),
      };
      problems = await this.checkRights(state, { ...client, member }, permissions, subject).catch(
        (error: unknown) =>
          isStale ? [] : [{ kind: "lack" as const, message: `${subject} failed: ${error}` }],
      );
    }
    if (problems.length === 0 && !isStale) await this.keep(state, { ...client, ...target, login });
    else client.connection.destroy();
    return problems;
  }

  /** MySQL Router may log a client in to any replica. */
  private mayBeStale({ member, route }: Target): boolean {
    return this.stalePasswords !== undefined && (member === this.shared.behind || route?.name === "router");
  }

  private async checkRights(
    state: State,
    client: Client & Pick<Session, "member">,
    permissions: Permissions,
    subject: string,
  ): Promise<Problem[]> {
    if (!this.hasChanged) return [];
    // A proxy can pass on a server connection that an account of another history has used.
    const [{ roles } = {}] = await runQuery(client.connection, "SELECT CURRENT_ROLE() roles");
    if (
      String(roles)
        .match(/\bh\d+x/g)
        ?.some((prefix) => prefix !== state.prefix)
    )
      return [{ kind: "final", message: `${subject} has inherited the roles ${roles}` }];
    const shown = await readShownRights(client, state);
    const listed = [...shown, ...permissions.required].map((right) => [right, shown.has(right)] as const);
    const outcomes = await tryStatements(client, state, client.member === this.shared.primary);
    return [
      ...compareRights(subject, permissions, outcomes),
      ...compareRights(`according to SHOW GRANTS, ${subject}`, permissions, new Map(listed)),
    ];
  }

  /** Keeps one session for each member, route and address. It selects a database, whose privileges MySQL then caches. */
  private async keep(state: State, session: Omit<Session, "fate">): Promise<void> {
    const { member, route, login, connection } = session;
    const isTwin = (one: Session): boolean =>
      one.route === route &&
      (route !== undefined || (one.member === member && one.login.address === login.address));
    if (this.sessions.some(isTwin)) return connection.destroy();
    this.sessions.push({ ...session, fate: this.isWithdrawing() ? "either" : "survives" });
    for (const database of Object.keys(state.data.databases))
      await runQuery(connection, `USE ${database}`).catch(() => undefined);
  }

  private onRoute(permissions: Permissions, route: Route | undefined): Permissions {
    const { usesGroupReplication: isGroup } = this.shared;
    return route?.name === "gateway" && !isGroup ? permissions : onDirectConnection(permissions, isGroup);
  }

  private describe({ member, route }: Target): string {
    if (route) return `through the ${route.name}`;
    const { primary, behind } = this.shared;
    const role = member === primary ? "primary" : member.role === "learner" ? "read replica" : "replica";
    return `on the ${role} ${member.name}${member === behind ? ", which is behind," : ""}`;
  }

  close(): void {
    for (const { connection } of this.sessions) connection.destroy();
  }
}

function compareRights(
  subject: string,
  { required, possible }: Permissions,
  outcomes: ReadonlyMap<Right, boolean>,
): Problem[] {
  const excess = [...outcomes].filter(([right, has]) => has && !possible.has(right)).map(([right]) => right);
  const lacking = [...outcomes].filter(([right, has]) => !has && required.has(right)).map(([right]) => right);
  const list = (rights: readonly Right[]): string =>
    rights.slice(0, 4).join(", ") + (rights.length > 4 ? " and more" : "");
  return [
    ...(excess.length > 0 ? [{ kind: "excess", message: `${subject} has ${list(excess)}` } as const] : []),
    ...(lacking.length > 0 ? [{ kind: "lack", message: `${subject} lacks ${list(lacking)}` } as const] : []),
  ];
}
