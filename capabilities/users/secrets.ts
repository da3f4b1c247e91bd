/**
 * Reconciles the Secrets of one MySQLUser. A password is read only from a Secret labelled for that MySQLUser,
 * so permission to create MySQLUsers reveals nothing about other Secrets. The caller caches the result until
 * a watch reports a change.
 */
import { passwordAgeMs } from "../../api/kinds/passwordAge";
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { accountName, type MySQLUser } from "../../api/kinds/mysqluser";
import type { Reason } from "../../api/kinds/conditions";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { valueOf } from "../cluster/secrets";
import { passwordMaker } from "../cluster/password";
import type { Secret } from "../../kube/objects";
import { recordEvents } from "../../kube/events";
import { prepareCertificate, type Around as Certificates } from "./clientCertificate";
import { connectionValues, databaseOf, passwordIn } from "./connection";
import type { User } from "./kind";
import { isOurs, read, write, type SecretsKube, type Target } from "./ownSecrets";
import type { Trouble } from "./trouble";
import {
  isKnownTo,
  parseRecord,
  passwordsIn,
  passwordsOf,
  rotate,
  withEdit,
  type FoundPassword,
  type PasswordRecord,
} from "./passwords";
import { userLabel } from "./userLabel";

export interface Surroundings {
  readonly kube: SecretsKube;
  readonly now: Date;
  /**
   * True if the connection Secret has never been seen. It is then created without a read, which halves the
   * requests.
   */
  readonly isNew: boolean;
  readonly cluster: { readonly name: string; readonly namespace: string; readonly domain: string };
  readonly authority: string;
  readonly host: string;
  readonly port: number;
  readonly overlapMs: number;
  readonly passwords: MySQLCluster["spec"]["passwords"];
  /** The password hashes that the primary has confirmed. */
  readonly inMysql: ReadonlySet<string>;
  /** The record last seen in the connection Secret, if the controller remembers one. */
  readonly former?: PasswordRecord;
  readonly tls: Certificates["tls"];
  /** Whether there is a Secret with a client certificate. */
  readonly hasCertificate: boolean;
}

export interface Login {
  readonly secret: string;
  readonly record: PasswordRecord;
  /** The known passwords by hash. Empty if the account requires TLS. */
  readonly passwords: Readonly<Record<string, string>>;
  /** The plain-text passwords, for proxies that check them. */
  readonly clear: readonly string[];
  /** When the password or the certificate is next due for renewal, in Unix milliseconds. */
  readonly dueMs?: number;
  /** The client certificate's subject in MySQL's format. */
  readonly subject?: string;
  /** Set if the Secrets could not be updated. The account then keeps its previous passwords. */
  readonly trouble?: Trouble;
}

export type Prepared =
  | Login
  | { readonly reason: Reason; readonly message: string; readonly trouble?: Trouble };

export const connectionSecret = ({ metadata }: Pick<MySQLUser, "metadata">): string =>
  `${metadata.name}-mysql`;

export const HASHES = "password-hashes";
export const NEXT = "next-password";

/** Creates or updates the connection Secret and the client certificate. */
export async function prepare(around: Surroundings, user: User): Promise<Prepared> {
  const { kube } = around;
  const name = connectionSecret(user);
  const own = user.spec.password;
  if (own?.secretName === name)
    return missing(
      `Secret ${name} is managed by Porpoise. Set spec.password.secretName to a different Secret.`,
    );
  const stored = around.isNew ? undefined : await read(kube, user, name);
  if (stored && !isOurs(stored, user))
    return missing(
      `Secret ${name} already exists and does not belong to this MySQLUser. Delete or rename one of them.`,
    );
  const given = own && (await readOwn(kube, user, own));
  if (typeof given === "object") return given;
  const minLength = findUnmetMinLength(around, { password: given ?? valueOf(stored, "password"), stored });
  if (minLength !== undefined)
    return missing(
      `The password in Secret ${own?.secretName ?? name} is too short. Set one with at least ${minLength} characters, as the cluster's spec.passwords.policy.minLength requires.`,
    );
  return withCertificate(around, user, () => bringUpToDate(around, { user, name, stored }, given));
}

async function withCertificate(
  around: Surroundings,
  user: User,
  prepareLogin: () => Promise<Login>,
): Promise<Prepared> {
  const certificate = await prepareCertificate({ ...around, isThere: around.hasCertificate }, user);
  if (typeof certificate === "string") return missing(certificate);
  const login = await prepareLogin();
  if (!certificate) return login;
  const { subject, renewMs } = certificate;
  return { ...login, subject, dueMs: Math.min(login.dueMs ?? Infinity, renewMs) };
}

