/**
 * Reconciles the Secrets of one MySQLUser. A password is read only from a Secret labelled for that MySQLUser,
 * so permission to create MySQLUsers reveals nothing about other Secrets. The caller caches the result until
 * a watch reports a change.
 */
import { buildWithheldHostsPatch } from "../../core/cluster/publishedHosts";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { getAccountName, type MySQLUser } from "../../../api/kinds/mysqluser";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { COMPROMISE_KEY, createPasswordGenerator } from "../connection/password";
import { toObjectRef, type Secret } from "../../../lib/kube/objects";
import { recordKubeEvents } from "../../../lib/kube/events";
import {
  getClientCertificateSecretName,
  readClientSubject,
  reconcileClientCertificate,
} from "./clientCertificate";
import { parseUriPassword } from "./connection";
import type { UserResource } from "./resources";
import {
  deleteUserSecret,
  isSecretManagedForUser,
  readCurrentUserSecret,
  readUserSecret,
  writeUserSecret,
  type SecretsClient,
} from "./managedSecrets";
import {
  createPasswordRecord,
  endExpiredOverlap,
  updatePasswordRecord,
  isPasswordInRecord,
  parsePasswordRecord,
  type PasswordRecord,
} from "./passwords";
import {
  createUnusableRecord,
  describeCompromisedSecret,
  isCompromisedPassword,
  listNewRequests,
  parseCompromiseRecord,
  readCompromiseRequest,
  recordCompromise,
} from "./compromise";
import {
  describeOutdatedSecret,
  hasSourceHash,
  isOutdatedPassword,
  parseReplicaPassword,
} from "./replicaPassword";
import { getUserLabelValue } from "./userLabel";
import {
  type UserSecretsContext,
  type PreparedUserLogin,
  type SecretProblem,
  type UserSecretsResult,
  getConnectionSecretName,
  getHostPublication,
  PASSWORD_HASHES_KEY,
  ISSUED_AFTER_KEY,
  REPLICA_PASSWORD_KEY,
  buildWithdrawalMark,
  type LoginTarget,
  publishReplicatedLogin,
  updateConnectionSecret,
  publishLogin,
} from "./secrets";

/** True if the connection Secret predates the last `ensure: absent` that admission has marked. */
export async function hasWithdrawnSecret(kube: SecretsClient, user: UserResource): Promise<boolean> {
  const mark = user.metadata.annotations?.[ANNOTATION.withdrawn];
  const stored =
    mark === undefined ? undefined : await readUserSecret(kube, user, getConnectionSecretName(user));
  return stored !== undefined && decodeSecretValue(stored, ISSUED_AFTER_KEY) !== mark;
}

/** Deletes the password and the client certificate. Only the memory of a compromised supplied password stays. */
export async function discardUserSecrets(kube: SecretsClient, user: UserResource): Promise<void> {
  await deleteUserSecret(kube, user, getClientCertificateSecretName(user));
  const name = getConnectionSecretName(user);
  const storedSecret = await readCurrentUserSecret(kube, user, name);
  if (!storedSecret || !isSecretManagedForUser(storedSecret, user)) return;
  const compromise = decodeSecretValue(storedSecret, COMPROMISE_KEY);
  await (user.spec.password && compromise !== ""
    ? writeUserSecret(
        kube,
        { user, name, storedSecret },
        { [COMPROMISE_KEY]: compromise, ...buildWithdrawalMark(user) },
      )
    : deleteUserSecret(kube, user, name));
}

