/** Implements the handlers of both HTTP servers, using the topology, the intent and the mysqld snapshot. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterIntent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { getErrorMessage } from "../../utils/errorMessage";
import { ACCOUNTS_INSPECTION_REQUEST_SCHEMA } from "../../api/wire/accountsInspection";
import { PASSWORDS_REQUEST_SCHEMA } from "../../api/wire/passwords";
import { IN_PLACE_REBUILD_REQUEST_SCHEMA } from "../../api/wire/rebuild";
import { parseWireMessage } from "../../api/wire/schema";
import { KILL_REQUEST_SCHEMA } from "../../api/wire/sessions";
import { TRANSACTION_SKIP_REQUEST_SCHEMA, WRITER_ROLE_REQUEST_SCHEMA } from "../../api/wire/site";
import { SWITCHOVER_REQUEST_SCHEMA } from "../../api/wire/transfer";
import { DESIRED_ACCOUNTS_SCHEMA } from "../../api/wire/users";
import { digestActiveCertificate } from "../../api/plan/activeCertificate";
import { READ_SERVICES_REQUEST_SCHEMA } from "../../api/wire/readServices";
import { FORWARDED_DRAIN_REQUEST_SCHEMA } from "../../api/wire/drain";
import { SERVICE_PROBE_REQUEST_SCHEMA } from "../../api/wire/publish";
import type { ServiceProbe } from "../routing/forward/serviceProbe";
import type { StaleReplicaDrain } from "../routing/drain/staleReplica";
import { mayServeReads } from "../routing/freshness";
import type { ReplicaDrain } from "../routing/drain/replicaDrain";
import { readPrivateMemoryBytes, type HostStats } from "../runtime/hostStats";
import type { MemberMysqld } from "../member/control";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import type { CertificateSource } from "../peers";
import type {
  EndpointPublisher,
  PrimaryServiceWatcher,
  ProxyRouteNotifier,
  ReadServiceDirectory,
} from "../routing/publish";
import type { ReplicationTopology } from "../topology/topology";
import { parseAccountsRequest } from "./accountsRequest";
import type { AgentApi, AgentHealthEndpoints } from "./apps";
import type { IntentStore } from "./intent";
import type { AgentMetrics } from "./metrics";
import type { QuorumRecoveryHandler } from "./recovery";
import type { AgentUpgradeHandler } from "./agentUpgrade";
import type { InPlaceRestoreHandler } from "./restore";
import { buildMemberStatus, redactMemberStatus } from "./status";
import type { DataVerifier } from "../diagnostics/verify/job";
import { handleChecksumRequest, handleTableChecksumsRequest } from "../diagnostics/verify/reader";
import type { RootBlockerMonitor } from "../diagnostics/sessions/blocker";
import type { SessionManager } from "../diagnostics/sessions/manager";
import type { StatementCostHistory } from "../diagnostics/statements/history";
import type { SwitchoverCheck } from "./switchoverCheck";

export interface AgentApiDependencies {
  readonly instance: string;
  readonly version: string;
  readonly topology: ReplicationTopology;
  readonly mysql: MemberMysqld;
  readonly intents: IntentStore;
  readonly hostStats: HostStats;
  readonly publisher: EndpointPublisher;
  readonly primaryService: Pick<PrimaryServiceWatcher, "readAddresses">;
  readonly proxies: Pick<ProxyRouteNotifier, "poll">;
  readonly certificates: Pick<CertificateSource, "current">;
  readonly replicaDrain: Pick<
    ReplicaDrain,
    "countConnections" | "closeConnections" | "closeForwardedConnections" | "listAccountHosts"
  >;
  readonly serviceProbe: Pick<ServiceProbe, "probeFromThisNode">;
  readonly staleReplica: Pick<StaleReplicaDrain, "status" | "isStale">;
  readonly readServices: Pick<ReadServiceDirectory, "handleReport">;
  readonly recovery: QuorumRecoveryHandler;
  readonly agentUpgrade: AgentUpgradeHandler;
  readonly inPlaceRestore: InPlaceRestoreHandler;
  readonly verification: DataVerifier;
  readonly switchoverCheck: SwitchoverCheck;
  readonly statements: StatementCostHistory;
  readonly sessions: Pick<SessionManager, "list" | "kill">;
  readonly rootBlocker: Pick<RootBlockerMonitor, "current">;
  readonly bundleSha256: string;
  readonly getBundleRejection: () => string | undefined;
  readonly onIntent: (intent: ClusterIntent) => void;
  /** Monotonic ms. */
  readonly now: () => number;
}

