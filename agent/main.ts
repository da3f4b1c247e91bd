/**
 * The agent's entry point, which connects the topology to its dependencies. The agent runs alongside mysqld
 * under the supervisor, either in a pod or, with AGENT_OVERRIDE_ENV, anywhere else.
 */
import * as path from "node:path";
import { getErrorMessage } from "../utils/errorMessage";
import { resourceNames } from "../api/kinds/names";
import { BUNDLE_CHECK_FLAG, BUNDLE_CHECK_OUTPUT } from "../api/wire/agentUpdate";
import { SEARCH_COMMAND } from "../api/wire/transactionSearch";
import { serveSearchRequest } from "../lib/binlogSearch/serve";
import type { FencedInstance, ClusterIntent } from "../api/wire/intent";
import type { MemberStatus } from "../api/wire/memberStatus";
import type { PublishedEndpoint } from "../api/wire/publish";
import { startAgent } from "./assembly/startup";
import { writeClientOptions } from "./assembly/clientOptions";
import { mayStoredObjectsReadInsertIds } from "./routing/drain/insertIds";
import { ReplicaDrain } from "./routing/drain/replicaDrain";
import { StaleReplicaDrain } from "./routing/drain/staleReplica";
import { createExecutedGtidsReader, hasAppliedCommits } from "./routing/drain/successorWait";
import { SwitchoverDrain } from "./routing/drain/switchoverDrain";
import { ServiceProbe } from "./routing/forward/serviceProbe";
import { getPeerHost, readAgentEnv, type AgentEnv } from "./runtime/env";
import { findInstanceFence, stopMysqldWhenFenced } from "./assembly/fence/fence";
import { createFencedAgentApi, createFencedProbes, checkMysqldStopped } from "./assembly/fence/fencedMember";
import { buildFencedStatus } from "./assembly/fence/fencedStatus";
import { readCorruptionRecord, summariseCorruption } from "./mysqld/storage/corruptionRecord";
import { watchHostStats } from "./runtime/hostStats";
import {
  createAgentApi,
  canServeReads,
  createHealthEndpoints,
  collectMemberStatus,
  type AgentApiDependencies,
} from "./http/api";
import { createAgentHealthApp, createAgentApiApp } from "./http/apps";
import { openIntentStore, type IntentStore } from "./http/intent";
import { createAgentMetrics, type AgentMetrics } from "./http/metrics";
import { QuorumRecoveryHandler } from "./http/recovery";
import { RecoveryCommitGuard } from "./http/recoveryCommit";
import { watchForRecovery } from "./http/recoveryWatch";
import { createSwitchoverCheck } from "./http/switchoverCheck";
import { createAgentUpgradeHandler, hashRunningBundle } from "./http/agentUpgrade";
import { createInPlaceRestoreHandler } from "./http/restore";
import { createAgentIdentityCheck, listenWithoutTls, listenWithMutualTls } from "./http/servers";
import { LateClientForwarding, yieldToNewPrimary } from "./assembly/lateClients";
import { createAgentLogger, type AgentLogger } from "./runtime/log";
import { QueryLogWatcher } from "./diagnostics/logs/watch";
import { LIMIT_CHECK_INTERVAL_MS, SessionLimitEnforcer } from "./diagnostics/limits/enforcer";
import { RootBlockerMonitor } from "./diagnostics/sessions/blocker";
import { SessionManager } from "./diagnostics/sessions/manager";
import { createMysqldForTopology, type MysqldWithTopologyFactory } from "./assembly/memberTopology";
import { killMysqldViaSupervisor } from "./mysqld/lifecycle/supervisorClient";
import { printDecryptedBinlog } from "./diagnostics/binlogs/printLog";
import { openMemberLogs } from "./diagnostics/binlogs/searchLogs";
import {
  fetchPeerStatus,
  fetchPrimaryAddresses,
  fetchPrimaryWithdrawals,
  probeServiceThroughPeer,
  publishThroughPeer,
  requestPeerDrain,
  requestReadServices,
  selectVerificationPeers,
} from "./assembly/peerRequests";
import { createDataVerifier } from "./diagnostics/verify/job";
import { pollOnSharedTimer } from "./runtime/pollTimer";
import { sleep } from "./runtime/sleep";
import {
  createAddressCache,
  createPeerNetwork,
  createSystemResolver,
  watchCertificates,
  type CertificateSource,
  type PeerNetwork,
} from "./peers";
import type { HostResolver } from "./peers/addressCache";
import { systemClock } from "./raft/loop/ports";
import {
  createFilePublishTarget,
  createKubePublishTarget,
  createEndpointPublisher,
  getServiceName,
  PrimaryServiceWatcher,
  ProxyPauseTracker,
  ProxyRouteNotifier,
  ReadServiceDirectory,
  SERVICE_ACCOUNT_DIRECTORY,
  withProxyNotifications,
  type EndpointPublishTarget,
} from "./routing/publish";
import { preserveDiscardedLogKeys } from "./member/dataSwap/discardedLogKeys";
import { finishPendingDataSwap, undoRevokedDataSwap } from "./member/dataSwap/swap";
import { keepProgramCodeResident } from "./runtime/residentCode";
import { watchEventLoopStalls } from "./runtime/stalls";
import { StatementCostHistory } from "./diagnostics/statements/history";
import { isDiskFullError } from "./store/diskFull";
import { openAgentStateStore, type AgentStateStore } from "./store/store";
import { isElectedLeader } from "./topology/member";
import type { ReplicationTopology } from "./topology/topology";