export async function reconcileUserSecrets(
  context: UserSecretsContext,
  user: UserResource,
): Promise<UserSecretsResult> {
  const { kube, secretsAccess } = context;
  const name = getConnectionSecretName(user);
  const notCreated = buildSecretProblem(`Secret ${name} is not created for this MySQLUser.`);
  if (user.spec.ensure === "absent" || secretsAccess === "none") return notCreated;
  if (user.spec.password?.secretName === name)
    return buildSecretProblem(
      `Secret ${name} is managed by Porpoise. Set spec.password.secretName to a different Secret.`,
    );
  const isNew = context.isNewSecret && secretsAccess === "full";
  const found = isNew ? undefined : await readCurrentUserSecret(kube, user, name);
  if (found && !isSecretManagedForUser(found, user))
    return buildSecretProblem(
      `Secret ${name} already exists and does not belong to this MySQLUser. Delete or rename one of them.`,
    );
  const storedSecret = found && (await withholdStoredHosts(context, found));
  const target = { user, name, storedSecret, ...readHistory(context, user, storedSecret) };
  if (secretsAccess === "readOnly") return (await readStoredLogin(kube, target)) ?? notCreated;
  return secretsAccess === "full" || mayHaveAccount(target) ? reconcileLogin(context, target) : notCreated;
}

/** This comes first, because a problem with the password leaves the rest of the Secret as it is. */
async function withholdStoredHosts(context: UserSecretsContext, secret: Secret): Promise<Secret> {
  const data = buildWithheldHostsPatch(secret.data ?? {}, getHostPublication(context));
  if (Object.keys(data).length === 0) return secret;
  const { resourceVersion } = secret.metadata;
  return context.kube.patch<Secret>(toObjectRef(secret), { metadata: { resourceVersion }, data });
}

/** A Secret exists before its account does, so it also stands for an account that the status has yet to show. */
const mayHaveAccount = ({ record, user }: LoginTarget): boolean =>
  record !== undefined || (user.status?.hosts ?? []).length > 0;

async function readStoredLogin(
  kube: SecretsClient,
  { user, name, record, compromise }: LoginTarget,
): Promise<PreparedUserLogin | undefined> {
  if (!record) return undefined;
  const subject = await readClientSubject(kube, user);
  return { secret: name, record, compromise, subject, passwords: {}, plainPasswords: [] };
}

function readHistory(
  { previous, now }: UserSecretsContext,
  { status }: UserResource,
  stored: Secret | undefined,
): Pick<LoginTarget, "record" | "compromise" | "replicaPassword"> {
  if (stored)
    return {
      record: parsePasswordRecord(decodeSecretValue(stored, PASSWORD_HASHES_KEY)),
      compromise: parseCompromiseRecord(decodeSecretValue(stored, COMPROMISE_KEY)),
      replicaPassword: parseReplicaPassword(decodeSecretValue(stored, REPLICA_PASSWORD_KEY)),
    };
  if (previous) return { record: withoutNextPassword(previous.record), compromise: previous.compromise };
  // Only the status is left. A supplied password that it calls compromised has to be withdrawn again.
  const isWaiting = status?.conditions?.some(({ reason }) => reason === "PasswordCompromised");
  const requests = isWaiting ? [] : listNewRequests(undefined, [status?.compromisedAt]);
  return { record: undefined, compromise: recordCompromise(undefined, { requests }, now) };
}

async function reconcileLogin(context: UserSecretsContext, target: LoginTarget): Promise<UserSecretsResult> {
  const { user, name, storedSecret, compromise } = target;
  const supplied = user.spec.password && (await readSuppliedPassword(context.kube, user, user.spec.password));
  // A request that only the status has means that the Secret was restored from an older copy.
  const requests = listNewRequests(compromise, [
    user.status?.compromisedAt,
    readCompromiseRequest(user.metadata),
  ]);
  if (requests.length > 0 && !context.replicatedLogin)
    return withCertificate(
      context,
      user,
      () => replaceCompromisedLogin(context, target, { requests, supplied }),
      true,
    );
  const password = typeof supplied === "string" ? supplied : undefined;
  const problem = typeof supplied === "object" ? supplied : findPasswordProblem(context, target, password);
  if (problem && !compromise) return keepStoredLogin(context, target, problem);
  if (problem) return withCertificate(context, user, () => keepPublishedLogin(context, target, problem));
  if (!context.replicatedLogin && hasOutdatedPassword(target, password))
    return withCertificate(context, user, () => keepSourcePassword(context, target, password));
  if (!storedSecret && awaitsSharedPassword(context, user))
    return {
      reason: "NotReplicated",
      message: `Waiting for the source cluster to share the password for Secret ${name} (docs/disaster-recovery.md).`,
    };
  return withCertificate(context, user, () =>
    context.replicatedLogin
      ? publishReplicatedLogin(context, target, {
          replicatedLogin: context.replicatedLogin,
          requests,
          password,
        })
      : updateConnectionSecret(context, { ...target, replicaPassword: undefined }, password),
  );
}