/**
 * An event loop that spends longer than this on one event is stuck, usually on a disk, and the pod must be
 * restarted.
 */
const STUCK_LOOP_THRESHOLD_MS = 30_000;

/** A new proxy gets its first route after this long, even if mysqld does not respond. */
const NEW_PROXY_WAIT_MS = 1_000;

/** Identifies this process, so that the controller resends the passwords after an agent restart. */
const PROCESS_ID = randomUUID();

const digestCertificates = ({ cert, ca }: ReturnType<CertificateSource["current"]>): string =>
  digestActiveCertificate(cert, ca);

export function collectMemberStatus(
  dependencies: Omit<
    AgentApiDependencies,
    | "onIntent"
    | "primaryService"
    | "proxies"
    | "replicaDrain"
    | "serviceProbe"
    | "readServices"
    | "recovery"
    | "agentUpgrade"
    | "inPlaceRestore"
    | "verification"
    | "switchoverCheck"
    | "statements"
  >,
): MemberStatus {
  const { topology, mysql, intents, hostStats } = dependencies;
  const snapshot = mysql.snapshot();
  return buildMemberStatus({
    member: topology.member(),
    report: topology.report(),
    ready: topology.isReady(),
    bundle: { sha256: dependencies.bundleSha256, refused: dependencies.getBundleRejection() },
    publishError: dependencies.publisher.getPublishError(),
    certificatesDigest: digestCertificates(dependencies.certificates.current()),
    instance: dependencies.instance,
    agentVersion: dependencies.version,
    snapshot,
    history: topology.history(),
    intent: intents.current(),
    clusterMismatch: intents.clusterMismatch(),
    disk: hostStats.disk(),
    rootBlocker: dependencies.rootBlocker.current,
    stale: dependencies.staleReplica.status,
    pid: process.pid,
    rssBytes: process.memoryUsage.rss(),
    supervisorRssBytes: hostStats.supervisorRssBytes(),
    mysqldBytes: snapshot.pid === undefined ? undefined : readPrivateMemoryBytes(snapshot.pid),
  });
}

const toConflictResponse = (error: unknown) => ({ status: 409, reason: getErrorMessage(error) });

function requestRebuild(topology: ReplicationTopology, body: unknown): ReturnType<AgentApi["rebuild"]> {
  const request = parseWireMessage(IN_PLACE_REBUILD_REQUEST_SCHEMA, body);
  if (typeof request === "string") return { status: 400, reason: request };
  const reason = topology.rebuildInPlace
    ? topology.rebuildInPlace(request)
    : "this member can be rebuilt only on a new volume";
  return reason === undefined ? undefined : { status: 409, reason };
}

function reportStaleness(
  readServices: AgentApiDependencies["readServices"],
  body: unknown,
): ReturnType<AgentApi["reportStaleness"]> {
  const request = parseWireMessage(READ_SERVICES_REQUEST_SCHEMA, body);
  if (typeof request === "string") return { status: 400, reason: request };
  return readServices.handleReport(request) ?? { status: 409, reason: "this member is not the primary" };
}

function createDrainHandlers({
  mysql,
  replicaDrain,
  serviceProbe,
}: AgentApiDependencies): Pick<
  AgentApi,
  "countConnections" | "drainConnections" | "drainForwardedConnections" | "listAccountHosts" | "probeService"