/**
 * A leader switches over before its agent restarts. After this time the agent exits even without a new
 * leader.
 */
const RESTART_SWITCHOVER_TIMEOUT_MS = 8_000;
/**
 * If all processes were signalled together, the supervisor's shutdown notice reaches the agent within this
 * time.
 */
const SHUTDOWN_NOTICE_WAIT_MS = 2_000;
/** Notifying the proxies before a switchover takes tens of milliseconds. */
const PROXY_PAUSE_TIMEOUT_MS = 300;
/** The time allowed for a response to be sent before the process exits. */
const RESPONSE_FLUSH_MS = 200;
async function main(): Promise<void> {
  const env = readAgentEnv(process.env);
  const log = createAgentLogger({ level: env.logLevel, instance: env.instance });
  const onFatalError = (error: unknown): never => {
    log.error(
      { error: getErrorMessage(error), stack: error instanceof Error ? error.stack : undefined },
      isDiskFullError(error)
        ? "the agent is exiting because its disk is full"
        : "the agent is exiting because of an internal error",
    );
    process.exit(70);
  };
  process.on("uncaughtException", onFatalError);
  process.on("unhandledRejection", onFatalError);
  await writeClientOptions(env.paths.runDirectory, log);
  const { store, intents } = await openVolume(env, log);
  const certificates = await watchCertificates(env.paths.agentTls, log);
  const fence = env.dataless ? undefined : findInstanceFence(intents.current(), env.instance);
  const exit = (): never => process.exit(0);
  if (fence && (await checkMysqldStopped(env.paths.supervisorSocket, exit)))
    return runFencedAgent({ env, log, store, intents, certificates }, fence);
  const resolveHost = await createSystemResolver();
  const peers = createPeerNetwork({
    ownInstance: env.instance,
    certificates,
    addresses: createAddressCache(resolveHost),
    port: env.agentPort,
    timeoutMs: env.peerTimeoutMs,
    getHost: (instance) => getPeerHost(env, instance),
    log,
  });
  const pauseTracker = new ProxyPauseTracker(systemClock.now);
  const holdClients = (): Promise<boolean> => pauseTracker.waitUntilPaused(PROXY_PAUSE_TIMEOUT_MS);
  const target = await createPublishTarget(env);
  const commitGuard = await guardRecoveries({ env, store, intents, target });
  const serviceProbe = createServiceProbe({ env, intents, peers }, resolveHost);
  const primaryService = await openPrimaryServiceWatcher({ env, log, intents, peers, target, serviceProbe });
  const shared = {
    env,
    log,
    store,
    intents,
    peers,
    certificates,
    pauseTracker,
    primaryService,
    serviceProbe,
  };
  const member = await createMysqldForTopology(env, { ...shared, holdClients });
  const { mysql } = member;
  peers.advertisePort(() => mysql.snapshot().membersPort);
  // The supervisor counts the starts of a new bundle, so its response changes only when the agent restarts.
  const [bundleSha256, bundleRejection] = await Promise.all([
    hashRunningBundle(),
    mysql.readBundleRejection(),
  ]);
  const bundle = { bundleSha256, bundleRejection };
  const agent = assembleAgent({ ...shared, ...member, ...bundle, target, commitGuard, onFatalError });
  await listenWithoutTls(createAgentHealthApp(createHealthEndpoints(agent, agent.metrics)), {
    host: env.listenAddress,
    port: env.healthPort,
  });
  const isAgent = createAgentIdentityCheck(() => listTrustedHosts(env, intents));
  const secure = createAgentApiApp(createAgentApi(agent), isAgent);
  const port = { host: env.listenAddress, port: env.agentPort, peerHandlers: { isAgent, peers } };
  await startAgent({
    topology: agent.topology,
    applyStoredIntent() {
      commitGuard.onChange = () => {
        const intent = intents.current();
        if (intent) agent.onIntent(intent);
      };
      const storedIntent = intents.current();
      if (storedIntent) return agent.onIntent(storedIntent);
      // Without its IDs a replica cluster would find no site row about itself, and would open for writes.
      const { clusterId, formerClusterIds } = store.durable;
      if (clusterId !== "")
        mysql.setSite({ clusterIds: [clusterId, ...formerClusterIds], sourceCluster: undefined });
    },
    listen() {
      peers.listen((body, caller) => agent.topology.receiveMessage(body, caller));
      return listenWithMutualTls(secure, certificates, port);
    },
  });
  watchEventLoopStalls(log);
  void keepProgramCodeResident();
  if (!env.dataless) watchLogs(env, { mysql, intents, log });
  if (!env.dataless) enforceSessionLimits(agent, log);
  const { topology } = agent;
  watchForRecovery({
    instance: env.instance,
    topology,
    getIntent: () => intents.current(),
    fetchStatus: (instance) => fetchPeerStatus(peers, instance),
    onStatus: (status) => commitGuard.onPeerStatus(status),
  });
  if (!env.dataless) primaryService.start(() => isElectedLeader(topology.member()));
  if (!env.dataless)
    stopMysqldWhenFenced({ instance: env.instance, intent: () => intents.current(), topology, log });
  process.on("SIGTERM", () => void restartOnSigterm(agent, log));
  const { id: memberId, epoch: term } = agent.topology.member();
  log.info({ memberId, term, version: env.version }, "agent started");
}

