/**
 * The history of a shared cluster's application and root Secrets. The members see a generated password in their
 * mounted Secret only at the next step, so a cluster event in between meets an outdated Secret.
 */
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { ANNOTATION, buildClusterLabels } from "../../api/kinds/labels";
import { withdrawCompromisedLogins } from "../../capabilities/accounts/users/builtInCompromise";
import { rotateBuiltInPasswords } from "../../capabilities/accounts/users/builtInPasswords";
import { RecreatedSecretTracker } from "../../capabilities/accounts/users/recreatedSecrets";
import { decodeSecretValue } from "../../capabilities/core/cluster/secrets/secrets";
import type { ReconcileContext } from "../../capabilities/core/reconciler/context";
import type { Secret } from "../../lib/kube/objects";
import { getErrorMessage } from "../../utils/errorMessage";
import { buildSampleCluster, FakeKube } from "../kit/controller/fakes";
import { LOOPBACK_PORTS, TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../kit/process/cluster";
import { getAgentLogin } from "../kit/process/podSetup";
import { openConnection } from "../kit/process/query";
import { waitFor } from "../kit/waits";
import { isOpen } from "./client";
import { Dice } from "./dice";
import {
  applyBuiltInStep,
  BUILT_IN_SECRETS,
  FIRST_PASSWORDS,
  type BuiltInPasswords,
  type BuiltInSecret,
  type BuiltInStep,
} from "./model/builtInAccounts";
import { CLUSTER_NAMESPACE } from "./model/steps";
import type { SharedCluster } from "./sharedCluster";

const DEADLINE_MS = 120_000;
const DAY_MS = 86_400_000;
const ROTATION_DAYS = 90;
/** Another name in the Secret leaves the account `app` as it is, which the harness needs for itself. */
const USERNAMES = { app: "storefront", root: TEST_MYSQL_ACCOUNTS.root.username };

/** A group takes one step for each cluster event, so it takes all of these, in an order of its own. */
const STEPS: readonly BuiltInStep[] = [
  ...BUILT_IN_SECRETS.flatMap((secret) =>
    (["edit", "compromise"] as const).map((kind) => ({ kind, secret })),
  ),
  { kind: "rotate" },
  { kind: "rotate" },
  { kind: "endOverlap" },
];

interface BuiltInAccount {
  readonly secret: BuiltInSecret;
  expected: BuiltInPasswords;
  /** The text of each password, in order. */
  readonly passwords: string[];
  /** The passwords before this number have been seen to fail. */
  refusedBefore: number;
}

const encode = (text: string): string => Buffer.from(text).toString("base64");

export class BuiltInHistory {
  private readonly lines: string[] = [];
  private readonly dice: Dice;
  private readonly remainingSteps: BuiltInStep[] = [];
  private readonly kube = new FakeKube(() => this.now().getTime());
  private readonly tracker = new RecreatedSecretTracker();
  private readonly accounts: readonly BuiltInAccount[];
  private clockSkewMs = 0;
  /** The sessions that a compromise must end. */
  private doomed: Connection[] = [];

  constructor(
    group: number,
    private readonly shared: SharedCluster,
  ) {
    this.dice = new Dice(group);
    this.accounts = BUILT_IN_SECRETS.map((secret) => {
      const { password } = TEST_MYSQL_ACCOUNTS[secret];
      const labels = buildClusterLabels("shop", "secret");
      const metadata = { name: `shop-${secret}`, namespace: CLUSTER_NAMESPACE, labels };
      const data = { username: encode(USERNAMES[secret]), password: encode(password) };
      this.kube.put({ apiVersion: "v1", kind: "Secret", metadata, data });
      return { secret, expected: FIRST_PASSWORDS, passwords: [password], refusedBefore: 1 };
    });
  }

  private now(): Date {
    return new Date(Date.now() + this.clockSkewMs);
  }

  private findSecret(secret: BuiltInSecret): Secret {
    return this.kube.find<Secret>(`Secret ${CLUSTER_NAMESPACE}/shop-${secret}`)!;
  }

  /** @throws an error that lists the steps so far */
  async takeStep(): Promise<void> {
    await this.mountSecrets();
    await this.checkAfter("the Secrets are mounted");
    if (this.remainingSteps.length === 0) this.remainingSteps.push(...this.dice.shuffle(STEPS));
    const step = this.remainingSteps.pop()!;
    // Rotation starts to count a password's age when it is turned on.
    if (step.kind === "rotate") await this.reconcile({ isRotated: true });
    await this.perform(step);
    for (const account of this.accounts)
      account.expected = applyBuiltInStep(account.expected, account.secret, step);
    await this.checkAfter(Object.values(step).join(" "));
  }

  private async perform(step: BuiltInStep): Promise<void> {
    if (!("secret" in step)) {
      this.clockSkewMs += (step.kind === "rotate" ? ROTATION_DAYS + 1 : 2) * DAY_MS;
      return;
    }
    const stored = this.findSecret(step.secret);
    if (step.kind === "edit") {
      this.kube.update(stored, { data: { password: encode(`edited-${this.lines.length}`) } });
      return this.mountSecrets();
    }
    const password = decodeSecretValue(stored, "password");
    const sessions = await Promise.all(this.shared.members.map((one) => logIn(one, step.secret, password)));
    this.doomed = sessions.flatMap((one) => one ?? []);
    const annotations = { [ANNOTATION.compromised]: this.now().toISOString() };
    this.kube.update(stored, { metadata: { annotations } });
  }

  /** Acts as the kubelet. */
  private async mountSecrets(): Promise<void> {
    for (const secret of BUILT_IN_SECRETS)
      for (const key of ["username", "password"]) {
        const path = join(this.shared.cluster.directory, "secrets", secret, key);
        await writeFile(`${path}.new`, decodeSecretValue(this.findSecret(secret), key));
        await rename(`${path}.new`, path);
      }
  }

  /** Runs the part of the cluster's reconcile that concerns these Secrets. */
  private async reconcile({ isRotated }: Pick<BuiltInPasswords, "isRotated">): Promise<void> {
    const { controller, primary } = this.shared;
    const context = {
      kube: this.kube,
      cluster: buildSampleCluster(isRotated ? { passwords: { rotate: `${ROTATION_DAYS}d` } } : {}),
      name: "shop",
      namespace: CLUSTER_NAMESPACE,
      now: this.now(),
      secrets: new Map(),
      observed: { loginSecrets: BUILT_IN_SECRETS.map((secret) => this.findSecret(secret)) },
      members: { writer: await primary.status() },
    } as unknown as ReconcileContext;
    const isApplied = (hash: string): boolean => controller.hasAppliedHash(hash);
    const { secrets } = await withdrawCompromisedLogins(context, { isApplied });
    controller.builtInLogins = await rotateBuiltInPasswords({ ...context, secrets }, isApplied, this.tracker);
  }

  /** Waits until the members agree with the model. @throws an error that lists the steps so far */
  async checkAfter(what: string): Promise<void> {
    this.lines.push(what);
    const revived: string[] = [];
    try {
      await waitFor("the built-in accounts", { deadlineMs: DEADLINE_MS, intervalMs: 500 }, async () => {
        await this.reconcile(this.accounts[0]!.expected);
        await this.shared.sync();
        const problems = await Promise.all(
          this.accounts.map((account) => this.checkAccount(account, revived)),
        );
        for (const connection of this.doomed)
          if (await isOpen({ connection, host: "" })) problems.push(["a compromised session is still open"]);
        return (revived.length === 0 && problems.flat().join("; ")) || { value: true };
      });
      if (revived.length > 0) throw new Error(revived.join("; "));
    } catch (error) {
      throw new Error(
        `The built-in accounts failed after: ${this.lines.join(", ")}\n${getErrorMessage(error)}`,
        { cause: error },
      );
    } finally {
      for (const connection of this.doomed.splice(0)) connection.destroy();
    }
    for (const account of this.accounts) account.refusedBefore = account.expected.oldestValid;
  }

  /** Returns what may still converge, and adds the passwords that work again to `revived`. */
  private async checkAccount(account: BuiltInAccount, revived: string[]): Promise<string[]> {
    const { secret, expected, passwords, refusedBefore } = account;
    const published = decodeSecretValue(this.findSecret(secret), "password");
    if (!passwords.includes(published)) passwords.push(published);
    if (passwords.indexOf(published) + 1 !== expected.latest)
      return [
        `shop-${secret} has password ${passwords.indexOf(published) + 1} instead of ${expected.latest}`,
      ];
    const problems: string[] = [];
    for (const member of this.shared.members)
      for (const [at, password] of passwords.entries()) {
        const number = at + 1;
        if (member === this.shared.behind && number > expected.withdrawnUpTo) continue;
        const connection = await logIn(member, secret, password);
        connection?.destroy();
        if ((connection !== undefined) === number >= expected.oldestValid) continue;
        const list =
          connection && number < refusedBefore && member !== this.shared.behind ? revived : problems;
        list.push(
          `password ${number} of shop-${secret} ${connection ? "works" : "is refused"} on ${member.name}`,
        );
      }
    return problems;
  }
}

/** Root can log in only through the socket. Returns undefined if the login or the first statement is refused. */
async function logIn(
  { host, directory }: LoopbackInstance,
  secret: BuiltInSecret,
  password: string,
): Promise<Connection | undefined> {
  const target =
    secret === "root"
      ? getAgentLogin(directory)
      : { host, port: LOOPBACK_PORTS.mysql, ssl: { rejectUnauthorized: false } };
  const connection = await openConnection({ ...target, user: USERNAMES[secret], password }).catch(
    () => undefined,
  );
  if (connection && (await isOpen({ connection, host: "" }))) return connection;
  connection?.destroy();
  return undefined;
}
