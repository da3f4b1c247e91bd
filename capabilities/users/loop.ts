/**
 * Reconciles MySQLUsers and MySQLDatabases, with one queue entry per cluster. Watches trigger reconciles, and
 * a periodic resync catches changes made directly in MySQL, which produce no event.
 */
import type { AccountsReport } from "../../api/wire/accountsReport";
import { errorText } from "../../api/kinds/errorText";
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { MYSQLDATABASE_KIND } from "../../api/kinds/mysqldatabase";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { API_VERSION } from "../../api/kinds/names";
import { clusterNamespaceOf } from "../../api/kinds/object";
import type { Agents } from "../../agentClient/agents";
import type { Settings } from "../cluster/settings";
import type { Log } from "../../kube/log";
import { isAbsentKind, isRefusal } from "../../kube/errors";
import type { KubeObject } from "../../kube/objects";
import { KubeError, type Kube, type Query } from "../../kube/port";
import { nameOnly, withOwnWords } from "../../kube/trim";
import { newsOf } from "../../kube/watchEvents";
import { clusterKeyOf } from "../records/openRecords";
import { WorkQueue, type RunResult } from "../run/queue";
import { DeclaredBook } from "./book";
import { clientSecret } from "./clientCertificate";
import { asksItself, Places, type ClusterAccess } from "./reconciler";
import { keyOf, type Declared, type DeclaredRules, type User } from "./kind";
import { look, type LookPorts } from "./look";
import { remembering, type SecretsKube } from "./ownSecrets";
import { overlapMsOf } from "./policy";
import type { PasswordRecord } from "./passwords";
import { loginOf, ProxyAccounts, type Account } from "./proxyAccounts";
import { connectionSecret, prepare, type Prepared } from "./secrets";
import { ToldAgents } from "./tellPasswords";
import { pauseMs, troubleOf, type Trouble } from "./trouble";

/** Failed reconciles are retried with exponential backoff, from 2 s up to 5 min. */
const QUEUE = { parallel: 4, ofNamespace: 2, baseMs: 2_000, maxMs: 300_000 } as const;
/**
 * Each reconcile is followed by a pause of `times` its duration, up to `maxMs`, so that changes are batched.
 * Otherwise, applying hundreds of resources in a row would compare all of them for each one, both in the
 * controller and in MySQL.
 */
const PAUSE = { times: 5, maxMs: 1_000 } as const;
/** Secrets are read again after this long, even without a watch event. */
const TRUST_MS = 600_000;

export interface DeclaredPorts {
  readonly kube: Kube;
  readonly agents: Pick<Agents, "accounts" | "putAccounts" | "putPasswords">;
  readonly log?: Log;
  readonly settings: Pick<Settings, "clusterDomain">;
  readonly rules: DeclaredRules;
  /** Returns undefined if the cluster does not exist or Porpoise does not manage it. */
  readCluster(namespace: string, name: string): Promise<MySQLCluster | undefined>;
  now(): Date;
}

interface UserState {
  /** The UID of the MySQLUser. */
  readonly uid: string | undefined;
  readonly inputs: string;
  /** The number of consecutive Kubernetes API failures for this user. */
  readonly failures: number;
  readonly untilMs: number;
  readonly prepared: Prepared;
}

interface UserTask {
  readonly user: User;
  readonly place: ClusterAccess;
  readonly cluster: MySQLCluster | undefined;
}

export class DeclaredObjects {
  readonly places = new Places((cluster) => this.wake(cluster));
  private readonly book = new DeclaredBook();
  private readonly queue: WorkQueue;
  private readonly isNews = newsOf();
  /** The latest known resource version of each Secret that a MySQLUser uses. */
  private readonly versions = new Map<string, string>();
  private readonly known = new Map<string, UserState>();
  /** The password hashes that MySQL has, by user. */
  private readonly inMysql = new Map<string, ReadonlySet<string>>();
  /** The time of the last reported drift correction, by resource. */
  private readonly corrections = new Map<string, string>();
  /** Clusters with account settings of their own, which are reconciled even without resources. */
  private readonly asked = new Set<string>();
  /** When the pause after each cluster's last reconcile ends, by performance.now(). */
  private readonly pauses = new Map<string, number>();
  private readonly startedAt: string;
  private readonly told: ToldAgents;
  private readonly proxies: ProxyAccounts;