/** Completes or undoes a data swap before the member's state is read. */
async function openVolume(
  env: AgentEnv,
  log: AgentLogger,
): Promise<Pick<MainDependencies, "store" | "intents">> {
  const { paths } = env;
  const stopMysqld = (): Promise<void> => killMysqldViaSupervisor(paths.supervisorSocket);
  const completedSwap = await finishPendingDataSwap(paths, stopMysqld, {
    afterMove: (order) => preserveDiscardedLogKeys(env, order, log),
  });
  if (completedSwap) log.warn(completedSwap, "swapped the data directory for an in-place restore");
  const intents = await openIntentStore(paths.agentState, () => store.durable.clusterId);
  const { revokedClusterIds = [] } = intents.current() ?? {};
  const clusterId = await undoRevokedDataSwap(paths, stopMysqld, { revokedClusterIds });
  if (clusterId !== undefined) log.warn({ clusterId }, "undid the data swap of an abandoned restore");
  const store: AgentStateStore = await openAgentStateStore(paths.agentState, env.instance);
  if (revokedClusterIds.includes(store.durable.clusterId))
    throw new Error("an earlier release swapped in the data of an abandoned restore. Rebuild the instance");
  return { store, intents };
}

async function guardRecoveries({
  env,
  store,
  intents,
  target,
}: Pick<MainDependencies, "env" | "store" | "intents" | "target">): Promise<RecoveryCommitGuard> {
  const guard = new RecoveryCommitGuard({
    slices: target.slices,
    sliceName: resourceNames.primarySlice(env.cluster),
    getIds: () => store.durable,
    flushIds: () => store.save(store.durable),
  });
  target.slices = guard.slices;
  await guard.checkInterruptedRecovery(intents.current());
  intents.holdClosedWhile((intent) => guard.findClosingReason(intent));
  return guard;
}

