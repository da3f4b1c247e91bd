/** Writes the connection Secret of a MySQLUser, and takes the steps of a password change. */
import {
  buildWithheldHost,
  withholdTakenHosts,
  type HostPublication,
} from "../../core/cluster/publishedHosts";
import { computeMaxPasswordAgeMs } from "../../../api/kinds/passwordAge";
import { ANNOTATION } from "../../../api/kinds/labels";
import { getAccountName, type MySQLUser } from "../../../api/kinds/mysqluser";
import type { ConditionReason } from "../../../api/kinds/conditions";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { toSplitSecretValues, type SplitAddress } from "../connection/splitAddress";
import { COMPROMISE_KEY, createPasswordGenerator } from "../connection/password";
import { recordKubeEvents } from "../../../lib/kube/events";
import type { ClientCertificateContext as Certificates } from "./clientCertificate";
import { selectGatewayAsHost, type BinlogAddress } from "./binlogAccess";
import { buildConnectionSecretValues, findDefaultDatabase, parseUriPassword } from "./connection";
import type { SecretsAccess, UserResource } from "./resources";
import { writeUserSecret, type SecretsClient, type UserSecretTarget } from "./managedSecrets";
import type { AccountApiFailure } from "./apiFailure";
import {
  listActivePasswords,
  mapHashesToPasswords,
  advancePasswordRotation,
  stagePasswordEdit,
  type ObservedPasswordState,
  type PasswordRecord,
  type PasswordRotationState,
} from "./passwords";
import { followReplicatedLogin, type ReplicatedLogin } from "./replicatedLogin";
import { compareReplicaPassword, type ReplicaPassword } from "./replicaPassword";
import { recordCompromise, type CompromiseRecord } from "./compromise";

export interface UserSecretsContext {
  readonly kube: SecretsClient;
  readonly now: Date;
  /**
   * True if the connection Secret has never been seen. It is then created without a read, which halves the
   * requests.
   */
  readonly isNewSecret: boolean;
  readonly cluster: { readonly name: string; readonly namespace: string; readonly domain: string };
  readonly caBundle: string;
  readonly host: string;
  readonly port: number;
  readonly splitAddress?: SplitAddress;
  readonly takenServices?: readonly string[];
  /** Set if the user reads the binary log through the gateway. */
  readonly binlogAddress?: BinlogAddress;
  readonly overlapMs: number;
  readonly passwords: MySQLCluster["spec"]["passwords"];
  /** The password hashes that the primary has confirmed. */
  readonly acceptedHashes: ReadonlySet<string>;
  /** What the connection Secret last held, if the controller remembers it. */
  readonly previous?: Pick<PreparedUserLogin, "record" | "compromise">;
  readonly secretsAccess: SecretsAccess;
  readonly tls: Certificates["tls"];
  readonly hasCertificate: boolean;
  /** Set while the account is replicated from another cluster, which then decides the password. */
  readonly replicatedLogin?: ReplicatedLogin;
}

export interface PreparedUserLogin {
  readonly secret: string;
  readonly record: PasswordRecord;
  /** The known passwords by hash. Empty if the account requires TLS. */
  readonly passwords: Readonly<Record<string, string>>;
  /** The plain-text passwords, for proxies that check them. */
  readonly plainPasswords: readonly string[];
  /** When the password or the certificate is next due for renewal, in Unix milliseconds. */
  readonly renewalDueMs?: number;
  /** The client certificate's subject in MySQL's format. */
  readonly subject?: string;
  /** On a replica cluster: the desired password is the current one of the replicated account. */
  readonly matchesSource?: boolean;
  /** On a replica cluster: a promotion would not apply the desired password. */
  readonly isOutdated?: boolean;
  readonly compromise?: CompromiseRecord;
  /** Set if the desired password or an address cannot be used, while `record` must still be applied. */
  readonly problem?: SecretProblem;
  /** Set if the Secrets could not be updated. The account then keeps its previous passwords. */
  readonly failure?: AccountApiFailure;
}

export interface SecretProblem {
  readonly reason: ConditionReason;
  readonly message: string;
}

export type UserSecretsResult =
  | PreparedUserLogin
  | (SecretProblem & { readonly failure?: AccountApiFailure });

export const findSecretProblem = (result: UserSecretsResult | undefined): SecretProblem | undefined =>
  result && ("reason" in result ? result : result.problem);

export const getConnectionSecretName = ({ metadata }: Pick<MySQLUser, "metadata">): string =>
  `${metadata.name}-mysql`;

export const PASSWORD_HASHES_KEY = "password-hashes";
export const NEXT_PASSWORD_KEY = "next-password";

export const REPLICA_PASSWORD_KEY = "replica-password";
export const ISSUED_AFTER_KEY = "issued-after";