  constructor(private readonly ports: DeclaredPorts) {
    this.startedAt = ports.now().toISOString();
    this.told = new ToldAgents(ports.agents, ports.log);
    this.proxies = new ProxyAccounts(ports);
    this.places.isShown = (cluster, hash) => this.proxies.isShown(cluster, hash);
    const failed = (cluster: string, _failures: number, error: unknown, retryMs: number): void =>
      ports.log?.warn(
        { cluster, retryMs, error: errorText(error) },
        "failed to reconcile accounts and databases, will retry",
      );
    this.queue = new WorkQueue({ run: (key) => this.lookInTurn(key), failed }, QUEUE);
  }

  /** The watched kinds, trimmed to the fields that are needed. */
  readonly kinds: readonly Query[] = [MYSQLUSER_KIND, MYSQLDATABASE_KIND].map((kind) => ({
    apiVersion: API_VERSION,
    kind,
    trim: withOwnWords,
  }));
  readonly secrets: Query = {
    apiVersion: "v1",
    kind: "Secret",
    labelled: [LABEL.user],
    metadataOnly: true,
    trim: labelledOnly,
  };

  /** Handles an object from a watch or a list. */
  note(object: KubeObject): void {
    if (object.kind === "Secret") return this.noteSecret(object);
    this.book.note(object as Declared);
    if (this.isNews(object)) this.wake(clusterKeyOf(object as Declared));
  }

  /** Handles a deleted object. */
  gone(object: KubeObject): void {
    if (object.kind === "Secret") return this.noteSecret(object, true);
    this.book.forget(object as Declared);
    this.known.delete(keyOf(object));
    this.corrections.delete(keyOf(object));
    this.inMysql.delete(keyOf(object));
    // Another resource may be waiting for the same MySQL name.
    this.wake(clusterKeyOf(object as Declared));
  }

  /** Returns no clusters for the main queue, because accounts have their own. */
  async sweep(): Promise<readonly string[]> {
    for (const query of this.kinds) {
      const all = await this.ports.kube.list<Declared>(query).catch((error: unknown) => {
        // A missing CRD or permission must not stop the rest of the controller.
        if (isAbsentKind(error) || isRefusal(error)) return [];
        throw error;
      });
      this.book.replace(query.kind as Declared["kind"], all);
    }
    for (const [cluster, endMs] of this.pauses) if (endMs < performance.now()) this.pauses.delete(cluster);
    for (const cluster of new Set([...this.book.clusters, ...this.asked])) this.queue.add(cluster, "routine");
    return [];
  }

  /** Stops the queue, and resolves when the running reconciles have finished. */
  stop(): Promise<void> {
    return this.queue.stop();
  }

  private async lookInTurn(key: string): Promise<RunResult | undefined> {
    const startMs = performance.now();
    const waitMs = (this.pauses.get(key) ?? 0) - startMs;
    if (waitMs > 0) return { requeueAfterMs: waitMs };
    try {
      return await this.look(key);
    } finally {
      const endMs = performance.now();
      this.pauses.set(key, endMs + Math.min(PAUSE.maxMs, PAUSE.times * (endMs - startMs)));
    }
  }

