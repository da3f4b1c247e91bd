/**
 * Reconciles the Secrets of one MySQLUser. A password is read only from a Secret labelled for that MySQLUser,
 * so permission to create MySQLUsers reveals nothing about other Secrets. The caller caches the result until
 * a watch reports a change.
 */
import { computeMaxPasswordAgeMs } from "../../../api/kinds/passwordAge";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { getAccountName, type MySQLUser } from "../../../api/kinds/mysqluser";
import type { ConditionReason } from "../../../api/kinds/conditions";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { toSplitSecretValues, type SplitAddress } from "../connection/splitAddress";
import { createPasswordGenerator } from "../connection/password";
import type { Secret } from "../../../lib/kube/objects";
import { recordKubeEvents } from "../../../lib/kube/events";
import {
  reconcileClientCertificate,
  type ClientCertificateContext as Certificates,
} from "./clientCertificate";
import { buildConnectionSecretValues, findDefaultDatabase, parseUriPassword } from "./connection";
import type { UserResource } from "./resources";
import {
  isSecretManagedForUser,
  readUserSecret,
  writeUserSecret,
  type SecretsClient,
  type UserSecretTarget,
} from "./managedSecrets";
import type { AccountApiFailure } from "./apiFailure";
import {
  isPasswordInRecord,
  parsePasswordRecord,
  listActivePasswords,
  mapHashesToPasswords,
  advancePasswordRotation,
  stagePasswordEdit,
  type ObservedPasswordState,
  type PasswordRecord,
  type PasswordRotationState,
} from "./passwords";
import { followReplicatedLogin, type ReplicatedLogin } from "./replicatedLogin";
import { getUserLabelValue } from "./userLabel";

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
  readonly overlapMs: number;
  readonly passwords: MySQLCluster["spec"]["passwords"];
  /** The password hashes that the primary has confirmed. */
  readonly acceptedHashes: ReadonlySet<string>;
  /** The record last seen in the connection Secret, if the controller remembers one. */
  readonly previousRecord?: PasswordRecord;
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
  /** Set if the Secrets could not be updated. The account then keeps its previous passwords. */
  readonly failure?: AccountApiFailure;
}

export type UserSecretsResult =
  | PreparedUserLogin
  | { readonly reason: ConditionReason; readonly message: string; readonly failure?: AccountApiFailure };

export const getConnectionSecretName = ({ metadata }: Pick<MySQLUser, "metadata">): string =>
  `${metadata.name}-mysql`;

export const PASSWORD_HASHES_KEY = "password-hashes";
export const NEXT_PASSWORD_KEY = "next-password";

export async function reconcileUserSecrets(
  context: UserSecretsContext,
  user: UserResource,
): Promise<UserSecretsResult> {
  const { kube } = context;
  const name = getConnectionSecretName(user);
  const passwordRef = user.spec.password;
  if (passwordRef?.secretName === name)
    return buildSecretProblem(
      `Secret ${name} is managed by Porpoise. Set spec.password.secretName to a different Secret.`,
    );
  const storedSecret = context.isNewSecret ? undefined : await readUserSecret(kube, user, name);
  if (storedSecret && !isSecretManagedForUser(storedSecret, user))
    return buildSecretProblem(
      `Secret ${name} already exists and does not belong to this MySQLUser. Delete or rename one of them.`,
    );
  const suppliedPassword = passwordRef && (await readSuppliedPassword(kube, user, passwordRef));
  if (typeof suppliedPassword === "object") return suppliedPassword;
  const minLength = findUnmetMinLength(context, {
    password: suppliedPassword ?? decodeSecretValue(storedSecret, "password"),
    storedSecret,
  });
  if (minLength !== undefined)
    return buildSecretProblem(
      `The password in Secret ${passwordRef?.secretName ?? name} is too short. Set one with at least ${minLength} characters, as the cluster's spec.passwords.policy.minLength requires.`,
    );
  if (!storedSecret && awaitsSharedPassword(context, user))
    return {
      reason: "NotReplicated",
      message: `Waiting for the source cluster to share the password for Secret ${name} (docs/disaster-recovery.md).`,
    };
  return withCertificate(context, user, () =>
    updateConnectionSecret(context, { user, name, storedSecret }, suppliedPassword),
  );
}

const awaitsSharedPassword = ({ replicatedLogin }: UserSecretsContext, { spec }: UserResource): boolean =>
  spec.password === undefined &&
  replicatedLogin?.isPasswordPending === true &&
  replicatedLogin.sharedPassword === undefined;