const hasOutdatedPassword = (
  { replicaPassword, storedSecret }: LoginTarget,
  supplied: string | undefined,
): boolean => isOutdatedPassword(replicaPassword, supplied ?? decodeSecretValue(storedSecret, "password"));

/**
 * After a promotion, the source's password stays instead of an outdated one. If that is generated, a new password
 * follows it, because the Secret has to show one that works.
 */
async function keepSourcePassword(
  context: UserSecretsContext,
  target: LoginTarget,
  supplied: string | undefined,
): Promise<PreparedUserLogin> {
  const { user, storedSecret, record, replicaPassword } = target;
  // A tenant's Secret may not store the source's hashes, and then has the outdated password's.
  const replicated = hasSourceHash(replicaPassword, record) ? record : undefined;
  if (supplied === undefined) {
    const password = createPasswordGenerator(context.passwords)();
    const changed = { password, record: updatePasswordRecord(password, replicated, context) };
    return publishLogin(context, { ...target, replicaPassword: undefined }, changed);
  }
  const own = record && !isPasswordInRecord(record, supplied) ? record : createUnusableRecord(context.now);
  const kept = endExpiredOverlap(replicated ?? own, context.now);
  const published = parseUriPassword(decodeSecretValue(storedSecret, "uri")) ?? "";
  const password = isPasswordInRecord(kept, published) ? published : "";
  const message = describeOutdatedSecret(user.spec.password?.secretName ?? "");
  return {
    ...(await publishLogin(context, target, { password, record: kept })),
    problem: { reason: "SecretOutdated", message },
  };
}

/** Checks only new passwords, so that adding a policy locks nobody out. */
function findPasswordProblem(
  { passwords }: UserSecretsContext,
  { user, name, storedSecret, record, compromise }: LoginTarget,
  supplied: string | undefined,
): SecretProblem | undefined {
  const password = supplied ?? decodeSecretValue(storedSecret, "password");
  const minLength = passwords?.policy?.minLength ?? 0;
  const isShort = [...password].length < minLength;
  if (password === "" || (!isShort && !compromise) || isPasswordInRecord(record, password)) return undefined;
  const secret = user.spec.password?.secretName ?? name;
  if (isCompromisedPassword(compromise, password))
    return { reason: "PasswordCompromised", message: describeCompromisedSecret(secret) };
  return isShort
    ? buildSecretProblem(
        `The password in Secret ${secret} is too short. Set one with at least ${minLength} characters, as the cluster's spec.passwords.policy.minLength requires.`,
      )
    : undefined;
}

/** Replaces both passwords in one write. A supplied password is published only if it is a different one. */
async function replaceCompromisedLogin(
  context: UserSecretsContext,
  target: LoginTarget,
  {
    requests,
    supplied,
  }: { readonly requests: readonly string[]; readonly supplied?: string | SecretProblem },
): Promise<PreparedUserLogin> {
  const { kube, now, passwords } = context;
  const { user, name, storedSecret } = target;
  // A manifest can carry the annotation from an earlier life of the resource.
  const predatesUser =
    user.status?.secret === undefined &&
    requests.every((one) => Date.parse(one) < Date.parse(user.metadata.creationTimestamp ?? ""));
  const known =
    typeof supplied === "string" && !predatesUser ? supplied : decodeSecretValue(storedSecret, "password");
  const { hashes = [] } = target.record ?? (known === "" ? {} : createPasswordRecord(known, now));
  const next = {
    ...target,
    record: undefined,
    compromise: recordCompromise(target.compromise, { requests, hashes }, now),
  };
  const password = typeof supplied === "string" ? supplied : createPasswordGenerator(passwords)();
  const problem =
    typeof supplied === "object" ? supplied : supplied && findPasswordProblem(context, next, supplied);
  const login = await (problem
    ? keepPublishedLogin(context, next, problem)
    : publishLogin(context, next, { password, record: createPasswordRecord(password, now) }));
  const message = `Withdrew the compromised passwords of account ${getAccountName(user)}. ${problem ? problem.message : `Secret ${name} has a new password.`}`;
  if (hashes.length > 0)
    await recordKubeEvents({ kube }, user, [{ reason: "PasswordsRotated", message }], now);
  return login;
}