const getOwnEndpoint = ({ instance, pod, podIp: ip, node, podUid }: AgentEnv): PublishedEndpoint => ({
  instance,
  pod,
  ip,
  node,
  podUid,
});

/** Outside Kubernetes, only a Service with an address override is probed. */
function createServiceProbe(
  { env, intents, peers }: Pick<MainDependencies, "env" | "intents" | "peers">,
  resolveHost: HostResolver,
): ServiceProbe {
  return new ServiceProbe({
    instance: env.instance,
    intent: () => intents.current(),
    defaultPort: env.mysqlPort,
    async resolve(service) {
      const name = getServiceName(env.cluster, service);
      return env.publishDir === undefined
        ? resolveHost(`${name}.${env.namespace}.svc`)
        : env.hostOverrides[name];
    },
    probeViaPeer: (peer, service) => probeServiceThroughPeer(peers, peer, service),
  });
}

function openPrimaryServiceWatcher(
  parts: Pick<MainDependencies, "env" | "log" | "intents" | "peers" | "target" | "serviceProbe">,
): Promise<PrimaryServiceWatcher> {
  const { env, log, intents, peers, target } = parts;
  return PrimaryServiceWatcher.open({
    self: getOwnEndpoint(env),
    target,
    intent: () => intents.current(),
    readViaPeer: (peer) => fetchPrimaryAddresses(peers, peer),
    probe: () => parts.serviceProbe.probe("primary"),
    markerFile: path.join(env.paths.runDirectory, "in-primary-service"),
    now: systemClock.now,
    log,
  });
}

/** Lists the hosts whose certificates are accepted on port 9443. */
function listTrustedHosts(env: AgentEnv, intents: IntentStore): string[] {
  const members = (intents.current()?.members ?? []).map(({ name }) => name);
  return [env.instance, ...members].map((instance) => getPeerHost(env, instance));
}

/** Runs the minimal agent of a fenced member instead of the normal agent. See fence/fencedMember.ts. */
async function runFencedAgent(
  parts: Pick<MainDependencies, "env" | "log" | "store" | "intents" | "certificates">,
  fence: FencedInstance,
): Promise<void> {
  const { env, log, store, intents, certificates } = parts;
  const { instance, version, listenAddress: host } = env;
  const hostStats = watchHostStats(env.paths.data);
  const sha256 = await hashRunningBundle();
  const status = (): MemberStatus =>
    buildFencedStatus({
      instance,
      version,
      durable: store.durable,
      disk: hostStats.disk(),
      corruption: summariseCorruption(readCorruptionRecord(env.paths.datadir)),
      bundle: { sha256 },
      fence: findInstanceFence(intents.current(), instance) ?? fence,
      intent: intents.current(),
      pid: process.pid,
      rssBytes: process.memoryUsage.rss(),
    });
  // The exit is delayed so that the controller receives the response first.
  const onUnfenced = (): void => {
    log.warn({}, "the instance was unfenced; restarting the agent to start mysqld");
    setTimeout(() => process.exit(0), RESPONSE_FLUSH_MS);
  };
  const ports = { instance, intents, status, onUnfenced };
  await listenWithoutTls(createAgentHealthApp(createFencedProbes(ports)), { host, port: env.healthPort });
  const secure = createAgentApiApp(
    createFencedAgentApi(ports),
    createAgentIdentityCheck(() => listTrustedHosts(env, intents)),
  );
  await listenWithMutualTls(secure, certificates, { host, port: env.agentPort });
  process.on("SIGTERM", () => process.exit(0));
  log.warn(fence, "the instance is fenced; mysqld stays stopped");
}