> {
  return {
    countConnections: () => replicaDrain.countConnections().catch(toConflictResponse),
    drainConnections: () => replicaDrain.closeConnections().catch(toConflictResponse),
    // Forwarding would hide a proxy's address, and with it the reason to refuse a login. No forwarder matches these.
    listAccountHosts: () =>
      replicaDrain
        .listAccountHosts()
        .then(
          (found) => ({ ...found, hosts: [...found.hosts, ...mysql.listRefusedProxies()] }),
          toConflictResponse,
        ),
    async drainForwardedConnections(body) {
      const request = parseWireMessage(FORWARDED_DRAIN_REQUEST_SCHEMA, body);
      if (typeof request === "string") return { status: 400, reason: request };
      return replicaDrain.closeForwardedConnections(request.address).catch(toConflictResponse);
    },
    async probeService(body) {
      const request = parseWireMessage(SERVICE_PROBE_REQUEST_SCHEMA, body);
      if (typeof request === "string") return { status: 400, reason: request };
      return serviceProbe.probeFromThisNode(request.service);
    },
  };
}

/** Creates the handlers of port 9443. */
export function createAgentApi(dependencies: AgentApiDependencies): AgentApi {
  const { topology, intents, publisher, onIntent } = dependencies;
  return {
    status: () => collectMemberStatus(dependencies),
    intentGeneration: () => intents.current()?.generation ?? 0,
    putIntent: (body) => intents.put(body, onIntent),
    async switchover(body) {
      const request = parseWireMessage(SWITCHOVER_REQUEST_SCHEMA, body);
      if (typeof request === "string") return request;
      const verdict = await dependencies.switchoverCheck(
        request,
        topology.selectSwitchoverTarget(request.to),
      );
      if ("accepted" in verdict) return verdict;
      const target = topology.selectSwitchoverTarget(request.to); // The state may have changed during the check.
      if ("reason" in target) return { accepted: false, reason: target.reason };
      const { interruptedWork } = verdict;
      const reason =
        interruptedWork === undefined ? request.reason : `${request.reason}; interrupted: ${interruptedWork}`;
      topology.startSwitchover({ to: target.to, reason });
      return { accepted: true, term: topology.member().epoch, loses: interruptedWork };
    },
    ...createDrainHandlers(dependencies),
    reportStaleness: (body) => reportStaleness(dependencies.readServices, body),
    membersPort: () => dependencies.mysql.snapshot().membersPort,
    handlePeerMessage: (body, caller) => topology.receiveMessage(body, caller),
    publish: (request) => publisher.writeForPeer(request),
    readPrimaryAddresses: () =>
      dependencies.primaryService.readAddresses().then((addresses) => ({ addresses }), toConflictResponse),
    async handleSiteCommand(body, kind) {
      const schema = kind === "skip" ? TRANSACTION_SKIP_REQUEST_SCHEMA : WRITER_ROLE_REQUEST_SCHEMA;
      const request = parseWireMessage(schema, body);
      return typeof request === "string"
        ? { status: 400, reason: request }
        : dependencies.mysql.handleSiteRequest(request).catch(toConflictResponse);
    },
    recover: (body) => dependencies.recovery.handle(body),
    rebuild: (body) => requestRebuild(topology, body),
    restore: (body) => dependencies.inPlaceRestore.handle(body),
    testDisk: () => dependencies.mysql.testDisk(),
    verify: (body) => dependencies.verification.handle(body),
    checksum: (body) =>
      handleChecksumRequest(dependencies.mysql.verificationSession, body).then(rejectInvalidRequest),
    checksumTables: (body) =>
      handleTableChecksumsRequest(dependencies.mysql.verificationSession, body).then(rejectInvalidRequest),
    upgradeAgent: (bundle, sha256) => dependencies.agentUpgrade.upgrade(bundle, sha256),
    findRemovedFeatures: (series) =>
      dependencies.mysql
        .checkUpgrade(series)
        .then(
          (findings) => ({ gone: findings.map(({ message }) => message), findings: [...findings] }),
          toConflictResponse,
        ),
    topStatements: () => dependencies.statements.topStatements().catch(toConflictResponse),
    statementExample: (digest) => dependencies.statements.example(digest).catch(toConflictResponse),
    listSessions: () => dependencies.sessions.list().catch(toConflictResponse),
    async killSessions(body) {
      const request = parseWireMessage(KILL_REQUEST_SCHEMA, body);
      return typeof request === "string"
        ? { status: 400, reason: request }
        : dependencies.sessions.kill(request).catch(toConflictResponse);
    },
    listWithdrawals: async (after) =>
      Number.isSafeInteger(after)
        ? dependencies.mysql.listWithdrawals(after).catch(toConflictResponse)
        : { status: 400, reason: "the parameter after must be a whole number" },
    accounts: () => dependencies.mysql.getAccountsReport(),
    putAccounts(body) {
      const request = parseAccountsRequest(DESIRED_ACCOUNTS_SCHEMA, body, intents.current()?.clusterId);
      if ("reason" in request) return request;
      const reason = dependencies.mysql.setDesiredAccounts(request);
      return reason === undefined ? dependencies.mysql.getAccountsReport() : { status: 409, reason };
    },
    async inspectAccounts(body) {
      const request = parseAccountsRequest(
        ACCOUNTS_INSPECTION_REQUEST_SCHEMA,
        body,
        intents.current()?.clusterId,
      );
      return "reason" in request
        ? request
        : dependencies.mysql.inspectAccounts(request).catch(toConflictResponse);
    },
    putPasswords(body) {
      const request = parseAccountsRequest(PASSWORDS_REQUEST_SCHEMA, body, intents.current()?.clusterId);
      return "reason" in request
        ? request
        : { since: PROCESS_ID, known: dependencies.mysql.addPasswords(request.passwords) };
    },
  };
}

