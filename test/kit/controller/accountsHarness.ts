/** Runs the controller for MySQLUsers and MySQLDatabases step by step, against a fake API and fake agents. */
import { CLEANUP_FINALIZER } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { DesiredUser } from "../../../api/wire/users";
import type { MySQLDatabaseSpec } from "../../../api/kinds/mysqldatabase";
import type { MySQLUserSpec } from "../../../api/kinds/mysqluser";
import type {
  AccountResource,
  AccountResourceValidators,
} from "../../../capabilities/accounts/users/resources";
import { AccountController } from "../../../capabilities/accounts/users/accountController";
import { createCertificateAuthority } from "../../../capabilities/core/cluster/secrets/certificates";
import type { Secret } from "../../../lib/kube/objects";
import { FakeAgents, FakeKube, buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "./fakes";

export const SAMPLE_PRIMARY_AGENT = {
  name: "shop-0",
  leadership: "shop-0.1 in term 1",
  clusterId: "c1",
  address: { ip: "10.0.0.1", host: "shop-0-0.shop-instances.retail.svc" },
  credentials: { certificate: "c", key: "k", authority: "a" },
};

export class AccountsTestHarness {
  readonly kube = new FakeKube(() => this.now.getTime());
  readonly agents = new FakeAgents();
  readonly validators: AccountResourceValidators = { user: () => [], database: () => [] };
  controller!: AccountController;
  now = new Date("2026-11-21T12:00:00Z");
  private uidCounter = 0;

  constructor() {
    this.kube.put(buildSampleCluster({}, { annotations: { "porpoise.dev/initialised": "true" } }));
    this.restartController();
  }

  /** Replaces the controller, which discards its in-memory state. */
  restartController(): void {
    const { kube, agents, validators } = this;
    this.controller = new AccountController({
      kube,
      agents,
      settings: SAMPLE_CONTROLLER_SETTINGS,
      validators,
      now: () => this.now,
      readCluster: (namespace, name) =>
        kube.get({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", namespace, name }) as Promise<never>,
    });
    void this.controller.stop(); // Tests trigger each reconcile explicitly.
    this.controller.clusterRegistry.update("retail/shop", {
      leader: SAMPLE_PRIMARY_AGENT,
      caBundle: "CA",
      host: "shop.retail.svc.cluster.local",
      port: 3306,
    });
  }

  /** Simulates `kubectl apply`. */
  put(
    kind: AccountResource["kind"],
    name: string,
    spec: object,
    more: Partial<AccountResource["metadata"]> = {},
  ): void {
    const { namespace = "retail" } = more;
    const stored = this.kube.find<AccountResource>(`${kind} ${namespace}/${name}`);
    const { uid = `u${(this.uidCounter += 1)}`, generation = 0 } = stored?.metadata ?? {};
    const metadata = { name, namespace, uid, generation: generation + 1, finalizers: [CLEANUP_FINALIZER] };
    const object = { apiVersion: "porpoise.dev/v1", kind, metadata: { ...metadata, ...more }, spec };
    this.kube.put({ ...object, ...(stored?.status && { status: stored.status }) });
  }

  /** Simulates `kubectl delete`, and the watch event if the controller removes the finalizer. */
  async delete(key: string): Promise<void> {
    const stored = this.find(key);
    this.kube.update(stored, { metadata: { deletionTimestamp: this.now.toISOString() } });
    await this.reconcile();
    if (!this.find(key)) this.controller.onDeleted(stored);
  }

  /** Creates the CA that signs client certificates. */
  async createAuthority(): Promise<void> {
    const { certificate, key } = await createCertificateAuthority(
      "shop",
      new Date(0),
      new Date("2040-01-01"),
    );
    const data = { "tls.crt": btoa(certificate), "tls.key": btoa(key) };
    this.kube.put({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "shop-ca", namespace: "retail" },
      data,
    });
  }

  /** Simulates `kubectl edit mysqlcluster`. */
  changeCluster(spec: MySQLClusterSpec): void {
    this.kube.put(buildSampleCluster(spec, { annotations: { "porpoise.dev/initialised": "true" } }));
  }

  /** Returns the user's entry in the document, with or without a password. */
  getSent(owner = "retail/api"): DesiredUser | undefined {
    const { users = [], usersWithoutPassword = [] } = this.agents.desiredAccounts ?? {};
    return [...users, ...usersWithoutPassword].find((one) => one.owner === owner);
  }

  listEvents(): string[] {
    const events = this.kube.all("Event") as readonly { reason?: string; message?: string }[];
    return events.map(({ reason, message }) => `${reason}: ${message}`);
  }

  applyUser(name: string, spec: Omit<MySQLUserSpec, "cluster"> = {}, more = {}): void {
    this.put("MySQLUser", name, { cluster: "shop", ...spec }, more);
  }

  applyDatabase(name: string, spec: Omit<MySQLDatabaseSpec, "cluster"> = {}, more = {}): void {
    this.put("MySQLDatabase", name, { cluster: "shop", ...spec }, more);
  }

  /** Delivers watch events for all objects, then reconciles. */
  async reconcile(times = 2): Promise<void> {
    for (let at = 0; at < times; at += 1) {
      for (const kind of ["MySQLUser", "MySQLDatabase", "Secret"])
        this.kube.all(kind).forEach((one) => this.controller.onChanged(one));
      await this.controller.reconcile("retail/shop");
    }
  }

  find(key: string): AccountResource {
    return this.kube.find<AccountResource>(key)!;
  }

  /** Returns "<phase>: <message of the Ready condition>". */
  describeStatus(key: string): string {
    const { phase = "", conditions = [] } = this.find(key)?.status ?? {};
    return `${phase}: ${conditions.find(({ type }) => type === "Ready")?.message ?? ""}`;
  }

  /** Returns a Secret's decoded values. */
  readSecret(name: string, namespace = "retail"): Record<string, string> {
    const { data = {} } = this.kube.find<Secret>(`Secret ${namespace}/${name}`)!;
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(value, "base64").toString()]),
    );
  }

  /** Returns the password hashes that were sent to the primary for a user. */
  getSentHashes(owner = "retail/api"): readonly string[] {
    return this.agents.desiredAccounts?.users.find((one) => one.owner === owner)?.hashes ?? [];
  }
}