export function buildWithdrawalMark({ metadata }: UserResource): Readonly<Record<string, string>> {
  const mark = metadata.annotations?.[ANNOTATION.withdrawn];
  return mark === undefined ? {} : { [ISSUED_AFTER_KEY]: mark };
}

export interface LoginTarget extends UserSecretTarget {
  readonly record: PasswordRecord | undefined;
  readonly compromise: CompromiseRecord | undefined;
  /** Kept on a replica cluster, and after a promotion for as long as the supplied password is outdated. */
  readonly replicaPassword?: ReplicaPassword | undefined;
}

/** A compromise counts as handled once the source has changed the password, or a promotion would repeat it. */
export async function publishReplicatedLogin(
  context: UserSecretsContext,
  target: LoginTarget,
  {
    replicatedLogin,
    requests,
    password,
  }: {
    readonly replicatedLogin: ReplicatedLogin;
    readonly requests: readonly string[];
    readonly password?: string;
  },
): Promise<PreparedUserLogin> {
  const found = readPasswordState(context, target, password);
  const followed = followReplicatedLogin(found, replicatedLogin, context);
  const { hashes } = replicatedLogin;
  const replicaPassword = hashes
    ? compareReplicaPassword(target.replicaPassword, {
        password: password ?? followed.password,
        hashes,
        isNew: password === undefined && !target.storedSecret,
      })
    : target.replicaPassword;
  const { matchesSource, record } = followed;
  const isReplaced = (one: string): boolean =>
    matchesSource === true && Date.parse(one) <= Date.parse(record.changedAt);
  const compromise = recordCompromise(
    target.compromise,
    { requests: requests.filter(isReplaced) },
    context.now,
  );
  const login = await publishLogin(context, { ...target, compromise, replicaPassword }, followed);
  return { ...login, matchesSource, isOutdated: replicaPassword?.isOutdated };
}

export async function updateConnectionSecret(
  context: UserSecretsContext,
  target: LoginTarget,
  suppliedPassword?: string,
): Promise<PreparedUserLogin> {
  const { now, passwords } = context;
  const { user, storedSecret } = target;
  const generatePassword = createPasswordGenerator(passwords);
  const storedPassword = decodeSecretValue(storedSecret, "password");
  const observed = readPasswordState(context, target, suppliedPassword);
  const found = stagePasswordEdit(observed, context);
  const overlapMs = getEffectiveOverlapMs(context, user, found.record);
  const renewalDueMs =
    suppliedPassword === undefined ? getRotationDueMs(user, found.record, passwords) : undefined;
  const { password, next, record } = advancePasswordRotation(found, {
    now,
    overlapMs,
    generatePassword,
    isDue: renewalDueMs !== undefined && now.getTime() >= renewalDueMs,
    isNextAccepted: context.acceptedHashes.has(found.record.hashes[1] ?? ""),
  });
  const login = await publishLogin(context, target, { password, next, record });
  if (hadPasswordBefore(target, suppliedPassword) && !record.next && password !== storedPassword)
    await emitPasswordChangeEvent(context, target, { record, overlapMs });
  return { ...login, ...(renewalDueMs !== undefined && { renewalDueMs }) };
}

export async function publishLogin(
  context: UserSecretsContext,
  target: LoginTarget,
  { password, next, record }: PasswordRotationState,
): Promise<PreparedUserLogin> {
  const { kube, cluster, caBundle, host, port, splitAddress, binlogAddress } = context;
  const publication = getHostPublication(context);
  const { user, name, compromise, replicaPassword } = target;
  const login = { username: getAccountName(user), password, database: findDefaultDatabase(user.spec) };
  const needsTls = requiresTls(user);
  const input = { ...login, cluster, caBundle, host, port, needsTls };
  const stored = { host: decodeSecretValue(target.storedSecret, "host") };
  const { host: storedHost = "" } = withholdTakenHosts(stored, { ...publication, takenServices: [] });
  const gateway = selectGatewayAsHost(binlogAddress, storedHost);
  const values = {
    ...buildConnectionSecretValues({ ...input, ...gateway }),
    ...(binlogAddress && { "binlog-host": binlogAddress.host, "binlog-port": String(binlogAddress.port) }),
    ...(splitAddress && toSplitSecretValues(buildConnectionSecretValues({ ...input, ...splitAddress }))),
  };
  const kept = {
    [PASSWORD_HASHES_KEY]: JSON.stringify(record),
    ...(next !== undefined && { [NEXT_PASSWORD_KEY]: next }),
    ...(compromise && { [COMPROMISE_KEY]: JSON.stringify(compromise) }),
    ...(replicaPassword && { [REPLICA_PASSWORD_KEY]: JSON.stringify(replicaPassword) }),
    ...buildWithdrawalMark(user),
  };
  const published = withholdTakenHosts(values, publication);
  await writeUserSecret(kube, target, { ...published, ...kept });
  const passwordsByHash = needsTls ? {} : mapHashesToPasswords(record, [password, next, password.trim()]);
  const plainPasswords = password === "" ? [] : listActivePasswords(password, next);
  const problem = describeWithheldHost(name, published, publication);
  return {
    secret: name,
    record,
    compromise,
    passwords: passwordsByHash,
    plainPasswords,
    ...(problem && { problem }),
  };
}

