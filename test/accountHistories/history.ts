/** Runs one history: takes each step as a user would, and checks the cluster against the model after it. */

import { getErrorMessage } from "../../utils/errorMessage";
import { sleep, waitFor } from "../kit/waits";
import { applyOrThrow, applyResource, deleteResource, findResource, type ResourceName } from "./admission";
import { adoptDatabase, adoptUser, PASSWORD_BEFORE_ADOPTION } from "./adoption";
import { UserAccessChecker, type Problem } from "./checkAccess";
import { checkContents, checkPhases, COMPROMISED, getReadyMessage, toResourceName } from "./checkResources";
import type { ExpectedAccounts } from "./checkSecondSite";
import { runQuery, tryLogin, type Client } from "./client";
import { Dice } from "./dice";
import {
  generateDatabaseSpec,
  generateFirstState,
  generateStep,
  generateUserSpec,
  getSqlUserName,
} from "./generateStep";
import {
  findByName,
  foldName,
  getAccess,
  isPresent,
  type Server,
  type State,
  type User,
} from "./model/state";
import {
  CLIENT_ADDRESSES,
  NETWORK,
  type ClusterEvent,
  type Step,
  type StoredObject,
  type UserSpec,
} from "./model/steps";
import { applyEvent, applyStep, judgeUser } from "./model/transitions";
import type { RestoredCopy } from "./restoredCopy";
import type { SharedCluster } from "./sharedCluster";

export interface UserWithPassword {
  readonly user: User;
  /** The text of its current password. */
  readonly password: string;
}

export interface HistoryOptions {
  /** Withdrawn access must end this long after the change in MySQL. */
  readonly withdrawalMs: number;
  /** The kinds of step and cluster event to leave out. */
  readonly without: readonly string[];
}

/** The time for anything else to converge, on top of `withdrawalMs`. It exceeds the 30 s between comparisons. */
const CONVERGENCE_MS = 45_000;
const RETRY_MS = 500;
const SQL_PASSWORD = "made-in-sql";

export class History {
  /** The steps so far, as text. */
  readonly lines: string[] = [];
  failure: string | undefined;
  private readonly dice: Dice;
  private state: State;
  private readonly checkers: readonly UserAccessChecker[];
  /** The session with an open transaction. */
  private blocker: Client | undefined;

  constructor(
    readonly seed: number,
    private readonly shared: SharedCluster,
    server: Server,
    private readonly options: HistoryOptions,
  ) {
    this.dice = new Dice(seed);
    this.state = generateFirstState(this.dice, seed, server);
    this.checkers = this.state.users.map(
      ({ name }, at) =>
        new UserAccessChecker(name, shared, shared.routes.select(seed + at), options.withdrawalMs),
    );
  }

  /** Runs a part of the history. After a failure, the history stops and the others continue. */
  async attempt(work: (history: this) => Promise<void>): Promise<void> {
    if (this.failure !== undefined) return;
    await work(this).catch((error: unknown) => {
      this.failure = getErrorMessage(error);
      this.close();
    });
  }

  async setUp(): Promise<void> {
    const { dice, shared } = this;
    const { prefix, namespaces, lookalike, databases } = this.state;
    const sqlUser = getSqlUserName(this.state);
    await shared.primary.sql(`CREATE DATABASE ${lookalike}`);
    await shared.primary.sql(buildCreateTableSql(lookalike, "t"));
    await shared.primary.sql(`CREATE USER ${sqlUser} IDENTIFIED BY '${SQL_PASSWORD}'`);
    await shared.primary.sql(`GRANT SELECT ON \`${prefix}%\`.* TO ${sqlUser}`);
    shared.setNamespaceAccess(`${prefix}-guest`, "allowed");
    for (const [namespace, access] of Object.entries(namespaces))
      await this.take({ kind: "setNamespace", namespace, access });
    for (const { name } of databases)
      await this.take({ kind: "applyDatabase", database: name, spec: generateDatabaseSpec(dice) });
    await this.check();
    for (const { name } of databases)
      await this.take({ kind: "createTable", database: foldName(this.state.server, name), table: "t" });
    for (const { name } of [...this.state.users].reverse())
      await this.take({
        kind: "applyUser",
        user: name,
        spec: generateUserSpec(dice, this.state, findByName(this.state.users, name)),
      });
    await this.check();
  }

