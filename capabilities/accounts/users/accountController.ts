/**
 * Reconciles MySQLUsers and MySQLDatabases, with one queue entry per cluster. Watches trigger reconciles, and
 * a periodic resync catches changes made directly in MySQL, which produce no event.
 */
import { findTakenServices } from "../../core/cluster/publishedHosts";
import type { AccountsReport } from "../../../api/wire/accountsReport";
import { getErrorMessage } from "../../../utils/errorMessage";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { MYSQLDATABASE_KIND } from "../../../api/kinds/mysqldatabase";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { listGrants, MYSQLUSER_KIND } from "../../../api/kinds/mysqluser";
import { mayReadBinlog } from "../../../api/plan/privileges";
import { API_VERSION, resourceNames } from "../../../api/kinds/names";
import { getClusterNamespace } from "../../../api/kinds/object";
import type { AgentClient } from "../../../lib/agentClient/client";
import type { ControllerSettings } from "../../core/cluster/settings";
import type { ControllerLogger } from "../../../lib/kube/log";
import { isUnknownKindError, isForbiddenError } from "../../../lib/kube/errors";
import type { KubeObject } from "../../../lib/kube/objects";
import { KubeError, type KubeClient, type KubeListQuery } from "../../../lib/kube/port";
import { trimToObjectIdentity, withoutThirdPartyMetadata } from "../../../lib/kube/trim";
import { createStatusUpdateFilter } from "../../../lib/kube/watchEvents";
import { REQUEUE_SOON_MS } from "../../core/reconciler/requeueDelays";
import { getRecordClusterKey } from "../../core/records/openRecords";
import { WorkQueue, type ReconcileResult } from "../../core/queue/queue";
import { AccountResourceCache } from "./resourceCache";
import { findBinlogAddress } from "./binlogAccess";
import { getClientCertificateSecretName } from "./clientCertificate";
import { hasClusterAccountSettings, ClusterAccountRegistry } from "./reconciler";
import type { ClusterAccountContext } from "./clusterContext";
import {
  type SecretsAccess,
  getAccountResourceKey,
  isUserResource,
  type AccountResource,
  type AccountResourceValidators,
  type UserResource,
} from "./resources";
import {
  reconcileClusterAccounts,
  type AccountReconcileDependencies,
  type ClusterAccountsSnapshot,
} from "./reconcileAccounts";
import { trackSecretWrites, type SecretsClient } from "./managedSecrets";
import { getPasswordOverlapMs } from "./policy";
import { buildProxyLogin, ProxyAccountPublisher, type UserWithSecrets } from "./proxyAccounts";
import { getConnectionSecretName, type PreparedUserLogin, type UserSecretsResult } from "./secrets";
import { discardUserSecrets, hasWithdrawnSecret, reconcileUserSecrets } from "./reconcileSecrets";
import type { ReplicatedLogin } from "./replicatedLogin";
import { PasswordDistributor } from "./passwordDistributor";
import { computeAccountRetryMs, classifyAccountApiFailure } from "./apiFailure";

/** Failed reconciles are retried with exponential backoff, from 2 s up to 5 min. */
const QUEUE_OPTIONS = {
  maxConcurrent: 4,
  maxPerNamespace: 2,
  baseBackoffMs: 2_000,
  maxBackoffMs: 300_000,
} as const;
/**
 * Each reconcile is followed by a pause of `times` its duration, up to `maxMs`, so that changes are batched.
 * Otherwise, applying hundreds of resources in a row would compare all of them for each one, both in the
 * controller and in MySQL.
 */
const BATCH_PAUSE = { times: 5, maxMs: 1_000 } as const;
/** Secrets are read again after this long, even without a watch event. */
const SECRET_CACHE_TTL_MS = 600_000;

export interface AccountControllerDependencies {
  readonly kube: KubeClient;
  readonly agents: Pick<AgentClient, "accounts" | "putAccounts" | "putPasswords" | "inspectAccounts">;
  readonly log?: ControllerLogger;
  readonly settings: Pick<ControllerSettings, "clusterDomain">;
  readonly validators: AccountResourceValidators;
  /** Returns undefined if the cluster does not exist or Porpoise does not manage it. */
  readCluster(namespace: string, name: string): Promise<MySQLCluster | undefined>;
  now(): Date;
  /** Requests a reconcile of the MySQLCluster itself. */
  enqueueCluster?(key: string): void;
}