  /** Reconciles the accounts and databases of the cluster with this "namespace/name" key. */
  async look(key: string): Promise<RunResult | undefined> {
    const objects = this.book.of(key);
    const place = this.places.get(key);
    if (objects.length === 0 && !this.isAsked(key, place)) return undefined;
    const [namespace = "", name = ""] = key.split("/");
    const { ports } = this;
    const cluster = await ports.readCluster(namespace, name);
    if (cluster === undefined && objects.length === 0) return void this.asked.delete(key);
    const moment = { objects, cluster, place, now: ports.now() };
    const own: LookPorts = {
      kube: ports.kube,
      agents: ports.agents,
      rules: ports.rules,
      ...(ports.log && { log: ports.log }),
      prepare: (user: User, place: ClusterAccess) => this.prepare({ user, place, cluster }),
      isPrepared: (user: User, place: ClusterAccess) =>
        this.remembered({ user, place, cluster }) !== undefined,
      prepared: async (place: ClusterAccess, accounts: readonly Account[]) => {
        if (cluster)
          await this.proxies.keep(
            cluster,
            accounts.flatMap((one) => loginOf(one) ?? []),
          );
        await this.told.tell(
          place,
          accounts.flatMap(({ login }) => login ?? []),
        );
      },
      inMysql: (user: User, hashes: readonly string[]) => void this.inMysql.set(keyOf(user), new Set(hashes)),
      reported: (report: AccountsReport) => this.places.noteLogins(key, report),
      stored: (object: Declared, over?: string) => this.book.write(withOwnWords(object) as Declared, over),
      isNews: (object: Declared, at: string) => this.isNewCorrection(object, at),
    };
    return look(own, moment);
  }

  /** True if the cluster has account settings, or has just lost them and the primary must learn that. */
  private isAsked(key: string, place: ClusterAccess | undefined): boolean {
    const was = this.asked.delete(key);
    const is = asksItself(place);
    if (is) this.asked.add(key);
    return is || was;
  }

  private wake(cluster: string): void {
    this.queue.add(cluster);
  }

  private noteSecret({ metadata }: KubeObject, isGone = false): void {
    const { namespace = "", name, resourceVersion = "", labels } = metadata;
    const owner = labels?.[LABEL.user];
    const key = `${namespace}/${name}`;
    if (owner === undefined || (this.versions.get(key) === resourceVersion && !isGone)) return;
    if (isGone) this.versions.delete(key);
    else this.versions.set(key, resourceVersion);
    const user = this.book.findUser(namespace, owner);
    if (user) this.wake(clusterKeyOf(user));
  }

  /** Returns the cached result unless it has expired or its inputs have changed. */
  private remembered(wanted: UserTask): Prepared | undefined {
    const known = this.known.get(keyOf(wanted.user));
    if (!known || this.ports.now().getTime() >= known.untilMs) return undefined;
    const isSame = known.inputs === this.inputsOf(wanted, this.versionsOf(wanted.user), known.prepared);
    return isSame ? known.prepared : undefined;
  }

  private async prepare(wanted: UserTask): Promise<Prepared> {
    const remembered = this.remembered(wanted);
    if (remembered) return remembered;
    const { user } = wanted;
    const before = this.known.get(keyOf(user));
    const seen = this.versionsOf(user);
    // Record the controller's own writes so that they do not invalidate the cache. A user's concurrent edit
    // has a different version and does invalidate it.
    const wrote = ({ metadata: { namespace, name, resourceVersion = "" } }: KubeObject): void => {
      const key = `${namespace}/${name}`;
      // If the versions differ, the watch has already delivered this write or a later one.
      if ((this.versions.get(key) ?? "") === seen.get(name)) this.versions.set(key, resourceVersion);
      seen.set(name, resourceVersion);
    };
    let failures = 0;
    const prepared = await this.prepareAnew(wanted, remembering(this.ports.kube, wrote)).catch(
      (error: unknown) => {
        failures = (before?.failures ?? 0) + 1;
        return inTrouble(before?.prepared, troubleOf(error, failures));
      },
    );
    const inputs = this.inputsOf(wanted, seen, prepared);
    const trustMs = failures > 0 ? pauseMs(failures) : TRUST_MS;
    const untilMs = Math.min(this.ports.now().getTime() + trustMs, changesMs(prepared));
    this.known.set(keyOf(user), { uid: user.metadata.uid, inputs, untilMs, prepared, failures });
    return prepared;
  }

