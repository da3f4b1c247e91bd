/**
 * Runs everything in the controller that concerns the accounts of retail/shop, one reconcile at a time. Each site has
 * its own fake Kubernetes API, and knows the other only through a link Secret.
 */
import { ANNOTATION, buildClusterLabels, LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { deriveLoginKey } from "../../../api/mysql/linkAccount";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { credentialsReconciler } from "../../../capabilities/accounts/credentials/reconciler";
import {
  AccountController,
  type AccountControllerDependencies,
} from "../../../capabilities/accounts/users/accountController";
import {
  createAccountAccessReconciler,
  type ClusterAccountRegistry,
} from "../../../capabilities/accounts/users/reconciler";
import { toDefaultedCluster } from "../../../capabilities/core/cluster/cluster";
import { decodeSecretValue } from "../../../capabilities/core/cluster/secrets/secrets";
import type { ReconcileContext } from "../../../capabilities/core/reconciler/context";
import type { Secret } from "../../../lib/kube/objects";
import { validateDatabase } from "../../../webhooks/mysqldatabase/admission";
import { validateUser } from "../../../webhooks/mysqluser/admission";
import { TEST_MYSQL_ACCOUNTS } from "../process/podSetup";
import { buildSampleCluster, FakeKube, SAMPLE_CONTROLLER_SETTINGS } from "./fakes";

const NAMESPACE = "retail";
const KEY = `${NAMESPACE}/shop`;
const { password: REPLICATION_PASSWORD } = TEST_MYSQL_ACCOUNTS.system;

export interface SiteControllerOptions {
  readonly agents: AccountControllerDependencies["agents"];
  readonly clusterId: string;
  readonly peerId: string;
  /** Returns the status of the member that leads the cluster. */
  readLeader(): Promise<MemberStatus>;
  now(): Date;
}

const encodeValues = (values: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]));

/** Runs the reconcilers of the cluster retail/shop that concern its accounts, and returns what they have observed. */
export async function reconcileClusterLogins(
  kube: FakeKube,
  registry: ClusterAccountRegistry,
  options: SiteControllerOptions,
): Promise<ReconcileContext["observed"]> {
  const { agents, clusterId, peerId } = options;
  const leader = await options.readLeader();
  const cluster = toDefaultedCluster(kube.find<MySQLCluster>(`MySQLCluster ${KEY}`)!);
  const own = kube
    .all<Secret>("Secret")
    .filter(({ metadata }) => metadata.labels?.[LABEL.cluster] === "shop");
  const observed = {
    credentials: { certificate: "", key: "", authority: "CA" },
    instances: [{ name: leader.name, member: leader, pod: { ip: "127.0.0.1" } }],
    sourceCluster: cluster.spec.replicaOf && {
      name: `${peerId}@db:3306`,
      intent: { clusterId: peerId, isFar: true },
    },
  } as unknown as ReconcileContext["observed"];
  const context = {
    cluster,
    name: "shop",
    namespace: NAMESPACE,
    clusterId,
    initialised: true,
    formerClusterIds: [],
    now: options.now(),
    settings: SAMPLE_CONTROLLER_SETTINGS,
    secrets: new Map(own.map((one) => [one.metadata.name, one])),
    kube,
    agents,
    members: { leader, writer: leader },
    observed,
  } as unknown as ReconcileContext;
  for (const reconciler of [credentialsReconciler, createAccountAccessReconciler(registry)])
    Object.assign(observed, await reconciler.reconcile?.(context));
  return observed;
}

export class SiteController {
  readonly kube: FakeKube;
  /** What the last reconcile of the cluster has observed. */
  observed: ReconcileContext["observed"] = {};
  private controller!: AccountController;

  constructor(private readonly options: SiteControllerOptions) {
    this.kube = new FakeKube(() => options.now().getTime());
    this.applyCluster();
    this.putSecret("link", { "login-key": deriveLoginKey(REPLICATION_PASSWORD) ?? "" }, {});
    const { app, root, system } = TEST_MYSQL_ACCOUNTS;
    this.putSecret("shop-app", app);
    this.putSecret("shop-root", root);
    this.putSecret("shop-system", { ...system, "repl-password": REPLICATION_PASSWORD });
    this.restart();
  }

  restart(): void {
    this.controller = new AccountController({
      kube: this.kube,
      agents: this.options.agents,
      settings: SAMPLE_CONTROLLER_SETTINGS,
      validators: { user: validateUser, database: validateDatabase },
      now: () => this.options.now(),
      readCluster: async () => this.findCluster(),
    });
    void this.controller.stop(); // Only `reconcile` starts a reconcile.
  }

  private findCluster(): MySQLCluster {
    return this.kube.find<MySQLCluster>(`MySQLCluster ${KEY}`)!;
  }

  applyCluster(spec: MySQLClusterSpec = {}): void {
    const replicaOf = { clusterId: this.options.peerId, secretName: "link" };
    const annotations = { [ANNOTATION.initialised]: "true" };
    this.kube.put(buildSampleCluster({ replicaOf, ...spec }, { annotations }));
  }

  /** Without the cluster's labels, the Secret is user-managed. */
  putSecret(
    name: string,
    values: Readonly<Record<string, string>>,
    labels: Readonly<Record<string, string>> = buildClusterLabels("shop", "secret"),
  ): void {
    const metadata = { name, namespace: NAMESPACE, labels };
    this.kube.put({ apiVersion: "v1", kind: "Secret", metadata, data: encodeValues(values) });
  }

  findSecret(name: string): Secret {
    return this.kube.find<Secret>(`Secret ${NAMESPACE}/${name}`)!;
  }

  editSecret(name: string, values: Readonly<Record<string, string>>): void {
    this.kube.update(this.findSecret(name), { data: encodeValues(values) });
  }

  readSecret(name: string, key = "password"): string {
    return decodeSecretValue(this.findSecret(name), key);
  }

  async reconcile(): Promise<void> {
    this.observed = await reconcileClusterLogins(this.kube, this.controller.clusterRegistry, this.options);
    for (const kind of ["MySQLUser", "MySQLDatabase", "Secret"])
      this.kube.all(kind).forEach((one) => this.controller.onChanged(one));
    await this.controller.sweep();
    await this.controller.reconcile(KEY);
  }
}
