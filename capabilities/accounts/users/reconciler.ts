/**
 * Passes each cluster's leader and account settings from the cluster reconcile to the account controller.
 * Accounts and databases have their own queue (accountController.ts), so that hundreds of them cannot delay
 * the handling of a failover, and a slow cluster reconcile cannot delay them.
 */
import { MAX_REPORTED_ITEMS, type AccountsReport } from "../../../api/wire/accountsReport";
import { usesExternalCertificate } from "../../../api/plan/effectiveOptions";
import type { DesiredLogin } from "../../../api/wire/users";
import { resourceNames } from "../../../api/kinds/names";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { isExternalSourceName, replicatesFromRemoteCluster } from "../../../api/kinds/externalSource";
import { deriveLoginKey } from "../../../api/mysql/linkAccount";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { getServiceMysqlPort, hasProxy } from "../../../api/plan/services";
import { ACCOUNT_PERMISSIONS } from "./resources";
import type { ClusterAccountContext } from "./clusterContext";
import { buildPasswordPolicy } from "./policy";
import { proxyNeedsPasswords } from "./proxyAccounts";
import { rotateBuiltInPasswords } from "./builtInPasswords";
import { RecreatedSecretTracker } from "./recreatedSecrets";
import { listKeptDefiners, readPendingAccountDrops } from "./pendingDrops";
import { readPendingAccountLocks } from "./pendingLocks";
import { summariseFindings } from "./outcome";
import { withdrawCompromisedLogins } from "./builtInCompromise";
import {
  describeLoginSecrets,
  followSourceLogins,
  hasSiteHistory,
  LOGIN_POLL_MS,
} from "./builtInReplication";
import { isPasswordInRecord } from "./passwords";
import { describeOutdatedSecret } from "./replicaPassword";
import { falseCondition } from "../../core/reconciler/statusFacts";
import { getAgentAddress } from "../../../lib/agentClient/client";
import { findSplitAddress } from "../connection/splitAddress";
import { readApplicationAddresses, type ApplicationAddresses } from "../../core/cluster/applicationHost";
import { getClientCaBundle } from "../../core/cluster/secrets/clientCaBundle";
import { getLeadershipKey } from "../../core/cluster/members/leadership";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { findSystemSecret, type ReconcileContext } from "../../core/reconciler/context";
import { isReplicaPhase } from "../../core/lookups/siteClients";

/** True if the cluster needs an account reconcile even without MySQLUsers or MySQLDatabases. */
export const hasClusterAccountSettings = ({
  policy,
  logins,
  secrets,
  pendingDrops,
  pendingLocks,
  proxySecretVersions,
  behindRouter,
}: Partial<ClusterAccountContext> = {}): boolean =>
  (policy ?? logins ?? secrets ?? pendingDrops ?? pendingLocks ?? proxySecretVersions ?? behindRouter) !==
  undefined;

/** Holds each cluster's account context by "namespace/name". */
export class ClusterAccountRegistry {
  private readonly contexts = new Map<string, ClusterAccountContext>();

  /** @param onChange called when a cluster is first seen, or its leader or settings change */
  constructor(private readonly onChange: (cluster: string) => void = () => undefined) {}

  update(cluster: string, access: ClusterAccountContext): void {
    const before = this.contexts.get(cluster);
    this.contexts.set(cluster, access);
    if (fingerprintContext(before) !== fingerprintContext(access)) this.onChange(cluster);
    const peer = access.peerCluster;
    if (peer !== undefined && peer !== before?.peerCluster && this.contexts.has(peer)) this.onChange(peer);
  }

  /** Whether a replica cluster, here or in another Kubernetes cluster, needs this cluster's passwords. */
  isReplicated(key: string, cluster: MySQLCluster | undefined): boolean {
    return (
      replicatesFromRemoteCluster(cluster?.spec ?? {}) ||
      (cluster?.status?.remoteReplicaClusters ?? []).length > 0 ||
      [...this.contexts.values()].some(({ peerCluster }) => peerCluster === key)
    );
  }

  readonly recreatedSecrets = new RecreatedSecretTracker();
  /** The hashes of the built-in accounts that the primary last confirmed, by cluster. */
  readonly appliedHashes = new Map<string, ReadonlySet<string>>();
  /** True if every proxy that checks passwords knows the password with this hash. */
  isKnownToProxies: (cluster: string, hash: string) => boolean = () => true;

  /** The objects that keep the accounts of deleted MySQLUsers, by cluster. */
  readonly keptDefiners = new Map<string, readonly string[]>();

