/**
 * Rotates the passwords in `<cluster>-app` and `<cluster>-root` according to `spec.passwords.rotate`. As with
 * MySQLUsers, MySQL learns the next password first. The agents see it in their mounted Secrets minutes later.
 */
import { passwordAgeMs } from "../../api/kinds/passwordAge";
import type { WantedLogin } from "../../api/wire/users";
import { names } from "../../api/kinds/names";
import { passwordMaker } from "../cluster/password";
import { valueOf } from "../cluster/secrets";
import { refOf, type Secret } from "../../kube/objects";
import { eventObject, recordEvents } from "../../kube/events";
import { KubeError } from "../../kube/port";
import type { Context } from "../run/context";
import { isKnownTo, parseRecord, recordOf, rotate, type PasswordRecord } from "./passwords";
import { overlapMsOf } from "./policy";
import { describePasswordChange, HASHES, NEXT } from "./secrets";
import type { SeenSecrets } from "./seenSecrets";

/**
 * Returns the logins to send to the primary. `isInMysql` reports whether the primary has confirmed a hash.
 */
export async function rotateLogins(
  context: Context,
  isInMysql: (hash: string) => boolean,
  seen: SeenSecrets,
): Promise<readonly WantedLogin[]> {
  const { name, secrets } = context;
  const { uid } = context.cluster.metadata;
  const own = [names.appSecret(name), names.rootSecret(name)].flatMap((one) => secrets.get(one) ?? []);
  const logins = await Promise.all(
    own.map(async (secret) => {
      const login = await rotateLogin(context, secret, { isInMysql, former: seen.formerOf(secret, uid) });
      seen.note(secret, uid);
      return login;
    }),
  );
  await tellOfSystem(context, seen);
  return logins.flatMap((login) => login ?? []);
}

/** Only emits an event, because the agents apply the system passwords themselves. */
async function tellOfSystem(
  { kube, cluster, name, now, secrets }: Context,
  seen: SeenSecrets,
): Promise<void> {
  const secret = secrets.get(names.systemSecret(name));
  if (!secret) return;
  if (seen.formerOf(secret, cluster.metadata.uid) !== undefined) {
    const message = `Secret ${secret.metadata.name} was deleted and has been recreated with new passwords. All members will switch to them within minutes.`;
    const event = eventObject(cluster, { reason: "PasswordsRotated", message }, now);
    // A read-only reconcile throws here, so the next reconcile emits the event.
    await kube.create(event).catch((error: unknown) => {
      if (!(error instanceof KubeError)) throw error;
    });
  }
  seen.note(secret, cluster.metadata.uid);
}

const HOUR_MS = 3_600_000;

interface Around {
  readonly isInMysql: (hash: string) => boolean;
  /** The password of the deleted Secret that this one replaces. */
  readonly former: string | undefined;
}

async function rotateLogin(
  context: Context,
  secret: Secret,
  around: Around,
): Promise<WantedLogin | undefined> {
  const { now, cluster } = context;
  const { passwords } = cluster.spec;
  const had = valueOf(secret, "password");
  const stored = parseRecord(valueOf(secret, HASHES)) ?? recordOfFormer(around.former, now);
  const everyMs = passwords?.rotate === undefined ? undefined : passwordAgeMs(undefined, passwords);
  // After rotation is disabled, a previous password must still be expired on time.
  if (had === "" || (everyMs === undefined && stored === undefined)) return undefined;
  const overlapMs = overlapMsOf(passwords);
  if (everyMs === undefined && isOver(had, stored, { ...around, beforeMs: now.getTime() - overlapMs })) {
    await store(context, secret, { [HASHES]: undefined });
    return undefined;
  }
  const known = recordOf(had, stored, { now, overlapMs });
  return takeStep(context, secret, { ...around, had, known, everyMs, overlapMs });
}

interface Step extends Around {
  readonly had: string;
  readonly known: PasswordRecord;
  /** The rotation interval, or undefined if rotation is disabled. */
  readonly everyMs: number | undefined;
  readonly overlapMs: number;
}

async function takeStep(
  context: Context,
  secret: Secret,
  { isInMysql, former, had, known, everyMs = Infinity, overlapMs }: Step,
): Promise<WantedLogin> {
  const { now, cluster } = context;
  const { password, next, record } = rotate(
    { password: had, record: known, next: valueOf(secret, NEXT) || undefined },
    {
      now,
      overlapMs,
      makePassword: passwordMaker(cluster.spec.passwords),
      // A password with a line break has two forms, which use both slots in MySQL.
      isDue: had.trim() === had && now.getTime() >= Date.parse(known.changedAt) + everyMs,
      isKnown: isInMysql(known.hashes[1] ?? ""),
    },
  );
  await store(context, secret, { password, [HASHES]: JSON.stringify(record), [NEXT]: next });
  if (password !== had || former !== undefined)
    await tell(
      context,
      describePasswordChange(secret.metadata.name, { until: record.until, wasDeleted: former !== undefined }),
    );
  const { name } = secret.metadata;
  return { owner: `Secret ${name}`, name: valueOf(secret, "username"), hashes: record.hashes };
}

/**
 * True once MySQL has had only this password for a while. From then on an edit replaces it immediately, as in
 * any Secret that is not rotated.
 */
function isOver(
  had: string,
  stored: PasswordRecord | undefined,
  { isInMysql, beforeMs }: Around & { readonly beforeMs: number },
): boolean {
  const [current = "", former] = stored?.hashes ?? [];
  const isOld = Date.parse(stored?.changedAt ?? "") + HOUR_MS < beforeMs;
  return former === undefined && isOld && isInMysql(current) && isKnownTo(stored, had);
}

const tell = (context: Context, message: string): Promise<void> =>
  recordEvents(context, context.cluster, [{ reason: "PasswordsRotated", message }], context.now);

const recordOfFormer = (password: string | undefined, now: Date): PasswordRecord | undefined =>
  password === undefined || password === ""
    ? undefined
    : recordOf(password, undefined, { now, overlapMs: 0 });

/** An undefined value removes the key. */
async function store(
  { kube }: Context,
  secret: Secret,
  values: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const changed = Object.entries(values).filter(([key, value]) => (value ?? "") !== valueOf(secret, key));
  if (changed.length === 0) return;
  const data = changed.map(([key, value]) => [
    key,
    value === undefined ? null : Buffer.from(value).toString("base64"),
  ]);
  const { resourceVersion } = secret.metadata; // A concurrent write must cause a conflict.
  await kube.patch(refOf(secret), {
    metadata: { resourceVersion },
    data: Object.fromEntries(data) as object,
  });
}