async function bringUpToDate(around: Surroundings, target: Target, given?: string): Promise<Login> {
  const { kube, now, cluster, authority, host, port, passwords } = around;
  const { user, name, stored } = target;
  const makePassword = passwordMaker(passwords);
  const had = valueOf(stored, "password");
  const found = withEdit(foundIn(around, stored, given ?? (had || makePassword())), around);
  const overlapMs = overlapOf(around, user, found.record);
  const dueMs = given === undefined ? dueOf(user, found.record, passwords) : undefined;
  const { password, next, record } = rotate(found, {
    now,
    overlapMs,
    makePassword,
    isDue: dueMs !== undefined && now.getTime() >= dueMs,
    isKnown: around.inMysql.has(found.record.hashes[1] ?? ""),
  });
  const login = { username: accountName(user), password, database: databaseOf(user.spec) };
  const needsTls = comesWithTls(user);
  const values = connectionValues({ ...login, cluster, authority, host, port, needsTls });
  const kept = { [HASHES]: JSON.stringify(record), ...(next !== undefined && { [NEXT]: next }) };
  await write(kube, target, { ...values, ...kept });
  if (isNews(target, given) && !record.next && password !== had)
    await tellChange(around, target, { record, overlapMs });
  const known = needsTls ? {} : passwordsOf(record, [password, next, password.trim()]);
  const clear = passwordsIn(password, next);
  return { secret: name, record, passwords: known, clear, ...(dueMs !== undefined && { dueMs }) };
}

const foundIn = (around: Surroundings, stored: Secret | undefined, wanted: string): FoundPassword => ({
  wanted,
  addressed: passwordIn(valueOf(stored, "uri")),
  next: valueOf(stored, NEXT) || undefined,
  record: stored ? parseRecord(valueOf(stored, HASHES)) : formerRecord(around),
});

/**
 * Deleting a Secret must not lock out clients that have read it. A staged next password is discarded, because
 * no client uses it yet.
 */
function formerRecord({ former }: Surroundings): PasswordRecord | undefined {
  if (!former?.next) return former;
  return { hashes: former.hashes.slice(0, 1), changedAt: former.changedAt };
}

/** False for the account's first password. */
const isNews = ({ user, name, stored }: Target, given: string | undefined): boolean =>
  stored !== undefined || (given === undefined && user.status?.secret === name);

const comesWithTls = ({ spec }: User): boolean => (spec.require ?? "none") !== "none";

async function tellChange(
  { kube, now }: Surroundings,
  { user, name, stored }: Target,
  { record, overlapMs }: { readonly record: PasswordRecord; readonly overlapMs: number },
): Promise<void> {
  const until = overlapMs === Infinity ? "the next change" : record.until;
  const message = describePasswordChange(name, { until, wasDeleted: !stored });
  await recordEvents({ kube }, user, [{ reason: "PasswordsRotated", message }], now);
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
  { passwords }: Surroundings,
  { password, stored }: { readonly password: string; readonly stored: Secret | undefined },
): number | undefined {
  const minLength = passwords?.policy?.minLength ?? 0;
  const count = [...password].length;
  if (count === 0 || count >= minLength || isKnownTo(parseRecord(valueOf(stored, HASHES)), password))
    return undefined;
  return minLength;
}

/**
 * Pods may have the previous password mounted for this long, and another rotation would remove it from MySQL.
 */
const MOUNTED_MS = 120_000;

/** Returns how long the previous password works. A rotation request can extend that until the next change. */
function overlapOf(
  { overlapMs }: Surroundings,
  { metadata: { annotations = {} } }: User,
  { changedAt }: PasswordRecord,
): number {
  const isAsked = Date.parse(annotations[ANNOTATION.rotate] ?? "") > Date.parse(changedAt);
  return isAsked && annotations[ANNOTATION.discard] === "manual" ? Infinity : overlapMs;
}

/** Returns when the password is due for rotation, in Unix milliseconds, or undefined if it never is. */
function dueOf(
  { spec, metadata }: User,
  { changedAt, until }: PasswordRecord,
  passwords: Surroundings["passwords"],
): number | undefined {
  const changedMs = Date.parse(changedAt);
  const askedMs = Date.parse(metadata.annotations?.[ANNOTATION.rotate] ?? "");
  if (askedMs > changedMs) return until === undefined ? askedMs : Math.max(askedMs, changedMs + MOUNTED_MS);
  const everyMs = passwordAgeMs(spec.rotate, passwords);
  return everyMs === undefined ? undefined : changedMs + everyMs;
}

const missing = (message: string): Prepared => ({ reason: "SecretMissing", message });

/** Returns the password or a problem. The message does not reveal whether an unlabelled Secret exists. */
async function readOwn(
  kube: SecretsKube,
  user: User,
  { secretName, key = "password" }: NonNullable<MySQLUser["spec"]["password"]>,
): Promise<string | Prepared> {
  const secret = await read(kube, user, secretName);
  const label = userLabel(user);
  if (secret?.metadata.labels?.[LABEL.user] !== label)
    return missing(
      `Waiting for Secret ${secretName} with the label ${LABEL.user}=${label}. Create the Secret, or add the label to allow this MySQLUser to read it.`,
    );
  return (
    valueOf(secret, key) ||
    missing(`Key "${key}" of Secret ${secretName} is missing or empty. Store the password there.`)
  );
}
