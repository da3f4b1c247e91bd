/**
 * Rotates the passwords in `<cluster>-app` and `<cluster>-root` according to `spec.passwords.rotate`. As with
 * MySQLUsers, MySQL learns the next password first. The agents see it in their mounted Secrets minutes later.
 */
import { computeMaxPasswordAgeMs } from "../../../api/kinds/passwordAge";
import type { DesiredLogin } from "../../../api/wire/users";
import { resourceNames } from "../../../api/kinds/names";
import { COMPROMISE_KEY, createPasswordGenerator } from "../connection/password";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { toObjectRef, type Secret } from "../../../lib/kube/objects";
import { buildEventObject, recordKubeEvents } from "../../../lib/kube/events";
import { KubeError } from "../../../lib/kube/port";
import type { ReconcileContext } from "../../core/reconciler/context";
import {
  createPasswordRecord,
  isPasswordInRecord,
  parsePasswordRecord,
  updatePasswordRecord,
  advancePasswordRotation,
  type PasswordRecord,
} from "./passwords";
import { parseCompromiseRecord } from "./compromise";
import { getPasswordOverlapMs } from "./policy";
import { describePasswordChange, PASSWORD_HASHES_KEY, NEXT_PASSWORD_KEY } from "./secrets";
import type { RecreatedSecretTracker } from "./recreatedSecrets";

/**
 * Returns the logins to send to the primary. `isInMysql` reports whether the primary has confirmed a hash.
 */
export async function rotateBuiltInPasswords(
  context: ReconcileContext,
  isInMysql: (hash: string) => boolean,
  tracker: RecreatedSecretTracker,
): Promise<readonly DesiredLogin[]> {
  const { name, secrets } = context;
  const { uid } = context.cluster.metadata;
  const loginSecrets = [resourceNames.appSecret(name), resourceNames.rootSecret(name)].flatMap(
    (one) => secrets.get(one) ?? [],
  );
  const logins = await Promise.all(
    loginSecrets.map(async (secret) => {
      const previousPassword = tracker.getPreviousPassword(secret, uid);
      const login = await rotateLogin(context, secret, { isInMysql, previousPassword });
      tracker.remember(secret, uid);
      return login;
    }),
  );
  await reportRecreatedSystemSecret(context, tracker);
  return logins.flatMap((login) => login ?? []);
}

/** Only emits an event, because the agents apply the system passwords themselves. */
async function reportRecreatedSystemSecret(
  { kube, cluster, name, now, secrets }: ReconcileContext,
  tracker: RecreatedSecretTracker,
): Promise<void> {
  const secret = secrets.get(resourceNames.systemSecret(name));
  if (!secret) return;
  if (tracker.getPreviousPassword(secret, cluster.metadata.uid) !== undefined) {
    const message = `Secret ${secret.metadata.name} was deleted and has been recreated with new passwords. All members will switch to them within minutes.`;
    const event = buildEventObject(cluster, { reason: "PasswordsRotated", message }, now);
    // A read-only reconcile throws here, so the next reconcile emits the event.
    await kube.create(event).catch((error: unknown) => {
      if (!(error instanceof KubeError)) throw error;
    });
  }
  tracker.remember(secret, cluster.metadata.uid);
}

const HOUR_MS = 3_600_000;

interface LoginHistory {
  readonly isInMysql: (hash: string) => boolean;
  /** The password of the deleted Secret that this one replaces. */
  readonly previousPassword: string | undefined;
}

async function rotateLogin(
  context: ReconcileContext,
  secret: Secret,
  history: LoginHistory,
): Promise<DesiredLogin | undefined> {
  const { now, cluster } = context;
  const { passwords } = cluster.spec;
  const currentPassword = decodeSecretValue(secret, "password");
  const compromisedAt = parseCompromiseRecord(decodeSecretValue(secret, COMPROMISE_KEY))?.at;
  const stored =
    readStoredRecord(secret, compromisedAt) ?? buildPreviousRecord(history.previousPassword, now);
  const intervalMs =
    passwords?.rotate === undefined ? undefined : computeMaxPasswordAgeMs(undefined, passwords);
  const needsRecord = intervalMs !== undefined || compromisedAt !== undefined;
  // After rotation is disabled, a previous password must still be expired on time.
  if (currentPassword === "" || (!needsRecord && !stored)) return undefined;
  // A compromise keeps the record, but an edit still gets no overlap unless rotation is enabled.
  const overlapMs = needsRecord && intervalMs === undefined ? 0 : getPasswordOverlapMs(passwords);
  if (
    !needsRecord &&
    isRecordObsolete(currentPassword, stored, { ...history, beforeMs: now.getTime() - overlapMs })
  ) {
    await patchSecretValues(context, secret, { [PASSWORD_HASHES_KEY]: undefined });
    return undefined;
  }
  const currentRecord = updatePasswordRecord(currentPassword, stored, { now, overlapMs });
  const input = { ...history, currentPassword, currentRecord, intervalMs, overlapMs };
  return { ...(await applyRotationStep(context, secret, input)), compromisedAt };
}