interface UserState {
  readonly uid: string | undefined;
  readonly cacheKey: string;
  /** The number of consecutive Kubernetes API failures for this user. */
  readonly failures: number;
  readonly expiresAtMs: number;
  readonly secretsResult: UserSecretsResult;
}

interface UserTask {
  readonly user: UserResource;
  readonly access: ClusterAccountContext;
  readonly cluster: MySQLCluster | undefined;
  readonly secretsAccess: SecretsAccess;
  readonly replicatedLogin?: ReplicatedLogin;
}

export class AccountController {
  readonly clusterRegistry = new ClusterAccountRegistry((cluster) => this.enqueue(cluster));
  private readonly resources = new AccountResourceCache();
  private readonly queue: WorkQueue;
  private readonly hasChanged = createStatusUpdateFilter();
  /** The latest known resource version of each Secret that a MySQLUser uses. */
  private readonly secretVersions = new Map<string, string>();
  private readonly userStates = new Map<string, UserState>();
  /** The users whose Secrets must be discarded, even if `ensure: absent` is undone before the next reconcile. */
  private readonly withdrawnUsers = new Map<string, UserResource>();
  /** The generation and deletion time of each user whose removal has been sent to an agent. */
  private readonly sentRemovals = new Map<string, string>();
  /** The password hashes that MySQL has, by user. */
  private readonly appliedHashes = new Map<string, ReadonlySet<string>>();
  /** The time of the last reported drift correction, by resource. */
  private readonly lastCorrectionTimes = new Map<string, string>();
  /** Clusters with account settings of their own, which are reconciled even without resources. */
  private readonly clustersWithSettings = new Set<string>();
  /** When the pause after each cluster's last reconcile ends, by performance.now(). */
  private readonly pauseEndsMs = new Map<string, number>();
  /** The revision that each cluster's primary last reported as complete. */
  private readonly completedRevisions = new Map<string, string | undefined>();
  private readonly startedAt: string;
  private readonly passwordDistributor: PasswordDistributor;
  private readonly proxies: ProxyAccountPublisher;

  constructor(private readonly dependencies: AccountControllerDependencies) {
    this.startedAt = dependencies.now().toISOString();
    this.passwordDistributor = new PasswordDistributor(dependencies.agents, dependencies.log);
    this.proxies = new ProxyAccountPublisher(dependencies);
    this.clusterRegistry.isKnownToProxies = (cluster, hash) => this.proxies.hasPropagated(cluster, hash);
    const onFailure = (cluster: string, _failures: number, error: unknown, retryMs: number): void =>
      dependencies.log?.warn(
        { cluster, retryMs, error: getErrorMessage(error) },
        "failed to reconcile accounts and databases, will retry",
      );
    this.queue = new WorkQueue({ run: (key) => this.reconcileThrottled(key), onFailure }, QUEUE_OPTIONS);
  }

  listFailed(cluster: string): readonly AccountResource[] {
    return this.resources.listForCluster(cluster).filter(({ status }) => status?.phase === "Failed");
  }

  /** The watched kinds, trimmed to the fields that are needed. */
  readonly kinds: readonly KubeListQuery[] = [MYSQLUSER_KIND, MYSQLDATABASE_KIND].map((kind) => ({
    apiVersion: API_VERSION,
    kind,
    trim: withoutThirdPartyMetadata,
  }));
  readonly secretsQuery: KubeListQuery = {
    apiVersion: "v1",
    kind: "Secret",
    requiredLabels: [LABEL.user],
    metadataOnly: true,
    trim: trimToUserLabel,
  };

  onChanged(object: KubeObject): void {
    if (object.kind === "Secret") return this.handleSecretEvent(object);
    const resource = object as AccountResource;
    const isCurrent = this.resources.upsert(resource);
    if (!this.hasChanged(object)) return;
    if (isCurrent && isUserResource(resource) && resource.spec.ensure === "absent") this.withdraw(resource);
    this.enqueue(getRecordClusterKey(resource));
  }

