/** Withdraws the passwords of `<cluster>-app` and `<cluster>-root` that are reported as compromised (docs/adr/0143). */
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import type { DesiredLogin } from "../../../api/wire/users";
import { toObjectRef, type Secret } from "../../../lib/kube/objects";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import type { ReconcileContext } from "../../core/reconciler/context";
import { COMPROMISE_KEY, createPasswordGenerator } from "../connection/password";
import { emitRotationEvent, patchSecretValues } from "./builtInPasswords";
import {
  createUnusableRecord,
  describeCompromisedSecret,
  isCompromisedPassword,
  listNewRequests,
  parseCompromiseRecord,
  readCompromiseRequest,
  recordCompromise,
} from "./compromise";
import { createPasswordRecord, isPasswordInRecord, parsePasswordRecord } from "./passwords";
import { NEXT_PASSWORD_KEY, PASSWORD_HASHES_KEY } from "./secrets";

export interface BuiltInCompromises {
  /** The cluster's own Secrets, with the new passwords. */
  readonly secrets: ReadonlyMap<string, Secret>;
  /** The logins of the user-supplied Secrets that have had a compromise. */
  readonly supplied: readonly DesiredLogin[];
  readonly isCompromisePending: boolean;
  readonly problems: readonly string[];
}

const readRecords = (secret: Secret) => ({
  password: decodeSecretValue(secret, "password"),
  record: parsePasswordRecord(decodeSecretValue(secret, PASSWORD_HASHES_KEY)),
  compromise: parseCompromiseRecord(decodeSecretValue(secret, COMPROMISE_KEY)),
});

/** `isApplied` reports whether the primary has confirmed a hash. */
export async function withdrawCompromisedLogins(
  context: ReconcileContext,
  { isApplied }: { readonly isApplied: (hash: string) => boolean },
): Promise<BuiltInCompromises> {
  const secrets = new Map(context.secrets);
  const { loginSecrets = [] } = context.observed;
  const supplied: DesiredLogin[] = [];
  const problems: string[] = [];
  let isCompromisePending = false;
  for (const before of loginSecrets) {
    const { name, labels } = before.metadata;
    const isGenerated = labels?.[LABEL.cluster] === context.name;
    const secret = await confirmCompromise(
      context,
      await withdrawPasswords(context, before, isGenerated),
      isApplied,
    );
    isCompromisePending ||=
      context.members.writer !== undefined && findUnconfirmedRequest(secret) !== undefined;
    if (isGenerated) secrets.set(name, secret);
    const { password, record, compromise } = readRecords(secret);
    if (isGenerated || !record || !compromise) continue;
    const username = decodeSecretValue(secret, "username");
    supplied.push({
      owner: `Secret ${name}`,
      name: username,
      hashes: record.hashes,
      compromisedAt: compromise.at,
    });
    if (!isPasswordInRecord(record, password)) problems.push(describeCompromisedSecret(name));
  }
  return { secrets, supplied, isCompromisePending, problems };
}

function findUnconfirmedRequest({ metadata }: Secret): string | undefined {
  const request = readCompromiseRequest(metadata);
  return request === metadata.annotations?.[ANNOTATION.compromiseHandled] ? undefined : request;
}

/** Acts on a new request, and on a Secret that was changed back to a withdrawn password. */
async function withdrawPasswords(
  context: ReconcileContext,
  secret: Secret,
  isGenerated: boolean,
): Promise<Secret> {
  const { now, cluster } = context;
  const { password, record, compromise: before } = readRecords(secret);
  const requests = listNewRequests(before, [findUnconfirmedRequest(secret)]);
  const isKnown = isPasswordInRecord(record, password);
  if (requests.length === 0 && (!before || isKnown)) return secret;
  const current = isKnown || password === "" ? [] : createPasswordRecord(password, now).hashes;
  const compromise = recordCompromise(
    before,
    { requests, hashes: [...(record?.hashes ?? []), ...current] },
    now,
  );
  const isWithdrawn = password === "" || isCompromisedPassword(compromise, password);
  const write = (values: Readonly<Record<string, string | undefined>>): Promise<Secret> =>
    patchSecretValues(context, secret, { ...values, [COMPROMISE_KEY]: JSON.stringify(compromise) });
  if (!isGenerated) {
    // After a revert, MySQL keeps the password that it has.
    const kept = (requests.length === 0 && record) || createUnusableRecord(now);
    return write({
      [PASSWORD_HASHES_KEY]: JSON.stringify(isWithdrawn ? kept : createPasswordRecord(password, now)),
    });
  }
  if (!isWithdrawn) return secret;
  const generated = createPasswordGenerator(cluster.spec.passwords)();
  const stored = await write({
    password: generated,
    [PASSWORD_HASHES_KEY]: JSON.stringify(createPasswordRecord(generated, now)),
    [NEXT_PASSWORD_KEY]: undefined,
  });
  await emitRotationEvent(context, `Replaced the compromised password in Secret ${secret.metadata.name}.`);
  return stored;
}

async function confirmCompromise(
  { kube }: ReconcileContext,
  secret: Secret,
  isApplied: (hash: string) => boolean,
): Promise<Secret> {
  const request = findUnconfirmedRequest(secret);
  if (request === undefined || readRecords(secret).record?.hashes.every(isApplied) !== true) return secret;
  const { resourceVersion } = secret.metadata;
  const annotations = { [ANNOTATION.compromiseHandled]: request };
  return kube.patch<Secret>(toObjectRef(secret), { metadata: { resourceVersion, annotations } });
}
