/**
 * Keeps `<cluster>-app` and `<cluster>-root` of a replica cluster in line with the replicated accounts, and compares
 * them once more after a promotion. Until then, the primary is told nothing about them (docs/adr/0058).
 */
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { computeLoginFingerprint } from "../../../api/mysql/loginFingerprint";
import type { InspectedLogin } from "../../../api/wire/accountsInspection";
import { isPasswordHash } from "../../../api/wire/passwords";
import {
  maybe,
  nameSchema,
  objectSchema,
  parseWireMessageJson,
  type InferMessage,
} from "../../../api/wire/schema";
import { BUILT_IN_SECRET, type BuiltInSecret, type DesiredSecret } from "../../../api/wire/users";
import type { Secret } from "../../../lib/kube/objects";
import { getErrorMessage } from "../../../utils/errorMessage";
import { decodeSecretValue, ensureSecret, readSecret } from "../../core/cluster/secrets/secrets";
import { buildClusterRef } from "../../core/lookups/siteClients";
import type { ReconcileContext } from "../../core/reconciler/context";
import { createPasswordGenerator } from "../connection/password";
import { emitRotationEvent, patchSecretValues } from "./builtInPasswords";
import { parsePasswordRecord, updatePasswordRecord, type PasswordRecord } from "./passwords";
import { getPasswordOverlapMs } from "./policy";
import type { LeaderAgentAccess } from "./clusterContext";
import {
  compareReplicaPassword,
  isCurrentPassword,
  isOutdatedPassword,
  REPLICA_PASSWORD_SCHEMA,
  type ReplicaPassword,
} from "./replicaPassword";
import { resolveAccountSource } from "./replicatedAccounts";
import { buildReplicatedRecord } from "./replicatedLogin";
import { openSealedSecret, sealSecret, SHARED_SECRET_KEYS, type SharedSecret } from "./sealedLogin";
import { NEXT_PASSWORD_KEY, PASSWORD_HASHES_KEY } from "./secrets";

/** The key that holds a `FollowState`, in `<cluster>-system` unless that is user-managed. */
const STATE_KEY = "replicated-logins";
const FOLLOW_STATE_SCHEMA = objectSchema({
  /** Set until the comparison that follows a promotion. */
  source: maybe(nameSchema),
  /** A promotion may remove `spec.replicaOf`, which names this Secret. */
  linkSecret: maybe(nameSchema),
  app: maybe(REPLICA_PASSWORD_SCHEMA),
  root: maybe(REPLICA_PASSWORD_SCHEMA),
});
type FollowState = InferMessage<typeof FOLLOW_STATE_SCHEMA>;

/** No watch reports that a password has been replicated. */
export const LOGIN_POLL_MS = 30_000;
const PROMOTION_POLL_MS = 1_000;

export interface FollowedLogins {
  /** The source decides the logins, or the Secrets have just changed. They must be neither changed nor applied. */
  readonly isFollowing: boolean;
  /** The user-managed Secrets that still have a password which the source replaced. */
  readonly outdated: readonly Secret[];
  readonly requeueAfterMs?: number;
}

interface SiteAccess {
  /** Set while this is a replica cluster. */
  readonly source: string | undefined;
  readonly leader: LeaderAgentAccess | undefined;
  /** Returns the key of the cluster with this "namespace/name". */
  getLoginKey(cluster: string): string | undefined;
}

const getSecretName = (secret: BuiltInSecret, cluster: string): string =>
  resourceNames[`${secret}Secret`](cluster);

const listLoginSecrets = ({ observed, name }: ReconcileContext): (readonly [BuiltInSecret, Secret])[] =>
  BUILT_IN_SECRET.options.flatMap((kind) => {
    const secret = observed.loginSecrets?.find(({ metadata }) => metadata.name === getSecretName(kind, name));
    return secret ? [[kind, secret] as const] : [];
  });

export async function followSourceLogins(
  context: ReconcileContext,
  access: SiteAccess,
): Promise<FollowedLogins> {
  const stored = await readStateSecret(context);
  const text = decodeSecretValue(stored, STATE_KEY);
  const parsed = text === "" ? text : parseWireMessageJson(FOLLOW_STATE_SCHEMA, text);
  const before = typeof parsed === "string" ? {} : parsed;
  const source = access.source ?? before.source;
  if (source === undefined) {
    const outdated = listLoginSecrets(context).flatMap(([kind, secret]) =>
      isOutdatedPassword(before[kind], decodeSecretValue(secret, "password")) ? secret : [],
    );
    return { isFollowing: false, outdated };
  }
  const target = stored && isManagedSecret(context, stored) ? stored : await createStateSecret(context);
  const linkSecret = context.cluster.spec.replicaOf?.secretName ?? before.linkSecret;
  const { state, hasChanged } = await compareWithMysql(context, access, { ...before, source, linkSecret });
  await patchSecretValues(context, target, { [STATE_KEY]: JSON.stringify(state) });
  const isUrgent = hasChanged || (access.source === undefined && access.leader !== undefined);
  return { isFollowing: true, outdated: [], requeueAfterMs: isUrgent ? PROMOTION_POLL_MS : LOGIN_POLL_MS };
}