  onDeleted(object: KubeObject): void {
    if (object.kind === "Secret") return this.handleSecretEvent(object, true);
    this.resources.remove(object as AccountResource);
    this.userStates.delete(getAccountResourceKey(object));
    this.withdrawnUsers.delete(getAccountResourceKey(object));
    this.sentRemovals.delete(getAccountResourceKey(object));
    this.lastCorrectionTimes.delete(getAccountResourceKey(object));
    this.appliedHashes.delete(getAccountResourceKey(object));
    // Another resource may be waiting for the same MySQL name.
    this.enqueue(getRecordClusterKey(object as AccountResource));
  }

  /** Returns no clusters for the main queue, because accounts have their own. */
  async sweep(): Promise<readonly string[]> {
    for (const query of this.kinds)
      await this.resources.resync(query.kind as AccountResource["kind"], () =>
        this.dependencies.kube.list<AccountResource>(query).catch((error: unknown) => {
          // A missing CRD or permission must not stop the rest of the controller.
          if (isUnknownKindError(error) || isForbiddenError(error)) return [];
          throw error;
        }),
      );
    for (const [cluster, endMs] of this.pauseEndsMs)
      if (endMs < performance.now()) this.pauseEndsMs.delete(cluster);
    for (const cluster of new Set([...this.resources.clusters, ...this.clustersWithSettings]))
      this.queue.add(cluster, "routine");
    return [];
  }

  /** Stops the queue, and resolves when the running reconciles have finished. */
  stop(): Promise<void> {
    return this.queue.stop();
  }

  private async reconcileThrottled(key: string): Promise<ReconcileResult | undefined> {
    const startMs = performance.now();
    const waitMs = (this.pauseEndsMs.get(key) ?? 0) - startMs;
    if (waitMs > 0) return { requeueAfterMs: waitMs };
    try {
      return await this.reconcile(key);
    } finally {
      const endMs = performance.now();
      this.pauseEndsMs.set(key, endMs + Math.min(BATCH_PAUSE.maxMs, BATCH_PAUSE.times * (endMs - startMs)));
    }
  }

  /** Reconciles the accounts and databases of the cluster with this "namespace/name" key. */
  async reconcile(key: string): Promise<ReconcileResult | undefined> {
    const objects = this.resources.listForCluster(key);
    const registered = this.clusterRegistry.get(key);
    if (objects.length === 0 && !this.needsSettingsSync(key, registered)) return undefined;
    const [namespace = "", name = ""] = key.split("/");
    const { dependencies } = this;
    const cluster = await dependencies.readCluster(namespace, name);
    if (cluster === undefined && objects.length === 0) return void this.clustersWithSettings.delete(key);
    const access = registered && (await this.checkGatewayName(registered, cluster, objects));
    const isReplicated = this.clusterRegistry.isReplicated(key, cluster);
    const snapshot = { objects, cluster, access, isReplicated, now: dependencies.now() };
    let hasNewPassword = false;
    const reconcileDependencies: AccountReconcileDependencies = {
      kube: dependencies.kube,
      agents: dependencies.agents,
      validators: dependencies.validators,
      ...(dependencies.log && { log: dependencies.log }),
      readCluster: (namespace, name) => dependencies.readCluster(namespace, name),
      getLoginKey: (source) => this.clusterRegistry.get(source)?.loginKey,
      prepareSecrets: (user, access, options) => this.prepareSecrets({ user, access, cluster, ...options }),
      areSecretsCurrent: (user, access, secretsAccess) =>
        this.getCachedSecrets({ user, access, cluster, secretsAccess }) !== undefined,
      isNewRemoval: (user) => this.isNewRemoval(user),
      withdraw: (user) => this.withdraw(user),
      distributeLogins: async (access: ClusterAccountContext, accounts: readonly UserWithSecrets[]) => {
        if (cluster)
          await this.proxies.publish(
            cluster,
            accounts.flatMap((one) => buildProxyLogin(one) ?? []),
          );
        await this.passwordDistributor.distribute(
          access,
          accounts.flatMap(({ login }) => login ?? []),
        );
      },
      onHashesApplied: (user: UserResource, hashes: readonly string[]) => {
        const before = this.appliedHashes.get(getAccountResourceKey(user));
        hasNewPassword ||= hashes.some((hash) => before?.has(hash) === false);
        this.appliedHashes.set(getAccountResourceKey(user), new Set(hashes));
      },
      onReport: (report: AccountsReport) => this.onReport(key, snapshot, report),
      onStored: (object: AccountResource, over?: string) =>
        this.resources.recordWrite(withoutThirdPartyMetadata(object) as AccountResource, over),
      isNewCorrection: (object: AccountResource, at: string) => this.isNewCorrection(object, at),
    };
    const result = await reconcileClusterAccounts(reconcileDependencies, snapshot);
    // A rotation can publish its password as soon as MySQL accepts it.
    return result && hasNewPassword ? { requeueAfterMs: REQUEUE_SOON_MS } : result;
  }

