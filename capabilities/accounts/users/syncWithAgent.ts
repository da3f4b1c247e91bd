/** Sends the desired accounts and databases to the leader's agent, unless it already has that revision. */
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { AccountHandover, DesiredDatabase, DesiredUser } from "../../../api/wire/users";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { AgentTooOldError, type AgentClient } from "../../../lib/agentClient/client";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { LeaderAgentAccess, ClusterAccountContext } from "./reconciler";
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
import { sealLogin } from "./sealedLogin";
import { buildAccountDropRequests } from "./pendingDrops";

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
  const { policy, logins, behindRouter, pendingDrops = [] } = access;
  const users = [...buildDesiredUsers(request), ...buildAccountDropRequests(pendingDrops, request.objects)];
  const databases = buildDesiredDatabases(request);
  return sendDocument(dependencies, leader, {
    users,
    databases,
    ...(handover && { handover }),
    ...(policy && { policy }),
    ...(logins && { logins }),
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
  const count = (content.users ?? []).length + (content.databases ?? []).length;
  try {
    const current = await agents.accounts(address, credentials, count);
    if (current.revision === desired.revision) return { report: current };
    return { report: await agents.putAccounts(address, credentials, desired) };
  } catch (error) {
    if (error instanceof AgentTooOldError)
      return buildWaitResult(
        `the agent of ${name} to be updated to a release that supports account management`,
      );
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
  if (!isReplicated || !cluster || access?.loginKey === undefined || user.spec.password) return {};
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

function buildDesiredUsers(request: AccountSyncRequest): readonly DesiredUser[] {
  const { toSync, objects, secretsResults } = request;
  const getCounterpart = createCounterpartLookup(request);
  const staying = new Set(objects.filter(isUserResource).filter(shouldExistInMysql).map(getAccountName));
  return toSync.filter(isUserResource).flatMap((user) => {
    const login = secretsResults.get(getAccountResourceKey(user));
    const ready = login && "record" in login && hasRequiredSubject(user, login) ? login : undefined;
    const desired = buildDesiredUser(user, ready?.record.hashes ?? [], ready?.subject);
    if (desired.present)
      return ready ? [{ ...desired, ...getCounterpart(user), ...shareLogin(request, user, ready) }] : [];
    // The agent knows only the owners in the document, so the account of an omitted owner would look unowned
    // and could be adopted and dropped.
    return [{ ...desired, adopt: desired.adopt && !staying.has(desired.name) }];
  });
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