const isManagedSecret = ({ name }: ReconcileContext, secret: Secret | undefined): boolean =>
  secret?.metadata.labels?.[LABEL.cluster] === name;

/** Reads the API server only for a cluster with a second site, where a stale copy could undo a password change. */
async function readStateSecret(context: ReconcileContext): Promise<Secret | undefined> {
  const { kube, namespace, name, secrets, observed } = context;
  const read = (secret: string) =>
    observed.sourceCluster || hasSiteHistory(context)
      ? readSecret(kube, namespace, secret)
      : secrets.get(secret);
  const [separate, system] = [resourceNames.replicatedLoginsSecret(name), resourceNames.systemSecret(name)];
  const found = secrets.has(separate) || !secrets.has(system) ? await read(separate) : undefined;
  return isManagedSecret(context, found) ? found : read(system);
}

/** @throws if the name is taken */
async function createStateSecret(context: ReconcileContext): Promise<Secret> {
  const name = resourceNames.replicatedLoginsSecret(context.name);
  const secret = await ensureSecret(context, name, () => Promise.resolve({}));
  if (isManagedSecret(context, secret)) return secret;
  throw new Error(
    `Secret ${name} does not belong to the cluster, which needs that name. Delete or rename it`,
  );
}

/** True for every cluster whose primary waits for `describeLoginSecrets`. */
export const hasSiteHistory = ({ members }: ReconcileContext): boolean =>
  members.leader?.site?.writer !== undefined;

async function compareWithMysql(
  context: ReconcileContext,
  access: SiteAccess,
  before: FollowState & { readonly source: string },
): Promise<{ readonly state: FollowState; readonly hasChanged: boolean }> {
  const { kube, cluster, observed } = context;
  const secrets = listLoginSecrets(context);
  const inspection = await inspectLogins(context, access.leader, secrets);
  if (!inspection) return { state: before, hasChanged: false };
  const { loginKey, namespace } = await resolveAccountSource(
    {
      kube,
      readCluster: (namespace, name) => kube.get<MySQLCluster>(buildClusterRef({ namespace, name })),
      getLoginKey: (name) => access.getLoginKey(name),
    },
    cluster,
    before.source,
    before.linkSecret,
  );
  const isCopied = observed.hasCopiedLogins === true;
  const isPromoted = access.source === undefined && inspection.isWritable && !isCopied;
  let state: FollowState = isPromoted ? {} : before;
  let hasChanged = false;
  for (const [kind, secret] of secrets) {
    const found = inspection.logins?.find((one) => one.secret === kind);
    if (!found) continue;
    const { seen, values, event } = planLoginSecret(context, secret, {
      found,
      shared: openSharedSecret(found, loginKey),
      before: before[kind],
      isCopied,
      isPromoted,
      keepsEdits: inspection.isWritable || namespace !== undefined,
    });
    if ((await patchSecretValues(context, secret, values)) !== secret) hasChanged = true;
    if (event !== undefined) await emitRotationEvent(context, event);
    if (!isPromoted || seen.isOutdated) state = { ...state, [kind]: seen };
  }
  return { state, hasChanged };
}

const openSharedSecret = (
  { secret, shared }: InspectedLogin,
  key: string | undefined,
): SharedSecret | undefined => (key && shared ? openSealedSecret(key, secret, shared.sealed) : undefined);

async function inspectLogins(
  { agents, log }: ReconcileContext,
  leader: LeaderAgentAccess | undefined,
  secrets: ReturnType<typeof listLoginSecrets>,
) {
  if (!leader || secrets.length < BUILT_IN_SECRET.options.length) return undefined;
  const logins = secrets.map(([secret, one]) => ({
    secret,
    name: decodeSecretValue(one, "username").trim(),
  }));
  const request = { clusterId: leader.clusterId, users: [], databases: [], logins };
  return agents.inspectAccounts(leader.address, leader.credentials, request).catch((error: unknown) => {
    log?.warn({ agent: leader.name, error: getErrorMessage(error) }, "failed to read the replicated logins");
    return undefined;
  });
}

interface LoginFacts {
  readonly found: InspectedLogin;
  /** The source's Secret, as it was last replicated. */
  readonly shared: SharedSecret | undefined;
  readonly before: ReplicaPassword | undefined;
  /** The login was just copied from the source's Secret, which may be ahead of the replicated data. */
  readonly isCopied: boolean;
  readonly isPromoted: boolean;
  /** A password that was stored after the source's last change stays. */
  readonly keepsEdits: boolean;
}

interface LoginSecretPlan {
  readonly seen: ReplicaPassword;
  readonly values: SharedSecret;
  readonly event?: string;
}