/** Prints the logs that `spec.logs` enables, and limits the size of MySQL's logs. */
function watchLogs(
  { cluster, instance, paths }: AgentEnv,
  { mysql, intents, log }: Pick<MainDependencies, "mysql" | "intents" | "log">,
): void {
  new QueryLogWatcher({
    getSettings: () => intents.current()?.logs,
    mysqld: mysql.diagnosticsSession,
    persistentSession: mysql.persistentSession,
    listOwnUsers: () => mysql.listOwnUsers(),
    isExcludedLogin: (thread, user) => mysql.isExcludedLogin(thread, user),
    print: (line) => process.stdout.write(`${JSON.stringify(line)}\n`),
    labels: { cluster, instance },
    positionsFile: path.join(paths.agentState, "logs.json"),
    log,
  }).start();
}

function enforceSessionLimits(agent: ReturnType<typeof assembleAgent>, log: AgentLogger): void {
  const { instance, mysql, intents, publisher, metrics, now } = agent;
  const enforcer = new SessionLimitEnforcer({
    instance,
    sessions: new SessionManager(mysql),
    intent: () => intents.current(),
    isMysqldResponsive: () => mysql.snapshot().version !== undefined,
    announce: (event) => publisher.announce(event),
    count: (labels) => metrics.sessionLimitActions.inc(labels),
    now,
    log,
  });
  pollOnSharedTimer(() => void enforcer.poll(), LIMIT_CHECK_INTERVAL_MS);
}

interface MainDependencies extends MysqldWithTopologyFactory {
  readonly env: AgentEnv;
  readonly log: AgentLogger;
  readonly store: AgentStateStore;
  readonly intents: IntentStore;
  readonly peers: PeerNetwork;
  readonly certificates: CertificateSource;
  readonly pauseTracker: ProxyPauseTracker;
  readonly target: EndpointPublishTarget;
  readonly commitGuard: RecoveryCommitGuard;
  readonly primaryService: PrimaryServiceWatcher;
  readonly serviceProbe: ServiceProbe;
  readonly onFatalError: (error: unknown) => void;
  readonly bundleSha256: string;
  readonly bundleRejection?: string;
}