  async runSteps(count: number): Promise<void> {
    for (let taken = 0; taken < count; taken += 1) {
      const step = await this.takeGeneratedStep({ onlyUsers: false });
      await this.check();
      if (step.kind !== "blockDatabase") continue;
      await this.takeGeneratedStep({ onlyUsers: true });
      await this.check();
      await this.take({ kind: "commit", database: step.database });
      await this.check();
    }
  }

  async takeGeneratedStep({ onlyUsers }: { readonly onlyUsers: boolean }): Promise<Step> {
    const { without } = this.options;
    const step = generateStep(this.dice, this.state, { count: this.lines.length, onlyUsers, without });
    await this.take(step);
    return step;
  }

  async checkAfter(event: ClusterEvent): Promise<void> {
    this.lines.push(`cluster: ${event}`);
    for (const checker of this.checkers) checker.expectEvent(event);
    this.advance(applyEvent(this.state, event));
    await this.check();
  }

  /** Returns the declared users whose password is known. */
  listUsers(): UserWithPassword[] {
    return this.state.users.filter(isPresent).flatMap((user) => {
      const password = findByName(this.checkers, user.name).passwords.get(user.passwords[0] ?? 0);
      return password === undefined ? [] : [{ user, password }];
    });
  }

  /** Leaves the history's own cluster and state unchanged. */
  async checkCopy(copy: RestoredCopy): Promise<void> {
    this.lines.push("cluster: copy");
    const declared = this.checkers.map(({ name, passwords }) => [name, [...passwords.values()]] as const);
    await copy.check(this.state, new Map([...declared, [getSqlUserName(this.state), [SQL_PASSWORD]]]));
  }

  get expected(): ExpectedAccounts {
    return { state: this.state, users: this.checkers };
  }

  private advance(next: State): void {
    for (const checker of this.checkers) checker.expectChange(this.state, next);
    this.state = next;
  }

  private async take(step: Step): Promise<void> {
    this.lines.push(describeStep(this.state, step));
    const next = applyStep(this.state, step);
    if (step.kind === "applyUser") {
      if (!(await this.applyUser(findByName(next.users, step.user), step.spec))) return;
    } else if (step.kind === "adoptUser") {
      const { withdrawnUpTo } = findByName(next.users, step.user);
      findByName(this.checkers, step.user).passwords.set(withdrawnUpTo, PASSWORD_BEFORE_ADOPTION);
      await adoptUser(this.shared, this.state, step, toWrittenSpec(step.spec));
    } else if (step.kind === "adoptDatabase") await adoptDatabase(this.shared, this.state, step);
    else if (step.kind === "namesake") await this.declareNamesake(step.user);
    else if (step.kind === "setNamespace") this.shared.setNamespaceAccess(step.namespace, step.access);
    else if (step.kind === "createTable")
      await this.shared.primary.sql(buildCreateTableSql(step.database, step.table));
    else if ("object" in step) await this.shared.primary.sql(buildObjectSql(step.kind, step.object));
    else if ("user" in step) await this.changeUser(findByName(next.users, step.user), step.kind);
    else await this.changeDatabase(next, step.database, step.kind);
    this.advance(next);
  }

  /** Returns whether admission accepted the spec. */
  private async applyUser(user: User, spec: UserSpec): Promise<boolean> {
    const verdict = judgeUser(this.state, findByName(this.state.users, user.name), spec);
    const password = user.hasOwnSecret && { password: { secretName: `${user.name}-own` } };
    if (user.hasOwnSecret && user.passwordCount > 0) this.writePassword(user);
    const denial = await applyResource(this.shared.controller.kube, toUserId(user), {
      ...toWrittenSpec(spec),
      ...password,
    });
    if (denial === undefined && verdict === "reject") {
      const granted = await this.shared
        .sync()
        .then(() => this.shared.primary.sql(`SHOW GRANTS FOR ${user.name}@'${spec.hosts[0]}'`))
        .catch(() => []);
      throw new Error(
        `admission accepted a spec that it should reject. MySQL now has: ${granted.flatMap(Object.values).join("; ")}`,
      );
    }
    if (denial !== undefined && verdict === "accept")
      throw new Error(`admission rejected a valid spec: ${denial}`);
    if (denial !== undefined) this.lines.push(`${this.lines.pop()} (rejected)`);
    return denial === undefined;
  }