function planLoginSecret(context: ReconcileContext, secret: Secret, facts: LoginFacts): LoginSecretPlan {
  const { found, before, isCopied } = facts;
  const { hashes } = found;
  const password = decodeSecretValue(secret, "password");
  if (!isManagedSecret(context, secret))
    return { seen: compareReplicaPassword(before, { password, hashes }), values: {} };
  const seen = compareReplicaPassword(before, { password, hashes, isNew: isCopied });
  const isCurrent = isCurrentPassword(hashes, password);
  const shared = selectSharedSecret(facts, { password, isEdited: !seen.isOutdated && !isCurrent });
  if (shared)
    return {
      seen: compareReplicaPassword(before, { ...shared, isNew: true }),
      values: shared.values,
    };
  return planUnsharedLogin(context, secret, { hashes, seen, isPromoted: facts.isPromoted });
}

/** Decides for a managed Secret that cannot take the source's login. */
function planUnsharedLogin(
  { now, cluster }: ReconcileContext,
  secret: Secret,
  {
    hashes,
    seen,
    isPromoted,
  }: { readonly hashes: readonly string[]; readonly seen: ReplicaPassword; readonly isPromoted: boolean },
): LoginSecretPlan {
  const password = decodeSecretValue(secret, "password");
  const isCurrent = isCurrentPassword(hashes, password);
  const timing = { now, overlapMs: getPasswordOverlapMs(cluster.spec.passwords) };
  const stored = parsePasswordRecord(decodeSecretValue(secret, PASSWORD_HASHES_KEY));
  const replicated =
    hashes.length > 0 && hashes.every(isPasswordHash)
      ? buildReplicatedRecord({ desiredPassword: password, record: stored }, hashes, timing)
      : undefined;
  if (!seen.isOutdated || !isPromoted) {
    // A record of other passwords would bring them back for an overlap.
    const kept = stored?.hashes[0] === hashes[0] && !stored?.next ? stored : undefined;
    return { seen, values: toRecordValues(isCurrent && (stored || hashes[1]) ? replicated : kept) };
  }
  const generated = createPasswordGenerator(cluster.spec.passwords)();
  const record = updatePasswordRecord(generated, replicated, timing);
  const overlap = record.until === undefined ? "no longer works" : `works until ${record.until}`;
  return {
    seen: { ...seen, isOutdated: false },
    values: { password: generated, ...toRecordValues(record) },
    event: `Secret ${secret.metadata.name} has a new password, because it did not have the source cluster's current one. The source's password ${overlap}.`,
  };
}

/** Returns the source's login if the Secret should take it. */
function selectSharedSecret(
  { found, shared, isCopied, keepsEdits }: LoginFacts,
  own: { readonly password: string; readonly isEdited: boolean },
) {
  if (!shared?.["password"] || !found.shared) return undefined;
  const { password } = shared;
  const { hashes, isNewer } = found.shared;
  // The source can change a password while its controller is not there to seal it.
  if (!isNewer && !isCurrentPassword(hashes, password)) return undefined;
  const rotation = {
    [PASSWORD_HASHES_KEY]: shared[PASSWORD_HASHES_KEY],
    [NEXT_PASSWORD_KEY]: shared[NEXT_PASSWORD_KEY],
  };
  if (isCopied) return password === own.password ? { password, hashes, values: rotation } : undefined;
  return own.isEdited && keepsEdits ? undefined : { password, hashes, values: { ...shared, ...rotation } };
}

const toRecordValues = (record: PasswordRecord | undefined): SharedSecret => ({
  [PASSWORD_HASHES_KEY]: record && JSON.stringify(record),
  [NEXT_PASSWORD_KEY]: undefined,
});

/**
 * Confirms the current content of the Secrets to the primary, and seals it if `loginKey` is given. It reads them
 * again, because a rotation may have changed them in this reconcile.
 */
export async function describeLoginSecrets(
  { kube, namespace, name }: ReconcileContext,
  { outdated, loginKey }: Pick<FollowedLogins, "outdated"> & { readonly loginKey: string | undefined },
): Promise<readonly DesiredSecret[]> {
  const described: DesiredSecret[] = [];
  for (const kind of BUILT_IN_SECRET.options) {
    const secretName = getSecretName(kind, name);
    if (outdated.some(({ metadata }) => metadata.name === secretName)) continue;
    const secret = await readSecret(kube, namespace, secretName);
    const values = Object.fromEntries(
      SHARED_SECRET_KEYS.map((key) => [key, decodeSecretValue(secret, key)] as const).filter(
        ([, value]) => value,
      ),
    );
    const { username = "", password = "", database } = values;
    if (username.trim() === "" || password === "") continue;
    described.push({
      secret: kind,
      name: username.trim(),
      fingerprint: computeLoginFingerprint({ username, password, ...(kind === "app" && { database }) }),
      sealed: loginKey && sealSecret(loginKey, kind, values),
    });
  }
  return described;
}