  private isNewRemoval(user: UserResource): boolean {
    const key = getAccountResourceKey(user);
    const { generation = 0, deletionTimestamp = "" } = user.metadata;
    const before = this.sentRemovals.get(key);
    return this.sentRemovals.set(key, `${generation} ${deletionTimestamp}`).get(key) !== before;
  }

  /** True if the cluster has account settings, or has just lost them and the primary must learn that. */
  private needsSettingsSync(key: string, access: ClusterAccountContext | undefined): boolean {
    const hadSettings = this.clustersWithSettings.delete(key);
    const hasSettings = hasClusterAccountSettings(access);
    if (hasSettings) this.clustersWithSettings.add(key);
    return hasSettings || hadSettings;
  }

  private withdraw(user: UserResource): void {
    this.withdrawnUsers.set(getAccountResourceKey(user), user);
  }

  private enqueue(cluster: string): void {
    this.queue.add(cluster);
  }

  private handleSecretEvent({ metadata }: KubeObject, isGone = false): void {
    const { namespace = "", name, resourceVersion = "", labels } = metadata;
    const owner = labels?.[LABEL.user];
    const key = `${namespace}/${name}`;
    if (owner === undefined || (this.secretVersions.get(key) === resourceVersion && !isGone)) return;
    if (isGone) this.secretVersions.delete(key);
    else this.secretVersions.set(key, resourceVersion);
    const user = this.resources.findUser(namespace, owner);
    if (user) this.enqueue(getRecordClusterKey(user));
  }

  /** Returns the cached result unless it has expired or its inputs have changed. */
  private getCachedSecrets(task: UserTask): UserSecretsResult | undefined {
    const state = this.userStates.get(getAccountResourceKey(task.user));
    if (this.withdrawnUsers.has(getAccountResourceKey(task.user))) return undefined;
    if (!state || this.dependencies.now().getTime() >= state.expiresAtMs) return undefined;
    const isSame =
      state.cacheKey === this.buildCacheKey(task, this.getSecretVersions(task.user), state.secretsResult);
    return isSame ? state.secretsResult : undefined;
  }

  private async prepareSecrets(task: UserTask): Promise<UserSecretsResult> {
    const cached = this.getCachedSecrets(task);
    if (cached) return cached;
    const { user } = task;
    const before = this.userStates.get(getAccountResourceKey(user));
    const seenVersions = this.getSecretVersions(user);
    // Record the controller's own writes so that they do not invalidate the cache. A user's concurrent edit
    // has a different version and does invalidate it.
    const onWrite = ({ metadata: { namespace, name, resourceVersion = "" } }: KubeObject): void => {
      const key = `${namespace}/${name}`;
      // If the versions differ, the watch has already delivered this write or a later one.
      if ((this.secretVersions.get(key) ?? "") === seenVersions.get(name))
        this.secretVersions.set(key, resourceVersion);
      seenVersions.set(name, resourceVersion);
    };
    let failures = 0;
    const secretsResult = await this.prepareSecretsUncached(
      task,
      trackSecretWrites(this.dependencies.kube, onWrite),
    ).catch((error: unknown) => {
      failures = (before?.failures ?? 0) + 1;
      // The account keeps its passwords while the rest of its spec is still applied.
      const failure = classifyAccountApiFailure(error, failures);
      const previous = this.getPreviousLogin(user);
      return previous ? { ...previous, failure } : { ...failure, failure };
    });
    const cacheKey = this.buildCacheKey(task, seenVersions, secretsResult);
    const ttlMs = failures > 0 ? computeAccountRetryMs(failures) : SECRET_CACHE_TTL_MS;
    const expiresAtMs = Math.min(this.dependencies.now().getTime() + ttlMs, getNextDeadlineMs(secretsResult));
    this.userStates.set(getAccountResourceKey(user), {
      uid: user.metadata.uid,
      cacheKey,
      expiresAtMs,
      secretsResult,
      failures,
    });
    return secretsResult;
  }