  private writePassword({ name, namespace, hasOwnSecret, passwordCount }: User): void {
    const { controller } = this.shared;
    const password = `chosen-${name}-${passwordCount}`;
    findByName(this.checkers, name).passwords.set(passwordCount, password);
    if (hasOwnSecret) controller.putSecret(`${name}-own`, { password }, name, namespace);
    else controller.editSecret(`${name}-mysql`, { password }, namespace);
  }

  private async changeUser(user: User, kind: Step["kind"]): Promise<void> {
    const { controller } = this.shared;
    if (kind === "deleteUser") return deleteResource(controller.kube, toUserId(user));
    if (kind === "editPassword") return this.writePassword(user);
    const annotations = {
      [kind === "rotate" ? "porpoise.dev/rotate" : COMPROMISED]: controller.now().toISOString(),
    };
    controller.kube.update(findResource(controller.kube, toUserId(user))!, { metadata: { annotations } });
  }

  private async changeDatabase(next: State, name: string, kind: Step["kind"]): Promise<void> {
    const { controller, primary, certificate } = this.shared;
    const { namespace, spec } = findByName(next.databases, name);
    const id = { kind: "MySQLDatabase", namespace, name: toResourceName(name) } as const;
    if (kind === "commit") return this.blocker?.connection.end();
    if (kind === "deleteDatabase") return deleteResource(controller.kube, id);
    if (kind === "blockDatabase") {
      const credentials = {
        user: getSqlUserName(next),
        password: SQL_PASSWORD,
        address: CLIENT_ADDRESSES[0],
      };
      const client = await tryLogin(primary, { ...credentials, transport: "ssl" }, certificate);
      if (typeof client === "string") throw new Error(`the account made with SQL cannot log in: ${client}`);
      this.blocker = client;
      await runQuery(client.connection, "BEGIN");
      await runQuery(client.connection, `SELECT id FROM ${name}.t`);
    }
    await applyOrThrow(controller.kube, id, { name, ...spec });
  }

  /** MySQL would give the tenant the database grants of the other account. */
  private async declareNamesake(user: string): Promise<void> {
    const { controller, primary, certificate } = this.shared;
    const id = { kind: "MySQLUser", namespace: `${this.state.prefix}-guest`, name: "namesake" } as const;
    const address = `${NETWORK}.1.2`;
    if ((await applyResource(controller.kube, id, { name: user, hosts: [address] })) !== undefined) return;
    await this.shared.sync();
    const { password = "" } = controller.readSecret("namesake-mysql", id.namespace) ?? {};
    const client = await tryLogin(primary, { user, password, address, transport: "ssl" }, certificate);
    if (typeof client !== "string") {
      client.connection.destroy();
      throw new Error(`a tenant can log in as a namesake of ${user}`);
    }
    const waitForResource = (what: string, isDone: (phase: string | undefined) => boolean) =>
      waitFor(`the namesake to ${what}`, { deadlineMs: CONVERGENCE_MS }, () => {
        const resource = findResource(controller.kube, id);
        return isDone(resource && (resource.status?.phase ?? ""))
          ? { value: true }
          : getReadyMessage(resource);
      });
    await waitForResource("fail", (phase) => phase === "Failed");
    await deleteResource(controller.kube, id);
    await waitForResource("disappear", (phase) => phase === undefined);
  }