/** Creates the components that route clients to the members, and away from them before planned work. */
function createClientRouting(
  parts: MainDependencies,
  topology: Pick<ReplicationTopology, "member" | "canCommit" | "readers" | "history">,
) {
  const { env, log, intents, peers, mysql, target, pauseTracker, primaryService } = parts;
  const { now } = systemClock;
  const self = getOwnEndpoint(env);
  const intent = (): ClusterIntent | undefined => intents.current();
  const probeService = (service: string) => parts.serviceProbe.probe(service);
  const common = { self, mysql, target, probeService, intent, now, log };
  const replica = new ReplicaDrain({ ...common, member: topology.member });
  const switchover: SwitchoverDrain = new SwitchoverDrain({
    topology,
    target,
    proxies: pauseTracker,
    requestDrain: (peer, method) => requestPeerDrain(peers, peer, method),
    hasLongTransactions: () => mysql.findLongTransactions().then(Boolean, () => false),
    needsInsertHolds: () => mayStoredObjectsReadInsertIds(mysql.diagnosticsSession),
    maxLagMs: () => intent()?.maxLagMs ?? Infinity,
    onChange: () => topologyPublisher.onMemberChange(),
    now,
    log,
  });
  const staleReplica = new StaleReplicaDrain({
    ...common,
    mayWrite: () => topology.member().mayWrite,
    canCommit: topology.canCommit,
    askPrimary: (request) => requestReadServices(peers, topology.member(), request),
  });
  const readServices = new ReadServiceDirectory({
    readers: () => switchover.readers(),
    canCommit: topology.canCommit,
    executedGtids: () => mysql.snapshot().executedGtids,
    own: staleReplica,
    intent,
    now,
  });
  if (!env.dataless) pollOnSharedTimer(() => void staleReplica.poll());
  const routed = { ...topology, readers: () => readServices.readers() };
  const publisher = createEndpointPublisher({
    self,
    target,
    log,
    topology: routed,
    intent: () => readServices.intent(),
    now,
    primaryService,
    publishViaPeer: (peer, request) => publishThroughPeer(peers, peer, request),
  });
  const proxies = new ProxyRouteNotifier({
    self,
    now,
    pauseTracker,
    intent: () => readServices.intent(),
    peerAddresses: () => peers.addresses(),
    topology: routed,
    servesReads: () => canServeReads({ topology, intents, mysql, staleReplica }),
    acceptsReaders() {
      const { mayWrite, role } = topology.member();
      const { offline, readOnly } = mysql.snapshot();
      return !mayWrite && role !== "unknown" && offline === false && readOnly === true;
    },
    plansSwitchover: () => switchover.preparesProxies(),
  });
  const lateClients = new LateClientForwarding({ ...parts, topology, now });
  const topologyPublisher = withProxyNotifications(publisher, proxies, lateClients);
  return {
    lateClients,
    publisher,
    proxies,
    topologyPublisher,
    clientDrain: { replica, switchover },
    readServices,
    staleReplica,
  };
}

/** Creates what a terminating primary needs to decide how long it keeps serving. */
function createTerminationPorts({ target, mysql, peers }: MainDependencies) {
  return {
    drainGraceMs: () => target.drainGraceMs(),
    deletionGraceMs: () => target.deletionGraceMs(),
    shutdownLeftMs: () => mysql.getShutdownRemainingMs(),
    gtidsReader: createExecutedGtidsReader(mysql.persistentSession, (peer) => fetchPeerStatus(peers, peer)),
  };
}

interface AssembledAgent extends AgentApiDependencies {
  readonly metrics: AgentMetrics;
  readonly lateClients: LateClientForwarding;
}