  /** Returns the versions of the user's Secrets by name, with "" for one that is missing or unlabelled. */
  private getSecretVersions(user: UserResource): Map<string, string> {
    const names = [
      getConnectionSecretName(user),
      getClientCertificateSecretName(user),
      user.spec.password?.secretName ?? "",
    ];
    const { namespace } = user.metadata;
    return new Map(names.map((name) => [name, this.secretVersions.get(`${namespace}/${name}`) ?? ""]));
  }

  private buildCacheKey(
    { user, access, cluster, replicatedLogin, secretsAccess }: UserTask,
    versions: ReadonlyMap<string, string>,
    prepared: UserSecretsResult,
  ): string {
    const { passwords, tls } = cluster?.spec ?? {};
    const next = "record" in prepared && prepared.record.next ? prepared.record.hashes[1] : "";
    return JSON.stringify([
      ...[user.metadata.uid, user.spec, user.metadata.annotations?.[ANNOTATION.rotate]],
      ...[[...versions], access.caBundle, access.host, access.port, access.splitAddress, passwords, tls],
      this.getAcceptedHashes(user).has(next ?? ""),
      this.findBinlogAddress({ user, access, cluster }),
      access.takenServices ?? [],
      replicatedLogin,
      secretsAccess,
      secretsAccess === "existing" && user.status?.hosts,
      user.metadata.annotations?.[ANNOTATION.compromised],
      user.metadata.annotations?.[ANNOTATION.withdrawn],
    ]);
  }

  private async prepareSecretsUncached(
    { user, access, cluster, replicatedLogin, secretsAccess }: UserTask,
    kube: SecretsClient,
  ): Promise<UserSecretsResult> {
    await this.discardWithdrawnSecrets(user, kube);
    const { settings, now } = this.dependencies;
    const { passwords, tls } = cluster?.spec ?? {};
    const versions = this.getSecretVersions(user);
    const isNewSecret =
      user.status?.secret === undefined && versions.get(getConnectionSecretName(user)) === "";
    const context = {
      kube,
      now: now(),
      caBundle: access.caBundle,
      host: access.host,
      port: access.port,
      splitAddress: access.splitAddress,
      takenServices: access.takenServices,
      binlogAddress: this.findBinlogAddress({ user, access, cluster }),
      cluster: {
        name: user.spec.cluster,
        namespace: getClusterNamespace(user),
        domain: settings.clusterDomain,
      },
      passwords,
      tls,
      overlapMs: getPasswordOverlapMs(passwords),
      acceptedHashes: this.getAcceptedHashes(user),
      hasCertificate: versions.get(getClientCertificateSecretName(user)) !== "",
      replicatedLogin,
      secretsAccess,
      previous: this.getPreviousLogin(user),
    };
    return reconcileUserSecrets({ ...context, isNewSecret }, user).catch((error: unknown) => {
      // The Secret existed after all, or was written concurrently.
      if (!(error instanceof KubeError) || error.status !== 409) throw error;
      return reconcileUserSecrets({ ...context, isNewSecret: false }, user);
    });
  }

