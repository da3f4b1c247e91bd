/** Restores the group's backup into a new cluster, and checks who can log in before and after the manifests are applied. */
import { join } from "node:path";
import { getDirectoryStore, prepareRestoreJobConfig, startBackupJobProcess } from "../kit/backup/backupJob";
import { initialiseCluster, startRelaxedCluster } from "../kit/loopback/steps";
import { LoopbackAccountsController } from "../kit/process/accountsController";
import type { LoopbackCluster, LoopbackInstance } from "../kit/process/cluster";
import { waitFor } from "../kit/waits";
import { applyResource, findResource, validateUserWithoutProxy, type ResourceName } from "./admission";
import { toResourceName } from "./checkResources";
import { readShownRights, tryLogin, tryStatements, type ClientCertificate } from "./client";
import { buildCopyState } from "./model/copy";
import { getPermissions, logIn, onDirectConnection } from "./model/expectations";
import { isPresent, type State, type User } from "./model/state";
import { CLIENT_ADDRESSES } from "./model/steps";
import type { SharedCluster } from "./sharedCluster";

const CLUSTER_TIMEOUT_MS = 300_000;
/** It exceeds the 30 s between an agent's comparisons. */
const CONVERGENCE_MS = 90_000;
/** The distance between the subnets of a group's cluster and of its copy. */
const SUBNET_OFFSET = -100;

/** The passwords that each account has ever had at the source, by user name. */
export type KnownPasswords = ReadonlyMap<string, readonly string[]>;

export class RestoredCopy {
  private constructor(
    private readonly source: SharedCluster,
    private readonly controller: LoopbackAccountsController,
    private readonly primary: LoopbackInstance,
    private readonly certificate: ClientCertificate,
  ) {}

  /** The copy has one Raft member, and exists only while `work` runs. */
  static async use(shared: SharedCluster, work: (copy: RestoredCopy) => Promise<void>): Promise<void> {
    const cluster = await startCopy(shared);
    const { spec } = shared.controller.kube.all("MySQLCluster")[0] as { spec?: object };
    const controller = new LoopbackAccountsController(
      cluster,
      { ...spec, topology: "raft" },
      validateUserWithoutProxy,
    );
    try {
      const primary = await initialiseCluster(cluster, CLUSTER_TIMEOUT_MS);
      const { certificate: cert, key } = await cluster.authority.issue(["client"], []);
      await work(new RestoredCopy(shared, controller, primary, { cert, key }));
    } finally {
      await controller.close();
      await cluster.close();
    }
  }

  /** `state` is that of the source. @throws Error with the differences from the model */
  async check(state: State, passwords: KnownPasswords): Promise<void> {
    await this.assertRefused(passwords, "before any manifest was applied");
    const expected = buildCopyState(state, await this.applyManifests(state));
    const declared = new Map<string, string>();
    await waitFor("the accounts of the copy", { deadlineMs: CONVERGENCE_MS, intervalMs: 500 }, async () => {
      const problems: string[] = [];
      for (const user of expected.users.filter(isPresent)) {
        const { password } = this.controller.readSecret(`${user.name}-mysql`, user.namespace) ?? {};
        if (password === undefined) return `${user.name} has no Secret`;
        declared.set(user.name, password);
        problems.push(...(await this.checkUser(expected, user, password)));
      }
      return problems.join("\n") || { value: true };
    });
    const undeclared = [...passwords].map(
      ([user, all]) => [user, all.filter((one) => one !== declared.get(user))] as const,
    );
    await this.assertRefused(new Map(undeclared), "after the manifests were applied");
  }

  private async assertRefused(passwords: KnownPasswords, when: string): Promise<void> {
    const logins = [...passwords].flatMap(([user, all]) =>
      all.flatMap((password, at) => CLIENT_ADDRESSES.map((address) => ({ user, password, address, at }))),
    );
    for (const { at, ...login } of logins) {
      // A certificate meets every requirement.
      const client = await tryLogin(this.primary, { ...login, transport: "x509" }, this.certificate);
      if (typeof client === "string") continue;
      client.connection.destroy();
      throw new Error(
        `the copy admits ${login.user} from ${login.address} with the source's password ${at + 1}, ${when}`,
      );
    }
  }

  /** Returns the names of the resources that admission accepted. Only the users' own Secrets are applied too. */
  private async applyManifests({ users, databases }: State): Promise<Set<string>> {
    const applied = new Set<string>();
    const apply = async (name: string, id: ResourceName): Promise<void> => {
      const { spec } = findResource(this.source.controller.kube, id) ?? {};
      if (spec && (await applyResource(this.controller.kube, id, spec)) === undefined) applied.add(name);
    };
    for (const { name, namespace } of databases)
      await apply(name, { kind: "MySQLDatabase", namespace, name: toResourceName(name) });
    for (const { name, namespace } of users) {
      const secret = this.source.controller.readSecret(`${name}-own`, namespace);
      if (secret) this.controller.putSecret(`${name}-own`, secret, name, namespace);
      await apply(name, { kind: "MySQLUser", namespace, name });
    }
    return applied;
  }

  private async checkUser(state: State, user: User, password: string): Promise<string[]> {
    const problems: string[] = [];
    for (const address of CLIENT_ADDRESSES) {
      const login = { address, transport: user.require };
      const account = logIn(user, { ...login, password: user.passwords[0] ?? 0 });
      const subject = `in the copy, ${user.name} from ${address}`;
      const client = await tryLogin(this.primary, { ...login, user: user.name, password }, this.certificate);
      if (typeof client === "string") {
        if (account) problems.push(`${subject} cannot log in: ${client}`);
        continue;
      }
      try {
        if (!account) return [`${subject} can log in`];
        // A group's accounts may stream directly, and a Raft cluster withdraws that only once it has gone unused.
        const { required, possible } = onDirectConnection(
          getPermissions(state, user, account),
          this.source.usesGroupReplication,
        );
        const shown = await readShownRights(client, state);
        const listed = [...shown, ...required].map((right) => [right, shown.has(right)] as const);
        const wrong = [...listed, ...(await tryStatements(client, state, true))].filter(([right, has]) =>
          has ? !possible.has(right) : required.has(right),
        );
        problems.push(...wrong.map(([right, has]) => `${subject} ${has ? "has" : "lacks"} ${right}`));
      } catch (error) {
        // A revocation ends the session.
        problems.push(`${subject} failed: ${error}`);
      } finally {
        client.connection.destroy();
      }
    }
    return problems.slice(0, 4);
  }
}

async function startCopy({ cluster, backupPath: path }: SharedCluster): Promise<LoopbackCluster> {
  const data = join(cluster.directory, "copy");
  const config = prepareRestoreJobConfig(cluster, { store: getDirectoryStore(cluster), path, data });
  const { code, result } = await startBackupJobProcess(cluster.directory, "restore", config).exit;
  if (code !== 0) throw new Error(`the restore into a new cluster failed: ${result.error}`);
  return startRelaxedCluster({
    subnet: Number(cluster.options.subnet) + SUBNET_OFFSET,
    members: 1,
    config: Object.fromEntries(
      Object.entries(cluster.options.config ?? {}).filter(([name]) => name !== "admin_port"),
    ),
    intentLimitMs: CLUSTER_TIMEOUT_MS,
    clusterId: "7d3c1a52-0000-4000-8000-00000000c0b1",
    restoredVolume: data,
  });
}
