/** Sends the desired accounts and databases to the leader's agent, unless it already has that revision. */
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { AccountHandover, DesiredDatabase, DesiredUser } from "../../../api/wire/users";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName } from "../../../api/kinds/mysqluser";
import type { AgentClient } from "../../../lib/agentClient/client";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { LeaderAgentAccess, ClusterAccountContext } from "./clusterContext";
import {
  buildAccountsDocument,
  shouldExistInMysql,
  buildDesiredDatabase,
  buildDesiredUser,
} from "./desiredAccounts";
import {
  isDatabaseResource,
  isUserResource,
  getAccountResourceKey,
  formatAccountOwner,
  type AccountResource,
  type UserResource,
} from "./resources";
import { buildPendingOutcome, type AccountReconcileOutcome } from "./outcome";
import type { PreparedUserLogin, UserSecretsResult } from "./secrets";
import { mayInheritFrom, trustsNamespace } from "./counterparts";
import { createBinlogAccessResolver } from "./binlogAccess";
import { sealLogin } from "./sealedLogin";
import { buildDropRequest } from "./pendingDrops";
import { listNewRequests, readCompromiseRequest } from "./compromise";

export interface AccountSyncDependencies {
  readonly agents: Pick<AgentClient, "accounts" | "putAccounts">;
  readonly log?: ControllerLogger;
}

export type AccountSyncResult =
  | { readonly report: AccountsReport }
  /** `retriesSoon` is set if the request failed for a probably transient reason, such as a failover. */
  | {
      readonly buildPendingOutcome: (object: AccountResource) => AccountReconcileOutcome;
      readonly retriesSoon?: true;
    };

export interface AccountSyncRequest {
  /** The resources to create, update or drop in MySQL. */
  readonly toSync: readonly AccountResource[];
  readonly objects: readonly AccountResource[];
  readonly secretsResults: ReadonlyMap<string, UserSecretsResult>;
  readonly access: ClusterAccountContext | undefined;
  readonly handover?: AccountHandover;
  readonly cluster: MySQLCluster | undefined;
  /** Whether a replica cluster needs the generated passwords. */
  readonly isReplicated: boolean;
}

export async function syncAccountsWithAgent(
  dependencies: AccountSyncDependencies,
  request: AccountSyncRequest,
): Promise<AccountSyncResult> {
  const { toSync, access, handover, cluster } = request;
  const isPaused = cluster?.spec.paused === true;
  const name = toSync[0]?.spec.cluster ?? "";
  const { leader } = access ?? {};
  if (!access || !leader)
    return buildWaitResult(isPaused ? `cluster ${name} to be unpaused` : `cluster ${name} to have a primary`);
  const { policy, logins, secrets, behindRouter } = access;
  const { users, usersWithoutPassword } = buildUserLists(request, access);
  const databases = buildDesiredDatabases(request);
  return sendDocument(dependencies, leader, {
    users,
    ...(usersWithoutPassword.length > 0 && { usersWithoutPassword }),
    databases,
    ...(handover && { handover }),
    ...(policy && { policy }),
    ...(logins && { logins }),
    ...(secrets && { secrets }),
    ...(behindRouter && { behindRouter }),
  });
}

/**
 * Sends only the accounts to drop, so that they do not wait for the Secrets of other users. The agent leaves
 * accounts that the document omits unchanged.
 */
export async function sendAccountRemovals(
  dependencies: AccountSyncDependencies,
  request: AccountSyncRequest,
): Promise<void> {
  const leader = request.access?.leader;
  const users = buildDesiredUsers(request).filter(({ present }) => !present);
  if (leader && users.length > 0) await sendDocument(dependencies, leader, { users });
}

type DocumentContent = Parameters<typeof buildAccountsDocument>[1];

async function sendDocument(
  { agents, log }: AccountSyncDependencies,
  leader: LeaderAgentAccess,
  content: DocumentContent,
): Promise<AccountSyncResult> {
  const { name, address, credentials, clusterId } = leader;
  const desired = buildAccountsDocument(clusterId, content);
  const { users = [], usersWithoutPassword = [], databases = [] } = content;
  const count = users.length + usersWithoutPassword.length + databases.length;
  try {
    const current = await agents.accounts(address, credentials, count);
    if (current.revision === desired.revision) return { report: current };
    return { report: await agents.putAccounts(address, credentials, desired) };
  } catch (error) {
    log?.warn(
      { agent: name, error: getErrorMessage(error) },
      "failed to send the declared accounts and databases to the agent",
    );
    const waitsFor = `the agent of ${name} to accept the change: ${getErrorMessage(error)}`;
    return { ...buildWaitResult(waitsFor), retriesSoon: true };
  }
}

function createCounterpartLookup({
  cluster,
  objects,
}: AccountSyncRequest): (object: AccountResource) => Pick<DesiredUser, "counterpart"> {
  const declaredKeys = new Set(objects.map(getAccountResourceKey));
  return (object) => {
    const { counterpart } = object.status ?? {};
    return cluster && counterpart && mayInheritFrom(object, counterpart, { cluster, declaredKeys })
      ? { counterpart }
      : {};
  };
}