  /** The cluster's reconcile checks this name only once an account needs the gateway, which is after its Secret. */
  private async checkGatewayName(
    access: ClusterAccountContext,
    cluster: MySQLCluster | undefined,
    objects: readonly AccountResource[],
  ): Promise<ClusterAccountContext> {
    if (!cluster || cluster.status?.endpoints?.binlog !== undefined) return access;
    const users = objects.filter(isUserResource);
    if (!users.some((user) => this.findBinlogAddress({ user, access, cluster }))) return access;
    const service = resourceNames.binlog(cluster.metadata.name);
    const taken = await findTakenServices({ kube: this.dependencies.kube, cluster }, [service]);
    const others = (access.takenServices ?? []).filter((one) => one !== service);
    return { ...access, takenServices: [...others, ...taken] };
  }

  /** The gateway serves only a cluster that accepts writes. */
  private findBinlogAddress({ user, access, cluster }: Pick<UserTask, "user" | "access" | "cluster">) {
    const { clusterDomain } = this.dependencies.settings;
    return access.source === undefined ? findBinlogAddress(user, cluster, clusterDomain) : undefined;
  }

  /** The cluster's reconcile learns from the primary whether the gateway is needed. No watch reports that. */
  private onReport(key: string, snapshot: ClusterAccountsSnapshot, report: AccountsReport): void {
    const { access, cluster, objects } = snapshot;
    this.clusterRegistry.recordReport(key, access, report);
    if (!report.isComplete || this.completedRevisions.get(key) === report.revision) return;
    this.completedRevisions.set(key, report.revision);
    const { gateway = [], direct = [] } = cluster?.status?.binlogAccounts ?? {};
    const hasReaders = objects.filter(isUserResource).some(({ spec }) => mayReadBinlog(listGrants(spec)));
    if (hasReaders || gateway.length + direct.length > 0) this.dependencies.enqueueCluster?.(key);
  }

  /** Returns the hashes of the passwords that both MySQL and all proxies accept. */
  private getAcceptedHashes(user: UserResource): ReadonlySet<string> {
    const hashes = [...(this.appliedHashes.get(getAccountResourceKey(user)) ?? [])];
    // The proxies never learn the password of a locked account.
    if (user.spec.locked === true) return new Set(hashes);
    return new Set(hashes.filter((hash) => this.proxies.hasPropagated(getRecordClusterKey(user), hash)));
  }

  private async discardWithdrawnSecrets(user: UserResource, kube: SecretsClient): Promise<void> {
    const key = getAccountResourceKey(user);
    const withdrawn = this.withdrawnUsers.get(key);
    if (!withdrawn && user.spec.ensure !== "absent" && !(await hasWithdrawnSecret(kube, user))) return;
    this.userStates.delete(key);
    await discardUserSecrets(kube, user);
    if (this.withdrawnUsers.get(key) === withdrawn) this.withdrawnUsers.delete(key);
  }

  /** Returns what was last seen in the Secret of this very resource. */
  private getPreviousLogin(user: UserResource): PreparedUserLogin | undefined {
    const state = this.userStates.get(getAccountResourceKey(user));
    return state && state.uid === user.metadata.uid && "record" in state.secretsResult
      ? state.secretsResult
      : undefined;
  }

  private isNewCorrection(object: AccountResource, at: string): boolean {
    const key = getAccountResourceKey(object);
    const last = this.lastCorrectionTimes.get(key) ?? this.startedAt;
    if (at <= last) return false;
    this.lastCorrectionTimes.set(key, at);
    return true;
  }
}

/** Returns when an overlap ends or a renewal is due, whichever comes first. */
function getNextDeadlineMs(prepared: UserSecretsResult): number {
  if (!("record" in prepared)) return Infinity;
  return Math.min(Date.parse(prepared.record.until ?? "") || Infinity, prepared.renewalDueMs ?? Infinity);
}

function trimToUserLabel(object: KubeObject): KubeObject {
  const { labels = {} } = object.metadata;
  const user = labels[LABEL.user];
  const found = trimToObjectIdentity(object);
  return user === undefined
    ? found
    : { ...found, metadata: { ...found.metadata, labels: { ...found.metadata.labels, [LABEL.user]: user } } };
}
