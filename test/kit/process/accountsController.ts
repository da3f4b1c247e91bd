/**
 * Runs the controller for MySQLUsers and MySQLDatabases against a loopback cluster. Only Kubernetes is
 * simulated: the objects are kept in memory, and a timer replaces the watches.
 */
import { ANNOTATION, buildClusterLabels, CLEANUP_FINALIZER, LABEL } from "../../../api/kinds/labels";
import type { MySQLDatabaseSpec } from "../../../api/kinds/mysqldatabase";
import type { MySQLUserSpec } from "../../../api/kinds/mysqluser";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { buildInstanceHostname, resourceNames } from "../../../api/kinds/names";
import type { DesiredLogin } from "../../../api/wire/users";
import { buildApplicationHosts } from "../../../capabilities/core/cluster/applicationHost";
import { getLeadershipKey } from "../../../capabilities/core/cluster/members/leadership";
import type { AccountResource } from "../../../capabilities/accounts/users/resources";
import { AccountController } from "../../../capabilities/accounts/users/accountController";
import { readPendingAccountDrops } from "../../../capabilities/accounts/users/pendingDrops";
import { readPendingAccountLocks } from "../../../capabilities/accounts/users/pendingLocks";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { KubeObject, Secret } from "../../../lib/kube/objects";
import { validateDatabase } from "../../../webhooks/mysqldatabase/admission";
import { validateUser } from "../../../webhooks/mysqluser/admission";
import { FakeKube, buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../controller/fakes";
import { waitFor } from "../waits";
import type { LoopbackCluster } from "./cluster";
import { createLoopbackAgentClient } from "./controllerAgents";
import { LOOPBACK_PORTS } from "./instance";

const NAMESPACE = "retail";
const SYSTEM_SECRET = `Secret ${NAMESPACE}/${resourceNames.systemSecret("shop")}`;
const WATCH_MS = 100;
const READY_TIMEOUT_MS = 240_000;
/** The loopback agent client ignores these and uses the cluster's certificate. */
const NO_CREDENTIALS = { certificate: "", key: "", authority: "" };

export class LoopbackAccountsController {
  readonly kube = new FakeKube(() => this.now().getTime());
  readonly logLines: string[] = [];
  /** How far the controller's clock is ahead of real time. */
  clockSkewMs = 0;
  /** What the cluster's reconcile has planned for the application and root Secrets. */
  builtInLogins: readonly DesiredLogin[] = [];
  /** Is added to every spec that `changeCluster` stores. */
  clusterSpec: MySQLClusterSpec = {};
  /** Replaces the simulated reconcile of the cluster. */
  reconcileCluster: ((registry: AccountController["clusterRegistry"]) => Promise<unknown>) | undefined;
  private isReconcilingCluster = false;
  private readonly controller: AccountController;
  private readonly timers: readonly NodeJS.Timeout[];
  private uidCounter = 0;
  /** The objects that the controller has last been told about, by UID. */
  private watched = new Map<string | undefined, KubeObject>();

  constructor(
    private readonly cluster: LoopbackCluster,
    spec: MySQLClusterSpec = {},
    userValidator = validateUser,
  ) {
    this.changeCluster(spec);
    const { certificate, key } = cluster.authority;
    this.putSecret(resourceNames.caSecret("shop"), { "tls.crt": certificate, "tls.key": key });
    const labels = buildClusterLabels("shop", "secret");
    const metadata = { name: resourceNames.systemSecret("shop"), namespace: NAMESPACE, labels };
    this.kube.putAt(SYSTEM_SECRET, { metadata });
    this.controller = new AccountController({
      kube: this.kube,
      agents: createLoopbackAgentClient(cluster),
      settings: SAMPLE_CONTROLLER_SETTINGS,
      log: createRecordingLog(this.logLines),
      validators: { user: userValidator, database: validateDatabase },
      now: () => this.now(),
      readCluster: (namespace, name) =>
        this.kube.get<MySQLCluster & AccountResource>({
          apiVersion: "porpoise.dev/v1",
          kind: "MySQLCluster",
          namespace,
          name,
        }),
    });
    const watch = (): void => this.deliverWatchEvents();
    const follow = (): void => {
      if (this.isReconcilingCluster) return;
      this.isReconcilingCluster = this.reconcileCluster !== undefined;
      void (this.reconcileCluster?.(this.controller.clusterRegistry) ?? this.findLeader())
        .catch((error: unknown) => this.logLines.push(String(error)))
        .finally(() => (this.isReconcilingCluster = false));
    };
    const sweep = (): void => void this.controller.sweep();
    this.timers = [
      setInterval(watch, WATCH_MS),
      setInterval(follow, 5 * WATCH_MS),
      setInterval(sweep, 100 * WATCH_MS),
    ];
  }

  now(): Date {
    return new Date(Date.now() + this.clockSkewMs);
  }

  private deliverWatchEvents(): void {
    this.kube.collectGarbage();
    const objects = ["MySQLUser", "MySQLDatabase", "Secret"].flatMap((kind) => this.kube.all(kind));
    const before = this.watched;
    this.watched = new Map(objects.map((object) => [object.metadata.uid, object]));
    for (const [uid, object] of before) if (!this.watched.has(uid)) this.controller.onDeleted(object);
    for (const [uid, object] of this.watched)
      if (before.get(uid) !== object) this.controller.onChanged(object);
  }

  /** Tells the controller which member is the primary, as the cluster's reconcile would. */
  private async findLeader(): Promise<void> {
    const all = await Promise.all(this.cluster.instances.map((each) => each.status().catch(() => undefined)));
    const primary = all.find((status) => status?.role === "primary" && status.ready);
    const { main: host } = buildApplicationHosts("shop", NAMESPACE, { clusterDomain: "cluster.local" });
    const system = this.kube.find<Secret>(SYSTEM_SECRET);
    const [pendingDrops, pendingLocks] = [readPendingAccountDrops(system), readPendingAccountLocks(system)];
    const endpoint = {
      caBundle: this.cluster.authority.certificate,
      host,
      port: LOOPBACK_PORTS.mysql,
      ...(this.builtInLogins.length > 0 && { logins: this.builtInLogins }),
      ...(pendingDrops.length > 0 && { pendingDrops }),
      ...(pendingLocks.length > 0 && { pendingLocks }),
    };
    if (!primary) return this.controller.clusterRegistry.update(`${NAMESPACE}/shop`, endpoint);
    const { name } = primary;
    const members = this.cluster.instances.filter(({ role }) => role !== "witness").map(toAgentAddress);
    const { clusterId } = this.cluster.intent;
    const leader = {
      name,
      leadership: getLeadershipKey(primary),
      address: toAgentAddress(primary),
      credentials: NO_CREDENTIALS,
      clusterId,
    };
    this.controller.clusterRegistry.update(`${NAMESPACE}/shop`, { ...endpoint, leader, members });
  }

  /** Whether the primary has confirmed this hash of `builtInLogins`. */
  hasAppliedHash(hash: string): boolean {
    return this.controller.clusterRegistry.appliedHashes.get(`${NAMESPACE}/shop`)?.has(hash) === true;
  }

  changeCluster(spec: MySQLClusterSpec): void {
    this.kube.put(
      buildSampleCluster(
        { ...spec, ...this.clusterSpec },
        { annotations: { [ANNOTATION.initialised]: "true" } },
      ),
    );
  }

  applyUser(name: string, spec: Omit<MySQLUserSpec, "cluster"> = {}): void {
    this.apply("MySQLUser", name, spec);
  }

  applyDatabase(name: string, spec: Omit<MySQLDatabaseSpec, "cluster"> = {}): void {
    this.apply("MySQLDatabase", name, spec);
  }

  /** Simulates `kubectl apply`. */
  private apply(kind: AccountResource["kind"], name: string, spec: object): void {
    const stored = this.find(kind, name);
    const { generation = 0, uid = `u${(this.uidCounter += 1)}` } = stored?.metadata ?? {};
    const metadata = {
      name,
      namespace: NAMESPACE,
      finalizers: [CLEANUP_FINALIZER],
      ...stored?.metadata,
      uid,
      generation: generation + 1,
    };
    const object = { ...stored, apiVersion: "porpoise.dev/v1", kind, metadata };
    this.kube.put({ ...object, spec: { cluster: "shop", ...spec } } as AccountResource);
  }

  /** Simulates `kubectl delete`. */
  delete(kind: AccountResource["kind"], name: string): void {
    const stored = this.find(kind, name);
    const deletionTimestamp = this.now().toISOString();
    if (stored) this.kube.put({ ...stored, metadata: { ...stored.metadata, deletionTimestamp } });
  }

  find(kind: AccountResource["kind"], name: string, namespace = NAMESPACE): AccountResource | undefined {
    return this.kube.find<AccountResource>(`${kind} ${namespace}/${name}`);
  }

  /** Waits until the resource is Ready at its current generation. */
  async waitUntilReady(kind: AccountResource["kind"], name: string): Promise<AccountResource> {
    return waitFor(`${kind} ${name}`, { deadlineMs: READY_TIMEOUT_MS }, () => {
      const found = this.find(kind, name);
      const { phase, observedGeneration, conditions = [] } = found?.status ?? {};
      return found && phase === "Ready" && observedGeneration === found.metadata.generation
        ? { value: found }
        : (conditions.find(({ type }) => type === "Ready")?.message ?? "not reconciled yet");
    });
  }

  /** Returns a Secret's decoded values, or undefined if it does not exist. */
  readSecret(name: string, namespace = NAMESPACE): Readonly<Record<string, string>> | undefined {
    const data = this.kube.find<Secret>(`Secret ${namespace}/${name}`)?.data;
    const decode = ([key, value]: [string, string]) => [key, Buffer.from(value, "base64").toString()];
    return data && (Object.fromEntries(Object.entries(data).map(decode)) as Record<string, string>);
  }

  /** Simulates `kubectl edit secret`. */
  editSecret(name: string, values: Readonly<Record<string, string>>, namespace = NAMESPACE): void {
    const stored = this.kube.find<Secret>(`Secret ${namespace}/${name}`);
    if (stored) this.kube.put({ ...stored, data: { ...stored.data, ...encodeSecretData(values) } });
  }

  /** `user` adds the label that allows that MySQLUser to use the Secret. */
  putSecret(
    name: string,
    values: Readonly<Record<string, string>>,
    user?: string,
    namespace = NAMESPACE,
  ): void {
    const labels = user === undefined ? {} : { [LABEL.user]: user };
    const metadata = { name, namespace, labels };
    this.kube.put({ apiVersion: "v1", kind: "Secret", metadata, data: encodeSecretData(values) } as Secret);
  }

  async close(): Promise<void> {
    this.timers.forEach(clearInterval);
    await this.controller.stop();
  }
}

const toAgentAddress = ({ name }: { readonly name: string }) => ({
  ip: "",
  host: buildInstanceHostname("shop", name, NAMESPACE),
});

function createRecordingLog(lines: string[]): ControllerLogger {
  const note = (...what: unknown[]): void => void lines.push(JSON.stringify(what));
  return { info: note, warn: note, error: note };
}

const encodeSecretData = (values: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString("base64")]),
  );