function buildDesiredDatabases(request: AccountSyncRequest): readonly DesiredDatabase[] {
  const getCounterpart = createCounterpartLookup(request);
  return request.toSync
    .filter(isDatabaseResource)
    .map((one) => ({ ...buildDesiredDatabase(one), ...getCounterpart(one) }));
}

/** A password that the user supplied never leaves its Secret. */
function shareLogin(
  { cluster, access, isReplicated }: AccountSyncRequest,
  user: UserResource,
  { plainPasswords: [password = "", second], record }: PreparedUserLogin,
): Pick<DesiredUser, "sealedLogin"> {
  if (!isReplicated || !cluster || access?.loginKey === undefined || user.spec.password || password === "")
    return {};
  const account = { owner: formatAccountOwner(user), name: getAccountName(user) };
  const isTrusted = trustsNamespace(cluster, user.metadata.namespace);
  return {
    sealedLogin: sealLogin(access.loginKey, account, {
      password,
      next: record.next && second,
      record,
      isTrusted,
    }),
  };
}

/** Adds the requests that deleted MySQLUsers have left, unless they have been recreated. */
function buildUserLists(
  request: AccountSyncRequest,
  { pendingDrops = [], pendingLocks = [] }: ClusterAccountContext,
): { readonly users: readonly DesiredUser[]; readonly usersWithoutPassword: readonly DesiredUser[] } {
  const declared = buildDesiredUsers(request);
  const lacksPassword = ({ present, hashes }: DesiredUser): boolean => present && hashes.length === 0;
  const recreated = new Set(request.objects.filter(isUserResource).map(formatAccountOwner));
  // Without a new password, a recreated MySQLUser would keep the withdrawn one.
  const waiting = new Set(declared.filter(lacksPassword).map(({ owner }) => owner));
  const drops = pendingDrops.filter(({ owner }) => !recreated.has(owner) || waiting.has(owner));
  const dropped = new Set(drops.map(({ owner }) => owner));
  const locks = pendingLocks.filter(({ owner }) => !recreated.has(owner));
  const { cluster, isReplicated } = request;
  const resolve = createBinlogAccessResolver([...declared, ...locks], {
    spec: cluster?.spec ?? {},
    isReplicated,
  });
  return {
    users: [...declared.filter((one) => !lacksPassword(one)).map(resolve), ...drops.map(buildDropRequest)],
    usersWithoutPassword: [...declared.filter(lacksPassword), ...locks]
      .filter(({ owner }) => !dropped.has(owner))
      .map(resolve),
  };
}

/** A user that should exist has no hashes if its password is unknown. */
function buildDesiredUsers(request: AccountSyncRequest): readonly DesiredUser[] {
  const { toSync, objects, secretsResults, cluster } = request;
  const getCounterpart = createCounterpartLookup(request);
  const staying = new Set(objects.filter(isUserResource).filter(shouldExistInMysql).map(getAccountName));
  return toSync.filter(isUserResource).map((user) => {
    const login = secretsResults.get(getAccountResourceKey(user));
    const ready = login && "record" in login && hasRequiredSubject(user, login) ? login : undefined;
    const isTenant = !cluster || !trustsNamespace(cluster, user.metadata.namespace);
    const desired = buildDesiredUser(user, ready?.record.hashes ?? [], { subject: ready?.subject, isTenant });
    // The agent knows only the owners in the document, so the account of an omitted owner would look unowned
    // and could be adopted and dropped.
    if (!desired.present) return { ...desired, adopt: desired.adopt && !staying.has(desired.name) };
    return {
      ...desired,
      ...getCounterpart(user),
      ...(ready && shareLogin(request, user, ready)),
      ...(ready?.compromise && { compromisedAt: ready.compromise.at }),
      ...(keepsCompromisedPassword(user, ready) && { locked: true }),
    };
  });
}

/** True if a compromise was reported and the Secrets could not be changed. A lock then takes their place. */
function keepsCompromisedPassword({ metadata, status }: UserResource, login?: PreparedUserLogin): boolean {
  const request = readCompromiseRequest(metadata);
  return request !== status?.compromisedAt && listNewRequests(login?.compromise, [request]).length > 0;
}

/** Without its certificate's subject, the account would accept any client certificate. */
const hasRequiredSubject = ({ spec }: UserResource, { subject }: PreparedUserLogin): boolean =>
  spec.clientCertificate !== true || subject !== undefined;

const buildWaitResult = (waitsFor: string): Extract<AccountSyncResult, { buildPendingOutcome: unknown }> => ({
  buildPendingOutcome: (object) =>
    buildPendingOutcome(
      object,
      "ClusterUnavailable",
      `Waiting for ${waitsFor}.${formatRetainPolicyHint(object)}`,
    ),
});

export const formatRetainPolicyHint = (object: AccountResource): string =>
  object.metadata.deletionTimestamp === undefined
    ? ""
    : " To delete this resource immediately without changing MySQL, set spec.deletionPolicy: retain.";