/** A replica must be replicating and within the lag limit. */
export function canServeReads({
  topology,
  intents,
  mysql,
  staleReplica,
}: {
  readonly topology: Pick<ReplicationTopology, "member" | "canCommit">;
  readonly intents: Pick<IntentStore, "current">;
  readonly mysql: { snapshot(): Pick<MysqldSnapshot, "lagMs"> };
  readonly staleReplica: AgentApiDependencies["staleReplica"];
}): boolean {
  const member = topology.member();
  const intent = intents.current();
  if (staleReplica.isStale) return false;
  if (member.role === "primary") return intent?.usePrimary === "always" && topology.canCommit();
  const lagMs = mysql.snapshot().lagMs ?? member.lagMs;
  return member.servesReads && mayServeReads(lagMs, intent?.maxLagMs ?? Infinity);
}

/** Creates the handlers of port 8080. */
export function createHealthEndpoints(
  dependencies: AgentApiDependencies,
  metrics: AgentMetrics,
): AgentHealthEndpoints {
  const { topology, now } = dependencies;
  return {
    isLive() {
      const since = topology.busySince();
      return since === undefined || now() - since < STUCK_LOOP_THRESHOLD_MS;
    },
    isReady: () => topology.isReady(),
    isPrimary: () => topology.canCommit(),
    servesReads: () => canServeReads(dependencies),
    pollRoute: (after, proxyName, isPreparing) =>
      dependencies.proxies.poll(after, { proxyName, isPreparing }),
    recordProxy: (address) =>
      Promise.race([
        dependencies.mysql.recordProxy(address),
        sleep(NEW_PROXY_WAIT_MS, undefined, { ref: false }),
      ]),
    status: () => redactMemberStatus(collectMemberStatus(dependencies)),
    metrics: () => metrics.text(),
    metricsContentType: metrics.contentType,
  };
}

const rejectInvalidRequest = <Response extends object>(result: Response | string) =>
  typeof result === "string" ? ({ status: 400, reason: result } as const) : result;