function assembleAgent(parts: MainDependencies): AssembledAgent {
  const { env, log, store, intents, peers, certificates, mysql, bundleSha256, bundleRejection } = parts;
  const { now } = systemClock;
  const { instance } = env;
  const { topologyPublisher, clientDrain, ...routing } = createClientRouting(parts, {
    member: () => topology.member(),
    canCommit: () => topology.canCommit(),
    readers: () => topology.readers(),
    history: () => topology.history(),
  });
  const hostStats = watchHostStats(env.paths.data);
  const sessions = new SessionManager(mysql);
  const isWritable = (): boolean => topology.member().mayWrite;
  const { persistentSession } = mysql;
  const rootBlocker = new RootBlockerMonitor({ persistentSession, sessions, isWritable, log });
  rootBlocker.start();
  const about = { instance, version: env.version, bundleSha256, getBundleRejection: () => bundleRejection };
  const view = { ...about, ...routing, certificates, mysql, intents, hostStats, sessions, rootBlocker, now };
  const status = (): MemberStatus => collectMemberStatus({ ...view, topology });
  const metrics = createAgentMetrics({
    status,
    history: () => topology.history(),
    canCommit: () => topology.canCommit(),
    waitingCommits: () => mysql.snapshot().waitingCommits,
    acknowledgementWaits: () => mysql.snapshot().acknowledgementWaits,
    certificateExpiresAt: () => mysql.snapshot().certificateExpiresAt,
  });
  const terminationPorts = createTerminationPorts(parts);
  const topology: ReplicationTopology = parts.createTopology({
    instance,
    store,
    peers,
    topologyPublisher,
    clientDrain,
    ...terminationPorts,
    metricsRecorder: metrics.metricsRecorder,
    intent: () => intents.current(),
    clock: systemClock,
    log,
    onFatalError: parts.onFatalError,
    async exit(clean) {
      log.info({ clean }, "stopping mysqld and exiting");
      if (clean) await yieldToNewPrimary({ topology, now });
      const stopped = mysql.stop({ clean });
      await Promise.all([stopped, routing.lateClients.beforeStop()]);
      await routing.publisher.withdraw();
      process.exit(0);
    },
  });
  mysql.followWithdrawals((after) => fetchPrimaryWithdrawals(peers, topology.member(), after));
  const onIntent = (intent: ClusterIntent): void => applyIntent(intent, topology, parts);
  const switchoverCheck = createSwitchoverCheck({
    findLongTransactions: () => mysql.findLongTransactions(),
    hasAppliedCommits: (replica) => hasAppliedCommits(replica, terminationPorts.gtidsReader, now),
    now,
  });
  const others = createAdminHandlers({ ...parts, ...routing, topology, switchoverCheck }, status);
  return {
    ...view,
    topology,
    primaryService: parts.primaryService,
    serviceProbe: parts.serviceProbe,
    onIntent,
    metrics,
    switchoverCheck,
    replicaDrain: clientDrain.replica,
    ...others,
  };
}

/** Covers the requests of an administrator or the controller that the topology does not handle. */
function createAdminHandlers(
  parts: MainDependencies & Pick<AssembledAgent, "topology" | "switchoverCheck" | "lateClients">,
  getOwnStatus: () => MemberStatus,
): Pick<
  AgentApiDependencies,
  "recovery" | "agentUpgrade" | "inPlaceRestore" | "verification" | "statements"
> {
  const { env, log, peers, mysql, topology, bundleSha256, switchoverCheck } = parts;
  const statements = new StatementCostHistory(mysql);
  if (!env.dataless) {
    statements.start();
    pollOnSharedTimer(() => void statements.restartIfPromoted(topology.history().lastFailover));
  }
  return {
    statements,
    recovery: new QuorumRecoveryHandler({
      topology,
      commitGuard: parts.commitGuard,
      isPodReady: (instance) => parts.target.isPodReady(resourceNames.pod(instance)),
      getOwnStatus,
      getStoredClusterId: () => parts.store.durable.clusterId,
      getIntent: () => parts.intents.current(),
      fetchStatus: (instance) => fetchPeerStatus(peers, instance),
      auditLogFile: path.join(env.paths.agentState, "recoveries.jsonl"),
      log,
      wallClock: () => Date.now(),
    }),
    verification: createDataVerifier({
      instance: env.instance,
      reader: mysql.verificationSession,
      openLink: () => mysql.openLink(),
      getPeers: () => selectVerificationPeers(env.instance, parts.intents, peers),
      isPrimary: () => topology.canCommit(),
      now: systemClock.now,
    }),
    inPlaceRestore: createInPlaceRestoreHandler({
      topology,
      getPendingClusterId: () => parts.intents.current()?.pendingClusterId,
      paths: env.paths,
      log,
    }),
    agentUpgrade: createAgentUpgradeHandler({
      topology,
      bundle: env.bundle,
      bundleSha256,
      tryBundle: (bundle) => mysql.tryBundle(bundle),
      disarmWatchdog: () => mysql.setWatchdogArmed(false),
      exit: () => void parts.lateClients.finish().then(() => process.exit(0)),
      switchoverCheck,
      log,
      now: systemClock.now,
    }),
  };
}