  /** Records the primary's report on the settings in `sent`, which may be older than the current ones. */
  recordReport(cluster: string, sent: ClusterAccountContext | undefined, report: AccountsReport): void {
    const { users, isComplete } = report;
    if (isComplete) this.keptDefiners.set(cluster, listKeptDefiners(sent?.pendingDrops ?? [], report));
    const known = (sent?.logins ?? []).filter(({ owner, compromisedAt }) =>
      users.some(
        (state) => state.owner === owner && (compromisedAt ? state.hasEndedSessions : state.hasPasswords),
      ),
    );
    this.appliedHashes.set(cluster, new Set(known.flatMap(({ hashes }) => hashes)));
  }

  get(cluster: string): ClusterAccountContext | undefined {
    return this.contexts.get(cluster);
  }
}

/** Serialises the fields whose change requires an immediate reconcile. */
function fingerprintContext(access: ClusterAccountContext | undefined): string {
  const { leader, members, caBundle, host, port, splitAddress, takenServices } = access ?? {};
  const { policy, logins, pendingDrops, proxySecretVersions, behindRouter } = access ?? {};
  const agents = [leader?.address.ip, leader?.leadership, members];
  const site = [access?.source, access?.peerCluster, access?.loginKey, access?.secrets];
  const settings = [policy, logins, pendingDrops, access?.pendingLocks, proxySecretVersions, behindRouter];
  const addresses = [host, port, splitAddress, takenServices, access?.hasProxy];
  return JSON.stringify([...agents, ...site, caBundle, ...addresses, ...settings]);
}

export const createAccountAccessReconciler = (registry: ClusterAccountRegistry): Reconciler => ({
  name: "declared",
  permissions: ACCOUNT_PERMISSIONS,
  reconcile: async (context) => {
    const key = `${context.namespace}/${context.name}`;
    const addresses = context.observed.applicationAddresses ?? (await readApplicationAddresses(context));
    const access = { ...buildAccountContext(context, addresses), ...describeSiteRole(context) };
    const { logins, secrets, ...builtIn } = await reconcileBuiltInLogins(context, registry, access);
    // A removed policy is sent as an empty one, so that its settings are cleared from the accounts.
    const policy = buildPasswordPolicy(context.cluster.spec.passwords) ?? (registry.get(key)?.policy && {});
    const systemSecret = context.secrets.get(resourceNames.systemSecret(context.name));
    const pendingDrops = readPendingAccountDrops(systemSecret);
    const pendingLocks = readPendingAccountLocks(systemSecret);
    registry.update(key, {
      ...access,
      secrets,
      hasProxy: hasProxy(context.cluster.spec),
      ...(pendingLocks.length > 0 && { pendingLocks }),
      ...(pendingDrops.length > 0 && { pendingDrops }),
      ...(policy && { policy }),
      ...(logins.length > 0 && { logins }),
      ...(proxyNeedsPasswords(context.cluster) && { proxySecretVersions: joinLoginSecretVersions(context) }),
      ...(context.cluster.spec.proxy?.type === "router" &&
        usesExternalCertificate(context.cluster.spec) && { behindRouter: true }),
    });
    const keptDefiners = pendingDrops.length > 0 ? registry.keptDefiners.get(key) : [];
    return { accounts: { ...builtIn, keptDefiners } };
  },
  conditions({ cluster, members, observed: { accounts } }) {
    const { problems = [], outdatedSecrets = [], keptDefiners } = accounts ?? {};
    if (problems.length > 0)
      return [falseCondition("AccountsSettled", "PasswordCompromised", problems.join(" "))];
    if (outdatedSecrets.length > 0)
      return [
        falseCondition(
          "AccountsSettled",
          "SecretOutdated",
          outdatedSecrets.map(describeOutdatedSecret).join(" "),
        ),
      ];
    const exposed = [...new Set(members.statuses.flatMap((one) => one.accountsRefusedBehindProxy ?? []))];
    // Members remember the address of a removed proxy for two minutes.
    if (exposed.length > 0 && hasProxy(cluster.spec))
      return [
        falseCondition("AccountsSettled", "HostBehindProxy", describeExposedAccounts(exposed, cluster)),
      ];
    // After a restart of the controller, the objects are unknown until the primary has reported.
    const before = cluster.status?.conditions?.find(({ reason }) => reason === "DefinerKept")?.message;
    const message = keptDefiners ? describeRemainingDefiners(keptDefiners, cluster.metadata) : before;
    return message === undefined ? [] : [falseCondition("AccountsSettled", "DefinerKept", message)];
  },
  requeueAfterMs: (_status, { accounts }) =>
    accounts?.isCompromisePending ? COMPROMISE_POLL_MS : accounts?.requeueAfterMs,
});