  /** Returns the versions of the user's Secrets by name, with "" for one that is missing or unlabelled. */
  private versionsOf(user: User): Map<string, string> {
    const names = [connectionSecret(user), clientSecret(user), user.spec.password?.secretName ?? ""];
    const { namespace } = user.metadata;
    return new Map(names.map((name) => [name, this.versions.get(`${namespace}/${name}`) ?? ""]));
  }

  private inputsOf(
    { user, place, cluster }: UserTask,
    versions: ReadonlyMap<string, string>,
    prepared: Prepared,
  ): string {
    const { passwords, tls } = cluster?.spec ?? {};
    const next = "record" in prepared && prepared.record.next ? prepared.record.hashes[1] : "";
    return JSON.stringify([
      ...[user.metadata.uid, user.spec, user.metadata.annotations?.[ANNOTATION.rotate]],
      ...[[...versions], place.authority, place.host, place.port, passwords, tls],
      this.knownInMysql(user).has(next ?? ""),
    ]);
  }

  private async prepareAnew({ user, place, cluster }: UserTask, kube: SecretsKube): Promise<Prepared> {
    const { settings, now } = this.ports;
    const { passwords, tls } = cluster?.spec ?? {};
    const versions = this.versionsOf(user);
    const isNew = user.status?.secret === undefined && versions.get(connectionSecret(user)) === "";
    const around = {
      kube,
      now: now(),
      authority: place.authority,
      host: place.host,
      port: place.port,
      cluster: {
        name: user.spec.cluster,
        namespace: clusterNamespaceOf(user),
        domain: settings.clusterDomain,
      },
      passwords,
      tls,
      overlapMs: overlapMsOf(passwords),
      inMysql: this.knownInMysql(user),
      hasCertificate: versions.get(clientSecret(user)) !== "",
      ...this.formerOf(user),
    };
    return prepare({ ...around, isNew }, user).catch((error: unknown) => {
      // The Secret existed after all, or was written concurrently.
      if (!(error instanceof KubeError) || error.status !== 409) throw error;
      return prepare({ ...around, isNew: false }, user);
    });
  }

  /** Returns the hashes of the passwords that both MySQL and all proxies accept. */
  private knownInMysql(user: User): ReadonlySet<string> {
    const hashes = [...(this.inMysql.get(keyOf(user)) ?? [])];
    return new Set(hashes.filter((hash) => this.proxies.isShown(clusterKeyOf(user), hash)));
  }

  /** Returns the password record last seen in the user's Secret. */
  private formerOf(user: User): { readonly former?: PasswordRecord } {
    const known = this.known.get(keyOf(user));
    return known && known.uid === user.metadata.uid && "record" in known.prepared
      ? { former: known.prepared.record }
      : {};
  }

  private isNewCorrection(object: Declared, at: string): boolean {
    const key = keyOf(object);
    const last = this.corrections.get(key) ?? this.startedAt;
    if (at <= last) return false;
    this.corrections.set(key, at);
    return true;
  }
}

/** After a failure, the account keeps its passwords while the rest of its spec is still applied. */
const inTrouble = (before: Prepared | undefined, trouble: Trouble): Prepared =>
  before && "record" in before ? { ...before, trouble } : { ...trouble, trouble };

/** Returns when an overlap ends or a renewal is due, whichever comes first. */
function changesMs(prepared: Prepared): number {
  if (!("record" in prepared)) return Infinity;
  return Math.min(Date.parse(prepared.record.until ?? "") || Infinity, prepared.dueMs ?? Infinity);
}

function labelledOnly(object: KubeObject): KubeObject {
  const { labels = {} } = object.metadata;
  const user = labels[LABEL.user];
  const found = nameOnly(object);
  return user === undefined
    ? found
    : { ...found, metadata: { ...found.metadata, labels: { ...found.metadata.labels, [LABEL.user]: user } } };
}