async function withCertificate(
  context: UserSecretsContext,
  user: UserResource,
  prepareLogin: () => Promise<PreparedUserLogin>,
): Promise<UserSecretsResult> {
  const certificate = await reconcileClientCertificate(
    { ...context, secretExists: context.hasCertificate, requiredSubject: context.replicatedLogin?.subject },
    user,
  );
  if (typeof certificate === "string") return buildSecretProblem(certificate);
  const login = await prepareLogin();
  if (!certificate) return login;
  const { subject, renewAtMs } = certificate;
  return { ...login, subject, renewalDueMs: Math.min(login.renewalDueMs ?? Infinity, renewAtMs) };
}

async function updateConnectionSecret(
  context: UserSecretsContext,
  target: UserSecretTarget,
  suppliedPassword?: string,
): Promise<PreparedUserLogin> {
  const { now, passwords, replicatedLogin } = context;
  const { user, storedSecret } = target;
  const generatePassword = createPasswordGenerator(passwords);
  const storedPassword = decodeSecretValue(storedSecret, "password");
  const observed = readPasswordState(
    context,
    storedSecret,
    suppliedPassword ?? (storedPassword || generatePassword()),
  );
  if (replicatedLogin) {
    const followed = followReplicatedLogin(observed, replicatedLogin, context);
    return { ...(await publishLogin(context, target, followed)), matchesSource: followed.matchesSource };
  }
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

async function publishLogin(
  { kube, cluster, caBundle, host, port, splitAddress }: UserSecretsContext,
  target: UserSecretTarget,
  { password, next, record }: PasswordRotationState,
): Promise<PreparedUserLogin> {
  const { user, name } = target;
  const login = { username: getAccountName(user), password, database: findDefaultDatabase(user.spec) };
  const needsTls = requiresTls(user);
  const input = { ...login, cluster, caBundle, host, port, needsTls };
  const values = {
    ...buildConnectionSecretValues(input),
    ...(splitAddress && toSplitSecretValues(buildConnectionSecretValues({ ...input, ...splitAddress }))),
  };
  const kept = {
    [PASSWORD_HASHES_KEY]: JSON.stringify(record),
    ...(next !== undefined && { [NEXT_PASSWORD_KEY]: next }),
  };
  await writeUserSecret(kube, target, { ...values, ...kept });
  const passwordsByHash = needsTls ? {} : mapHashesToPasswords(record, [password, next, password.trim()]);
  const plainPasswords = listActivePasswords(password, next);
  return { secret: name, record, passwords: passwordsByHash, plainPasswords };
}

const readPasswordState = (
  context: UserSecretsContext,
  stored: Secret | undefined,
  desiredPassword: string,
): ObservedPasswordState => ({
  desiredPassword,
  urlPassword: parseUriPassword(decodeSecretValue(stored, "uri")),
  next: decodeSecretValue(stored, NEXT_PASSWORD_KEY) || undefined,
  record: stored
    ? parsePasswordRecord(decodeSecretValue(stored, PASSWORD_HASHES_KEY))
    : recoverPreviousRecord(context),
});

/**
 * Deleting a Secret must not lock out clients that have read it. A staged next password is discarded, because
 * no client uses it yet.
 */
function recoverPreviousRecord({ previousRecord }: UserSecretsContext): PasswordRecord | undefined {
  if (!previousRecord?.next) return previousRecord;
  return { hashes: previousRecord.hashes.slice(0, 1), changedAt: previousRecord.changedAt };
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

/** Checks only new passwords, so that adding a policy locks nobody out. */
function findUnmetMinLength(
  { passwords }: UserSecretsContext,
  { password, storedSecret }: { readonly password: string; readonly storedSecret: Secret | undefined },
): number | undefined {
  const minLength = passwords?.policy?.minLength ?? 0;
  const count = [...password].length;
  if (
    count === 0 ||
    count >= minLength ||
    isPasswordInRecord(parsePasswordRecord(decodeSecretValue(storedSecret, PASSWORD_HASHES_KEY)), password)
  )
    return undefined;
  return minLength;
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

const buildSecretProblem = (message: string): UserSecretsResult => ({ reason: "SecretMissing", message });

/** Returns the password or a problem. The message does not reveal whether an unlabelled Secret exists. */
async function readSuppliedPassword(
  kube: SecretsClient,
  user: UserResource,
  { secretName, key = "password" }: NonNullable<MySQLUser["spec"]["password"]>,
): Promise<string | UserSecretsResult> {
  const secret = await readUserSecret(kube, user, secretName);
  const label = getUserLabelValue(user);
  if (secret?.metadata.labels?.[LABEL.user] !== label)
    return buildSecretProblem(
      `Waiting for Secret ${secretName} with the label ${LABEL.user}=${label}. Create the Secret, or add the label to allow this MySQLUser to read it.`,
    );
  return (
    decodeSecretValue(secret, key) ||
    buildSecretProblem(`Key "${key}" of Secret ${secretName} is missing or empty. Store the password there.`)
  );
}