async function reconcileBuiltInLogins(
  context: ReconcileContext,
  registry: ClusterAccountRegistry,
  { source, leader, loginKey }: ClusterAccountContext,
) {
  const key = `${context.namespace}/${context.name}`;
  const getLoginKey = (cluster: string) => registry.get(cluster)?.loginKey;
  const { isFollowing, outdated, requeueAfterMs } = await followSourceLogins(context, {
    source,
    leader,
    getLoginKey,
  });
  const { loginSecrets = [] } = context.observed;
  if (isFollowing) {
    // A Secret that is recreated here must not give its former password an overlap after the promotion.
    for (const secret of loginSecrets)
      registry.recreatedSecrets.remember(secret, context.cluster.metadata.uid);
    return { logins: [], secrets: undefined, isCompromisePending: false, problems: [], requeueAfterMs };
  }
  const isApplied = (hash: string): boolean => registry.appliedHashes.get(key)?.has(hash) === true;
  const isInMysql = (hash: string): boolean => isApplied(hash) && registry.isKnownToProxies(key, hash);
  const { secrets, supplied, ...compromises } = await withdrawCompromisedLogins(context, { isApplied });
  const rotated = await rotateBuiltInPasswords({ ...context, secrets }, isInMysql, registry.recreatedSecrets);
  const isOutdated = (login: DesiredLogin): boolean =>
    outdated.some((secret) => isPasswordInRecord(login, decodeSecretValue(secret, "password")));
  const isReplicated = registry.isReplicated(key, context.cluster);
  const describesSecrets = isReplicated || hasSiteHistory(context);
  // No watch reports the edit of a user-managed Secret.
  const isUnwatched = loginSecrets.some(({ metadata }) => !context.secrets.has(metadata.name));
  return {
    ...compromises,
    requeueAfterMs: describesSecrets && isUnwatched ? LOGIN_POLL_MS : undefined,
    logins: [...rotated, ...supplied.filter((login) => !isOutdated(login))],
    secrets: describesSecrets
      ? await describeLoginSecrets(context, { outdated, loginKey: isReplicated ? loginKey : undefined })
      : undefined,
    outdatedSecrets: outdated.map(({ metadata }) => metadata.name),
  };
}

/** No watch reports that MySQL has replaced a compromised password. */
const COMPROMISE_POLL_MS = 1_000;

const describeExposedAccounts = (accounts: readonly string[], { metadata }: MySQLCluster): string =>
  `These accounts cannot log in through the proxy, because their hosts match its address and would admit all of its clients: ${summariseFindings(accounts.toSorted(), MAX_REPORTED_ITEMS)}. Connect them to Service ${resourceNames.primaryService(metadata.name)}, or change their hosts to % with RENAME USER and set spec.networkPolicy.clients.`;

const describeRemainingDefiners = (
  objects: readonly string[],
  { name, namespace }: ReconcileContext["cluster"]["metadata"],
): string | undefined =>
  objects.length === 0
    ? undefined
    : `The accounts of deleted MySQLUsers cannot log in, but are kept as the definers of ${summariseFindings(objects, MAX_REPORTED_ITEMS)}. Drop these objects, or run for each such account: kubectl porpoise users reassign NAME --to=ACCOUNT --on=${name} -n ${namespace}.`;

function describeSiteRole(
  context: ReconcileContext,
): Pick<ClusterAccountContext, "source" | "peerCluster" | "loginKey"> {
  const { members } = context;
  const { sourceCluster } = context.observed;
  const loginKey = deriveLoginKey(decodeSecretValue(findSystemSecret(context), "repl-password"));
  if (!sourceCluster || isExternalSourceName(sourceCluster.name)) return { loginKey };
  const { phase } = members.leader?.site ?? {};
  const isReplica = isReplicaPhase(phase) || sourceCluster.intent.begins === true;
  return {
    loginKey,
    source: isReplica ? sourceCluster.name : undefined,
    peerCluster: sourceCluster.intent.clusterId === undefined ? undefined : sourceCluster.name,
  };
}

const joinLoginSecretVersions = ({ secrets, name }: ReconcileContext): string =>
  [resourceNames.appSecret(name), resourceNames.rootSecret(name)]
    .map((one) => secrets.get(one)?.metadata.resourceVersion ?? "")
    .join(" ");

function buildAccountContext(
  context: ReconcileContext,
  { host, takenServices }: ApplicationAddresses,
): ClusterAccountContext {
  const { observed, clusterId, secrets, name } = context;
  const { writer } = context.members;
  const { credentials, instances = [] } = observed;
  const caBundle = getClientCaBundle(secrets, name, credentials?.authority);
  const instance = instances.find(({ member }) => member !== undefined && member === writer);
  const address = instance && getAgentAddress(context, instance);
  const port = getServiceMysqlPort(context.cluster.spec.services.primary);
  const splitAddress = findSplitAddress(context.cluster, context.settings, host);
  if (!credentials || !writer || !address) return { caBundle, host, port, splitAddress, takenServices };
  const members = instances.flatMap((one) =>
    one.member === undefined || one.kind === "witness" ? [] : (getAgentAddress(context, one) ?? []),
  );
  const leader = { name: writer.name, leadership: getLeadershipKey(writer), address, credentials, clusterId };
  return { caBundle, host, port, splitAddress, takenServices, members, leader };
}