export const getHostPublication = ({ cluster, takenServices }: UserSecretsContext): HostPublication => ({
  namespace: cluster.namespace,
  clusterDomain: cluster.domain,
  takenServices,
});

function describeWithheldHost(
  secret: string,
  values: Readonly<Record<string, string>>,
  { namespace, takenServices = [] }: HostPublication,
): SecretProblem | undefined {
  const service = takenServices.find((one) => Object.values(values).includes(buildWithheldHost(one)));
  if (service === undefined) return undefined;
  const alternative =
    values["binlog-host"] === buildWithheldHost(service) ? ", or set spec.binlogAccess: direct" : "";
  return {
    reason: "NameTaken",
    message: `Service ${namespace}/${service} does not belong to the cluster. To keep clients away from it, Secret ${secret} contains the placeholder ${buildWithheldHost(service)} instead of its address. Delete that Service${alternative}.`,
  };
}

function readPasswordState(
  { passwords }: UserSecretsContext,
  { storedSecret, record, compromise }: LoginTarget,
  suppliedPassword: string | undefined,
): ObservedPasswordState {
  const urlPassword = parseUriPassword(decodeSecretValue(storedSecret, "uri"));
  return {
    desiredPassword:
      suppliedPassword ??
      (decodeSecretValue(storedSecret, "password") || createPasswordGenerator(passwords)()),
    urlPassword,
    next: decodeSecretValue(storedSecret, NEXT_PASSWORD_KEY) || undefined,
    // The unknown password that followed a compromise needs no overlap.
    record: compromise && urlPassword === "" ? undefined : record,
  };
}

/** False for the account's first password. */
const hadPasswordBefore = (
  { user, name, storedSecret }: UserSecretTarget,
  suppliedPassword: string | undefined,
): boolean => storedSecret !== undefined || (suppliedPassword === undefined && user.status?.secret === name);

const requiresTls = ({ spec }: UserResource): boolean => (spec.require ?? "none") !== "none";

async function emitPasswordChangeEvent(
  { kube, now }: UserSecretsContext,
  { user, name, storedSecret }: UserSecretTarget,
  { record, overlapMs }: { readonly record: PasswordRecord; readonly overlapMs: number },
): Promise<void> {
  const until = overlapMs === Infinity ? "the next change" : record.until;
  const message = describePasswordChange(name, { until, wasDeleted: !storedSecret });
  await recordKubeEvents({ kube }, user, [{ reason: "PasswordsRotated", message }], now);
}

/** `until` is when the previous password stops working, or undefined if there is no overlap. */
export function describePasswordChange(
  secret: string,
  { until, wasDeleted }: { readonly until: string | undefined; readonly wasDeleted: boolean },
): string {
  const change = wasDeleted
    ? `Secret ${secret} was deleted and has been recreated with a new password.`
    : `Secret ${secret} has a new password.`;
  return until === undefined
    ? `${change} The previous password no longer works.`
    : `${change} The previous password works until ${until}.`;
}

/**
 * Pods may have the previous password mounted for this long, and another rotation would remove it from MySQL.
 */
const SECRET_PROPAGATION_MS = 120_000;

/** Returns how long the previous password works. A rotation request can extend that until the next change. */
function getEffectiveOverlapMs(
  { overlapMs }: UserSecretsContext,
  { metadata: { annotations = {} } }: UserResource,
  { changedAt }: PasswordRecord,
): number {
  const isRequested = Date.parse(annotations[ANNOTATION.rotate] ?? "") > Date.parse(changedAt);
  return isRequested && annotations[ANNOTATION.discard] === "manual" ? Infinity : overlapMs;
}

/** Returns when the password is due for rotation, in Unix milliseconds, or undefined if it never is. */
function getRotationDueMs(
  { spec, metadata }: UserResource,
  { changedAt, until }: PasswordRecord,
  passwords: UserSecretsContext["passwords"],
): number | undefined {
  const changedMs = Date.parse(changedAt);
  const requestedMs = Date.parse(metadata.annotations?.[ANNOTATION.rotate] ?? "");
  if (requestedMs > changedMs)
    return until === undefined ? requestedMs : Math.max(requestedMs, changedMs + SECRET_PROPAGATION_MS);
  const intervalMs = computeMaxPasswordAgeMs(spec.rotate, passwords);
  return intervalMs === undefined ? undefined : changedMs + intervalMs;
}
