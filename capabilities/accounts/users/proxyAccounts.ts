/**
 * ProxySQL authenticates clients itself, so it needs the passwords of MySQLUsers, the application and, with
 * remote access, root. The proxy pods read them from the mounted `<cluster>-proxy` Secret. A replaced
 * password stays there for as long as MySQL accepts it.
 */
import { PROXY_ACCOUNTS_FILE, type ProxyAccount } from "../../../api/wire/proxy";
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { resourceNames } from "../../../api/kinds/names";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { Secret } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { shouldExistInMysql } from "./desiredAccounts";
import type { UserResource } from "./resources";
import {
  isPasswordInRecord,
  parsePasswordRecord,
  listActivePasswords,
  type PasswordRecord,
} from "./passwords";
import { PASSWORD_HASHES_KEY, NEXT_PASSWORD_KEY, type UserSecretsResult } from "./secrets";
import { buildOwnedMetadata } from "../../core/cluster/metadata";

/** Kubernetes updates a mounted Secret within 90 s, so after this delay every proxy knows a new password. */
export const PROXY_PASSWORD_PROPAGATION_MS = 150_000;
/** How long a manually replaced password is kept. All members apply the new one within this time. */
const PREVIOUS_PASSWORD_RETENTION_MS = 300_000;

export interface ProxyLogin {
  readonly name: string;
  /** The current password, and the next one during a rotation. */
  readonly passwords: readonly string[];
  readonly needsTls: boolean;
  /** If unset, MySQL accepts only the current password. */
  readonly record?: PasswordRecord;
}

interface StoredProxyAccount extends ProxyAccount {
  /** When the password last changed, in Unix milliseconds. */
  readonly changedMs: number;
}

/** Builds the proxies' account list, carrying over previous passwords that still work. */
export function buildProxyAccounts(
  logins: readonly ProxyLogin[],
  before: readonly StoredProxyAccount[],
  nowMs: number,
): readonly StoredProxyAccount[] {
  const previousByName = new Map(before.map((one) => [one.name, one]));
  return [...logins]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, passwords: [current = "", next], needsTls, record }) => {
      const kept = previousByName.get(name);
      const isSame = kept?.passwords[0] === current;
      const changedMs = isSame ? kept.changedMs : nowMs;
      const isStillAccepted = (password: string): boolean =>
        record === undefined
          ? nowMs - changedMs < PREVIOUS_PASSWORD_RETENTION_MS
          : isPasswordInRecord(record, password);
      const former = kept?.passwords.find((one) => one !== current && isStillAccepted(one));
      const second = next ?? former;
      const passwords = second === undefined ? [current] : [current, second];
      return { name, passwords, ...(needsTls && { needsTls }), changedMs };
    });
}

export interface UserWithSecrets {
  readonly user: UserResource;
  readonly login: UserSecretsResult | undefined;
}

/** Returns undefined if the account is locked, is being dropped or has no password yet. */
export function buildProxyLogin({ user, login }: UserWithSecrets): ProxyLogin | undefined {
  const { plainPasswords, record } = login && "record" in login ? login : {};
  if (!plainPasswords?.length || !shouldExistInMysql(user) || user.spec.locked === true) return undefined;
  const needsTls = (user.spec.require ?? "none") !== "none";
  return { name: getAccountName(user), passwords: plainPasswords, needsTls, ...(record && { record }) };
}

function readProxyLogin(secret: Secret | undefined, needsTls = false): ProxyLogin | undefined {
  const [name, password] = [decodeSecretValue(secret, "username"), decodeSecretValue(secret, "password")];
  if (name === "" || password === "") return undefined;
  const record = parsePasswordRecord(decodeSecretValue(secret, PASSWORD_HASHES_KEY));
  const passwords = listActivePasswords(password, decodeSecretValue(secret, NEXT_PASSWORD_KEY) || undefined);
  return { name, passwords, needsTls, ...(record && { record }) };
}

export const proxyNeedsPasswords = ({ spec }: Pick<MySQLCluster, "spec">): boolean =>
  spec.proxy?.type === "proxysql";

export interface ProxyAccountPublisherDependencies {
  readonly kube: Pick<KubeClient, "get" | "apply">;
  readonly log?: ControllerLogger;
  now(): Date;
}

export class ProxyAccountPublisher {
  /** When each password was first seen in the Secret, in Unix milliseconds, by cluster and hash. */
  private readonly publishedAt = new Map<string, ReadonlyMap<string, number>>();

  constructor(private readonly dependencies: ProxyAccountPublisherDependencies) {}

  /** True if all of the cluster's proxies know the password with this hash, or none needs to. */
  hasPropagated(cluster: string, hash: string): boolean {
    const shown = this.publishedAt.get(cluster);
    return (
      shown === undefined ||
      this.dependencies.now().getTime() - (shown.get(hash) ?? Infinity) >= PROXY_PASSWORD_PROPAGATION_MS
    );
  }

  async publish(cluster: MySQLCluster, declared: readonly ProxyLogin[]): Promise<void> {
    const { name, namespace = "" } = cluster.metadata;
    const key = `${namespace}/${name}`;
    if (!proxyNeedsPasswords(cluster)) return void this.publishedAt.delete(key);
    const read = (secret: string): Promise<Secret | undefined> =>
      this.dependencies.kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name: secret });
    const [stored, app, root] = await Promise.all([
      read(resourceNames.proxy(name)),
      read(resourceNames.appSecret(name)),
      cluster.spec.rootAccess === "remote" ? read(resourceNames.rootSecret(name)) : undefined,
    ]);
    if (stored && stored.metadata.labels?.[LABEL.cluster] !== name)
      return this.dependencies.log?.warn(
        { cluster: key },
        `cannot update the ProxySQL accounts because Secret ${resourceNames.proxy(name)} does not belong to the cluster; delete that Secret`,
      );
    const builtIn = [readProxyLogin(app), readProxyLogin(root, true)].flatMap((login) => login ?? []);
    const logins = [
      ...builtIn,
      ...declared.filter((one) => builtIn.every((other) => other.name !== one.name)),
    ];
    const nowMs = this.dependencies.now().getTime();
    const accounts = buildProxyAccounts(logins, readStoredAccounts(stored), nowMs);
    const text = JSON.stringify(accounts);
    if (text !== decodeSecretValue(stored, PROXY_ACCOUNTS_FILE))
      await this.dependencies.kube.apply(buildAccountsSecret(cluster, text));
    const before = this.publishedAt.get(key);
    const hashes = logins.flatMap(({ record }) => record?.hashes ?? []);
    this.publishedAt.set(key, new Map(hashes.map((hash) => [hash, before?.get(hash) ?? nowMs])));
  }
}

function readStoredAccounts(stored: Secret | undefined): readonly StoredProxyAccount[] {
  const text = decodeSecretValue(stored, PROXY_ACCOUNTS_FILE);
  return text === "" ? [] : (JSON.parse(text) as readonly StoredProxyAccount[]);
}

function buildAccountsSecret(cluster: MySQLCluster, text: string): Secret {
  const { name } = cluster.metadata;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: buildOwnedMetadata(cluster, resourceNames.proxy(name), "proxy"),
    type: "Opaque",
    data: { [PROXY_ACCOUNTS_FILE]: Buffer.from(text).toString("base64") },
  };
}