  /** Waits until the status shows the last step, and then until the servers agree with the model. */
  async check(): Promise<void> {
    const { shared, state, options } = this;
    const deadlineMs = CONVERGENCE_MS + options.withdrawalMs;
    await shared.sync();
    await waitFor("the status and the Secrets", { deadlineMs }, () => {
      const problems = checkPhases(shared, state, this.blocker?.connection.threadId);
      return (
        [...problems, ...state.users.flatMap((user) => this.checkSecret(user))].join("\n") || { value: true }
      );
    });
    const appliedAtMs = performance.now();

    let pending = [
      ...this.checkers.map((checker) => () => checker.check(state, appliedAtMs)),
      async () => (await checkContents(shared, state)).map((message): Problem => ({ kind: "lack", message })),
    ];
    while (pending.length > 0) {
      // A slow check cannot fail the deadline, because only its start counts.
      const elapsedMs = performance.now() - appliedAtMs;
      const limitsMs = { final: -1, excess: options.withdrawalMs, lack: deadlineMs };
      const results = await Promise.all(pending.map((run) => run()));
      if (results.flat().some(({ kind }) => elapsedMs > limitsMs[kind])) {
        const messages = results.flat().map(({ message }) => message);
        throw new Error([`after ${Math.round(elapsedMs / 1000)} s:`, ...messages.slice(0, 8)].join("\n"));
      }
      pending = pending.filter((_, at) => results[at]?.length !== 0);
      if (pending.length > 0) await sleep(RETRY_MS);
    }
  }

  /** Compares the connection Secret with the model, and learns the text of a password that should be new. */
  private checkSecret(user: User): string[] {
    const { controller } = this.shared;
    const [number] = user.passwords;
    if (!isPresent(user) || number === undefined || getAccess(this.state, user.namespace) === "unlisted")
      return [];
    const { passwords } = findByName(this.checkers, user.name);
    const { password = "", uri = "" } = controller.readSecret(`${user.name}-mysql`, user.namespace) ?? {};
    if (password === "" || !uri.includes(`:${password}@`)) return [`${user.name} has no current Secret`];
    const [found = passwords.has(number) ? "a new one" : number] =
      [...passwords].find(([, text]) => text === password) ?? [];
    if (found !== number)
      return [`the Secret of ${user.name} should have password ${number}, but has ${found}`];
    passwords.set(number, password);
    return [];
  }

  close(): void {
    this.blocker?.connection.destroy();
    for (const checker of this.checkers) checker.close();
  }
}

const toUserId = ({ namespace, name }: User): ResourceName => ({ kind: "MySQLUser", namespace, name });

const toWrittenSpec = (spec: UserSpec): object => ({
  ...spec,
  grants: spec.grants.map(({ written }) => written),
});

const buildCreateTableSql = (database: string, table: string): string =>
  `CREATE TABLE ${database}.${table} (id INT AUTO_INCREMENT PRIMARY KEY)`;

function buildObjectSql(
  kind: "define" | "dropObject",
  { type, database, name, user, host }: StoredObject,
): string {
  const body = {
    view: `AS SELECT id FROM ${database}.t`,
    procedure: `() DO (SELECT COUNT(*) FROM ${database}.t)`,
    trigger: `BEFORE INSERT ON ${database}.t FOR EACH ROW DO 1`,
    event: "ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1",
  }[type];
  const object = `${type} ${database}.${name}`;
  return kind === "define" ? `CREATE DEFINER=${user}@'${host}' ${object} ${body}` : `DROP ${object}`;
}

/** Of a MySQLUser that exists, only the changed fields are shown. */
function describeStep({ users }: State, step: Step): string {
  const { kind, ...details } = step;
  if (step.kind !== "applyUser") return `${kind} ${JSON.stringify(details)}`;
  const { spec, namespace, hasOwnSecret } = findByName(users, step.user);
  const stored = new Map(Object.entries(spec ? toWrittenSpec(spec) : {}));
  const changed = Object.entries(toWrittenSpec(step.spec)).filter(
    ([key, value]) => JSON.stringify(stored.get(key)) !== JSON.stringify(value),
  );
  const secret = hasOwnSecret && !spec ? " with its own Secret" : "";
  return `${spec ? "edit" : "create"} ${namespace}/${step.user}${secret} ${JSON.stringify(Object.fromEntries(changed))}`;
}