/** An unusable password must not prolong the overlap of the previous one, or keep a replaced certificate valid. */
async function keepStoredLogin(
  context: UserSecretsContext,
  { user, name, record, replicaPassword }: LoginTarget,
  problem: SecretProblem,
): Promise<UserSecretsResult> {
  const mayWithdraw = record?.until !== undefined || user.spec.clientCertificate === true;
  // At a replica cluster, and after its promotion, the Secret may be older than the account's password.
  const mayBeOutdated =
    (context.replicatedLogin ?? replicaPassword ?? user.status?.replicatedFrom) !== undefined;
  if (!record || !mayWithdraw || mayBeOutdated) return problem;
  const kept = endExpiredOverlap(withoutNextPassword(record), context.now);
  const login = { secret: name, record: kept, passwords: {}, plainPasswords: [], problem };
  return withCertificate(context, user, () => Promise.resolve(login));
}

/** Keeps the password that works. If there is none, the Secret gets an empty one and MySQL an unknown one. */
async function keepPublishedLogin(
  context: UserSecretsContext,
  target: LoginTarget,
  problem: SecretProblem,
): Promise<PreparedUserLogin> {
  const { storedSecret, record, user } = target;
  const published = parseUriPassword(decodeSecretValue(storedSecret, "uri")) ?? "";
  const state =
    record && published !== "" && isPasswordInRecord(record, published)
      ? { password: published, record: updatePasswordRecord(published, withoutNextPassword(record), context) }
      : { password: "", record: record ?? createUnusableRecord(context.now) };
  const login = await publishLogin(context, target, state);
  // The write has undone the edit of a generated password.
  return user.spec.password ? { ...login, problem } : login;
}

const awaitsSharedPassword = ({ replicatedLogin }: UserSecretsContext, { spec }: UserResource): boolean =>
  spec.password === undefined &&
  replicatedLogin?.isPasswordPending === true &&
  replicatedLogin.sharedPassword === undefined;

async function withCertificate(
  context: UserSecretsContext,
  user: UserResource,
  prepareLogin: () => Promise<PreparedUserLogin>,
  isCompromised = false,
): Promise<UserSecretsResult> {
  const certificate = await reconcileClientCertificate(
    {
      ...context,
      isCompromised,
      secretExists: context.hasCertificate,
      requiredSubject: context.replicatedLogin?.subject,
    },
    user,
  );
  if (typeof certificate === "string") return buildSecretProblem(certificate);
  const login = await prepareLogin();
  if (!certificate) return login;
  const { subject, renewAtMs } = certificate;
  return { ...login, subject, renewalDueMs: Math.min(login.renewalDueMs ?? Infinity, renewAtMs) };
}

/** No client uses a staged password yet. The current one stays, so that deleting a Secret locks nobody out. */
const withoutNextPassword = (record: PasswordRecord): PasswordRecord =>
  record.next ? { hashes: record.hashes.slice(0, 1), changedAt: record.changedAt } : record;

const buildSecretProblem = (message: string): SecretProblem => ({ reason: "SecretMissing", message });

/** Returns the password or a problem. The message does not reveal whether an unlabelled Secret exists. */
async function readSuppliedPassword(
  kube: SecretsClient,
  user: UserResource,
  { secretName, key = "password" }: NonNullable<MySQLUser["spec"]["password"]>,
): Promise<string | SecretProblem> {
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
