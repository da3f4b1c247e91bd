/**
 * ProxySQL authenticates clients itself, so it needs the passwords of MySQLUsers, the application and, with
 * remote access, root. The proxy pods read them from the mounted `<cluster>-proxy` Secret. A replaced
 * password stays there for as long as MySQL accepts it.
 */
import { ACCOUNTS, type ProxyAccount } from "../../api/wire/proxy";
import { clusterLabels, LABEL } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { accountName } from "../../api/kinds/mysqluser";
import { names } from "../../api/kinds/names";
import { valueOf } from "../cluster/secrets";
import type { Log } from "../../kube/log";
import { ownerOf, type Secret } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import { isWanted } from "./document";
import type { User } from "./kind";
import { isKnownTo, parseRecord, passwordsIn, type PasswordRecord } from "./passwords";
import { HASHES, NEXT, type Prepared } from "./secrets";

/** Kubernetes updates a mounted Secret within 90 s, so after this delay every proxy knows a new password. */
export const SHOWN_MS = 150_000;
/** How long a manually replaced password is kept. All members apply the new one within this time. */
const FORMER_MS = 300_000;

/** An account's login, as read from its Secrets. */
export interface Login {
  readonly name: string;
  /** The current password, and the next one during a rotation. */
  readonly passwords: readonly string[];
  readonly needsTls: boolean;
  /** If unset, MySQL accepts only the current password. */
  readonly record?: PasswordRecord;
}

interface Kept extends ProxyAccount {
  /** When the password last changed, in Unix milliseconds. */
  readonly changedMs: number;
}

/** Builds the proxies' account list, carrying over previous passwords that still work. */
export function accountsFor(
  logins: readonly Login[],
  before: readonly Kept[],
  nowMs: number,
): readonly Kept[] {
  const known = new Map(before.map((one) => [one.name, one]));
  return [...logins]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, passwords: [current = "", next], needsTls, record }) => {
      const kept = known.get(name);
      const isSame = kept?.passwords[0] === current;
      const changedMs = isSame ? kept.changedMs : nowMs;
      const isTaken = (password: string): boolean =>
        record === undefined ? nowMs - changedMs < FORMER_MS : isKnownTo(record, password);
      const former = kept?.passwords.find((one) => one !== current && isTaken(one));
      const second = next ?? former;
      const passwords = second === undefined ? [current] : [current, second];
      return { name, passwords, ...(needsTls && { needsTls }), changedMs };
    });
}

export interface Account {
  readonly user: User;
  readonly login: Prepared | undefined;
}

/** Returns undefined if the account is locked, is being dropped or has no password yet. */
export function loginOf({ user, login }: Account): Login | undefined {
  const { clear, record } = login && "record" in login ? login : {};
  if (!clear || !isWanted(user) || user.spec.locked === true) return undefined;
  const needsTls = (user.spec.require ?? "none") !== "none";
  return { name: accountName(user), passwords: clear, needsTls, ...(record && { record }) };
}

function loginIn(secret: Secret | undefined, needsTls = false): Login | undefined {
  const [name, password] = [valueOf(secret, "username"), valueOf(secret, "password")];
  if (name === "" || password === "") return undefined;
  const record = parseRecord(valueOf(secret, HASHES));
  const passwords = passwordsIn(password, valueOf(secret, NEXT) || undefined);
  return { name, passwords, needsTls, ...(record && { record }) };
}

export const checksPasswords = ({ spec }: Pick<MySQLCluster, "spec">): boolean =>
  spec.proxy?.type === "proxysql";

export interface ProxyPorts {
  readonly kube: Pick<Kube, "get" | "apply">;
  readonly log?: Log;
  now(): Date;
}

export class ProxyAccounts {
  /** When each password was first seen in the Secret, in Unix milliseconds, by cluster and hash. */
  private readonly shown = new Map<string, ReadonlyMap<string, number>>();

  constructor(private readonly ports: ProxyPorts) {}

  /** True if all of the cluster's proxies know the password with this hash, or none needs to. */
  isShown(cluster: string, hash: string): boolean {
    const shown = this.shown.get(cluster);
    return shown === undefined || this.ports.now().getTime() - (shown.get(hash) ?? Infinity) >= SHOWN_MS;
  }

  /** Brings the `<cluster>-proxy` Secret up to date. */
  async keep(cluster: MySQLCluster, declared: readonly Login[]): Promise<void> {
    const { name, namespace = "" } = cluster.metadata;
    const key = `${namespace}/${name}`;
    if (!checksPasswords(cluster)) return void this.shown.delete(key);
    const read = (secret: string): Promise<Secret | undefined> =>
      this.ports.kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name: secret });
    const [stored, app, root] = await Promise.all([
      read(names.proxy(name)),
      read(names.appSecret(name)),
      cluster.spec.rootAccess === "remote" ? read(names.rootSecret(name)) : undefined,
    ]);
    if (stored && stored.metadata.labels?.[LABEL.cluster] !== name)
      return this.ports.log?.warn(
        { cluster: key },
        `cannot update the ProxySQL accounts because Secret ${names.proxy(name)} does not belong to the cluster; delete that Secret`,
      );
    const own = [loginIn(app), loginIn(root, true)].flatMap((login) => login ?? []);
    const logins = [...own, ...declared.filter((one) => own.every((other) => other.name !== one.name))];
    const nowMs = this.ports.now().getTime();
    const accounts = accountsFor(logins, keptIn(stored), nowMs);
    const text = JSON.stringify(accounts);
    if (text !== valueOf(stored, ACCOUNTS)) await this.ports.kube.apply(secretOf(cluster, text));
    const before = this.shown.get(key);
    const hashes = logins.flatMap(({ record }) => record?.hashes ?? []);
    this.shown.set(key, new Map(hashes.map((hash) => [hash, before?.get(hash) ?? nowMs])));
  }
}

function keptIn(stored: Secret | undefined): readonly Kept[] {
  const text = valueOf(stored, ACCOUNTS);
  return text === "" ? [] : (JSON.parse(text) as readonly Kept[]);
}

function secretOf(cluster: MySQLCluster, text: string): Secret {
  const { name, namespace = "" } = cluster.metadata;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      name: names.proxy(name),
      namespace,
      labels: clusterLabels(name, "proxy"),
      ownerReferences: [ownerOf(cluster)],
    },
    type: "Opaque",
    data: { [ACCOUNTS]: Buffer.from(text).toString("base64") },
  };
}