/** Ignores a record that predates the compromise, which a replica cluster has copied from its source. */
function readStoredRecord(secret: Secret, compromisedAt = ""): PasswordRecord | undefined {
  const record = parsePasswordRecord(decodeSecretValue(secret, PASSWORD_HASHES_KEY));
  const isOlder = record && Date.parse(record.changedAt) < Date.parse(compromisedAt);
  return isOlder && !isPasswordInRecord(record, decodeSecretValue(secret, "password")) ? undefined : record;
}

interface RotationInput extends LoginHistory {
  readonly currentPassword: string;
  readonly currentRecord: PasswordRecord;
  /** The rotation interval, or undefined if rotation is disabled. */
  readonly intervalMs: number | undefined;
  readonly overlapMs: number;
}

async function applyRotationStep(
  context: ReconcileContext,
  secret: Secret,
  input: RotationInput,
): Promise<DesiredLogin> {
  const { isInMysql, currentPassword, currentRecord, intervalMs = Infinity, overlapMs } = input;
  const { now, cluster } = context;
  const { password, next, record } = advancePasswordRotation(
    {
      password: currentPassword,
      record: currentRecord,
      next: decodeSecretValue(secret, NEXT_PASSWORD_KEY) || undefined,
    },
    {
      now,
      overlapMs,
      generatePassword: createPasswordGenerator(cluster.spec.passwords),
      // A password with a line break has two forms, which use both slots in MySQL.
      isDue:
        currentPassword.trim() === currentPassword &&
        now.getTime() >= Date.parse(currentRecord.changedAt) + intervalMs,
      isNextAccepted: isInMysql(currentRecord.hashes[1] ?? ""),
    },
  );
  await patchSecretValues(context, secret, {
    password,
    [PASSWORD_HASHES_KEY]: JSON.stringify(record),
    [NEXT_PASSWORD_KEY]: next,
  });
  const { name } = secret.metadata;
  const wasDeleted = input.previousPassword !== undefined;
  if (password !== currentPassword || wasDeleted)
    await emitRotationEvent(context, describePasswordChange(name, { until: record.until, wasDeleted }));
  return { owner: `Secret ${name}`, name: decodeSecretValue(secret, "username"), hashes: record.hashes };
}

/**
 * True once MySQL has had only this password for a while. From then on an edit replaces it immediately, as in
 * any Secret that is not rotated.
 */
function isRecordObsolete(
  currentPassword: string,
  stored: PasswordRecord | undefined,
  { isInMysql, beforeMs }: LoginHistory & { readonly beforeMs: number },
): boolean {
  const [current = "", former] = stored?.hashes ?? [];
  const isOld = Date.parse(stored?.changedAt ?? "") + HOUR_MS < beforeMs;
  return former === undefined && isOld && isInMysql(current) && isPasswordInRecord(stored, currentPassword);
}

export const emitRotationEvent = (context: ReconcileContext, message: string): Promise<void> =>
  recordKubeEvents(context, context.cluster, [{ reason: "PasswordsRotated", message }], context.now);

const buildPreviousRecord = (password: string | undefined, now: Date): PasswordRecord | undefined =>
  password === undefined || password === "" ? undefined : createPasswordRecord(password, now);

/** An undefined value removes the key. Returns the stored Secret. */
export async function patchSecretValues(
  { kube }: ReconcileContext,
  secret: Secret,
  values: Readonly<Record<string, string | undefined>>,
): Promise<Secret> {
  const changed = Object.entries(values).filter(
    ([key, value]) => (value ?? "") !== decodeSecretValue(secret, key),
  );
  if (changed.length === 0) return secret;
  const data = changed.map(([key, value]) => [
    key,
    value === undefined ? null : Buffer.from(value).toString("base64"),
  ]);
  const { resourceVersion } = secret.metadata; // A concurrent write must cause a conflict.
  return kube.patch<Secret>(toObjectRef(secret), {
    metadata: { resourceVersion },
    data: Object.fromEntries(data) as object,
  });
}