function applyIntent(
  intent: ClusterIntent,
  topology: ReplicationTopology,
  { peers, mysql, log, store }: MainDependencies,
): void {
  if (intent.revokedClusterIds?.includes(store.durable.clusterId)) {
    log.warn({}, "the restore was abandoned; restarting the agent to undo the data swap");
    process.exit(0);
  }
  const { epoch, generation, members, initialised, stopped, onlineConfig } = intent;
  const { remoteRoot = false, readOnly = false, logs } = intent;
  log.info({ epoch, generation, members, initialised }, "applying the desired state from the controller");
  peers.setInstances(members.map(({ name }) => name));
  mysql.applyOnlineConfig(onlineConfig);
  mysql.setRootAccess({ remote: remoteRoot });
  mysql.releaseEvents(intent.releasedHolds ?? []);
  mysql.setReadOnly(readOnly);
  mysql.setSite({ clusterIds: [intent.clusterId, ...intent.formerClusterIds], sourceCluster: intent.site });
  void mysql.setLogFormat({ json: logs?.json === true, errorsOff: logs?.errorsOff === true });
  mysql.setStopped(stopped === true);
  topology.applyIntent(intent);
}

function createPublishTarget(env: AgentEnv): Promise<EndpointPublishTarget> {
  if (env.publishDir !== undefined) return createFilePublishTarget(env.publishDir, env.instance);
  const { cluster, namespace, pod, podIp, instance } = env;
  const host = process.env["KUBERNETES_SERVICE_HOST"] ?? "kubernetes.default.svc";
  const port = Number(process.env["KUBERNETES_SERVICE_PORT"] ?? 443);
  const serviceAccountDirectory = SERVICE_ACCOUNT_DIRECTORY;
  const names = { cluster, namespace, pod, podIp, instance };
  return createKubePublishTarget({ ...names, host, port, serviceAccountDirectory, timeoutMs: 1_000 });
}

/**
 * Handles SIGTERM. If only the agent is signalled, it exits to be restarted, after a switchover if it is the
 * leader. If the pod is terminating, the supervisor sends a shutdown notice. A node that shuts down without a
 * drain signals all processes at once, and the agent must then keep running until mysqld has stopped.
 */
async function restartOnSigterm({ topology, lateClients }: AssembledAgent, log: AgentLogger): Promise<void> {
  log.info({}, "received SIGTERM");
  topology.startSwitchover({ reason: "the agent is restarting" });
  const signalledAt = performance.now();
  const shouldWait = (ms: number): boolean =>
    ms < SHUTDOWN_NOTICE_WAIT_MS || (topology.member().mayWrite && ms < RESTART_SWITCHOVER_TIMEOUT_MS);
  while (shouldWait(performance.now() - signalledAt)) {
    if (topology.member().isShuttingDown) return; // The agent will exit once mysqld has stopped.
    await sleep(50);
  }
  await lateClients.finish();
  if (topology.member().isShuttingDown) return;
  log.info({}, "exiting so that the agent can restart; mysqld keeps running");
  process.exit(0);
}

const [, , command, file = ""] = process.argv;
// The plugin passes BUNDLE_CHECK_FLAG too, so that an older bundle does not start a second agent.
if (command === SEARCH_COMMAND)
  void serveSearchRequest((request) => openMemberLogs(readAgentEnv(process.env), request));
else if (process.argv.includes(BUNDLE_CHECK_FLAG)) process.stdout.write(`${BUNDLE_CHECK_OUTPUT}\n`);
else
  (command === "binlog" ? printDecryptedBinlog(readAgentEnv(process.env), file) : main()).catch(
    (error: unknown) => {
      process.stderr.write(`the agent failed to start: ${getErrorMessage(error)}\n`);
      process.exit(78);
    },
  );
