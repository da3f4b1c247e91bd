/**
 * The agent's entry point, which connects the topology to its dependencies. The agent runs alongside mysqld
 * under the supervisor, either in a pod or, with AGENT_OVERRIDE_ENV, anywhere else.
 */
import * as path from "node:path";
import { errorText } from "../api/kinds/errorText";
import type { FencedInstance, Intent } from "../api/wire/intent";
import type { MemberStatus } from "../api/wire/memberStatus";
import { startAgent } from "./startup";
import { writeClientOptions } from "./clientOptions";
import { hostOf, readEnv, type AgentEnv } from "./env";
import { fenceOf, obeyFence } from "./fence/fence";
import { fencedApi, fencedProbes, mysqldIsOff } from "./fence/fencedMember";
import { fencedStatus } from "./fence/fencedStatus";
import { watchHostStats } from "./hostStats";
import { agentApi, mayBeRead, probesOf, statusOf, type AgentParts } from "./http/api";
import { healthApp, secureApp } from "./http/apps";
import { openIntentStore, type IntentStore } from "./http/intent";
import { createMetrics, type Metrics } from "./http/metrics";
import { createRecovery } from "./http/recovery";
import { createTransferCheck, type TransferCheck } from "./http/transferCheck";
import { CHECK_ANSWER, CHECK_ARGUMENT, createRenewal, runningSha } from "./http/renewal";
import { createRestoring } from "./http/restore";
import { agentChecker, listenPlain, listenSecure } from "./http/servers";
import { forwardLateClients, letSuccessorOpen } from "./lateClients";
import { createLog, type Log } from "./log";
import { LogWatch } from "./logs/watch";
import { createMember, type MemberOfTopology } from "./memberTopology";
import { endMysqld } from "./mysqld/supervisorClient";
import { printLog } from "./mysqld/printLog";
import { askStatus, askToPublish, comparedWith } from "./peerRequests";
import { createVerification } from "./verify/job";
import { sleep } from "./sleep";
import {
  createAddressCache,
  createPeers,
  systemResolve,
  watchCertificates,
  type CertificateSource,
  type Peers,
} from "./peers";
import { systemClock } from "./ports";
import {
  createFileTarget,
  createKubeTarget,
  createPublisher,
  Holders,
  RouteTeller,
  SERVICE_ACCOUNT,
  tellingProxies,
  type PublishTarget,
} from "./publish";
import { keepLogKeys } from "./dataSwap/keptLogs";
import { finishSwap } from "./dataSwap/swap";
import { watchStalls } from "./stalls";
import { StatementKeeper } from "./statements/keeper";
import { isDiskFull } from "./store/diskFull";
import { openStore, type Store } from "./store/store";
import type { Topology } from "./topology/topology";

/**
 * A leader switches over before its agent restarts. After this time the agent exits even without a new
 * leader.
 */
const RENEW_LIMIT_MS = 8_000;
/**
 * If all processes were signalled together, the supervisor's shutdown notice reaches the agent within this
 * time.
 */
const NOTICE_MS = 2_000;
/**
 * How long proxies get to pause their clients before a switchover. Notifying them takes tens of milliseconds.
 */
const HOLD_MS = 300;
/** The time allowed for a response to be sent before the process exits. */
const ANSWERED_MS = 200;
async function main(): Promise<void> {
  const env = readEnv(process.env);
  const log = createLog({ level: env.logLevel, instance: env.instance });
  const fatal = (error: unknown): never => {
    log.error(
      { error: errorText(error), stack: error instanceof Error ? error.stack : undefined },
      isDiskFull(error)
        ? "the agent is exiting because its disk is full"
        : "the agent is exiting because of an internal error",
    );
    process.exit(70);
  };
  process.on("uncaughtException", fatal);
  process.on("unhandledRejection", fatal);
  await writeClientOptions(env.paths.run, log);
  const exchanged = await finishSwap(env.paths, () => endMysqld(env.paths.supervisorSocket), {
    afterMove: (order) => keepLogKeys(env, order, log),
  });
  if (exchanged) log.warn(exchanged, "swapped the data directory for an in-place restore");
  const store = await openStore(env.paths.agentState, env.instance);
  const intents = await openIntentStore(env.paths.agentState, () => store.durable.clusterId);
  const certificates = await watchCertificates(env.paths.agentTls, log);
  const fence = env.dataless ? undefined : fenceOf(intents.current(), env.instance);
  const end = (): never => process.exit(0);
  if (fence && (await mysqldIsOff(env.paths.supervisorSocket, end)))
    return stayFenced({ env, log, store, intents, certificates }, fence);
  const peers = createPeers({
    self: env.instance,
    certificates,
    addresses: createAddressCache(await systemResolve()),
    port: env.agentPort,
    timeoutMs: env.peerTimeoutMs,
    hostOf: (instance) => hostOf(env, instance),
    log,
  });
  const holders = new Holders(systemClock.now);
  const holdClients = (): Promise<boolean> => holders.hold(HOLD_MS);
  const member = await createMember(env, { store, intents, peers, log, holdClients });
  const { mysql } = member;
  peers.tellPort(() => mysql.snapshot().membersPort);
  const target = await createTarget(env);
  // The supervisor counts the starts of a new bundle, so its response changes only when the agent restarts.
  const [sha256, refused] = await Promise.all([runningSha(), mysql.refusedBundle()]);
  const around = { env, log, store, intents, peers, certificates, holders };
  const insides = wire({ ...around, ...member, target, fatal, sha256, refused });
  await listenPlain(healthApp(probesOf(insides, insides.metrics)), {
    host: env.listen,
    port: env.healthPort,
  });
  const isAgent = agentChecker(() => knownHosts(env, intents));
  const secure = secureApp(agentApi(insides), isAgent);
  const port = { host: env.listen, port: env.agentPort, wires: { isAgent, peers } };
  await startAgent({
    topology: insides.topology,
    recall() {
      const held = intents.current();
      if (held) return insides.onIntent(held);
      // Without its IDs a replica cluster would find no site row about itself, and would open for writes.
      const { clusterId, former } = store.durable;
      if (clusterId !== "") mysql.setSite({ clusterIds: [clusterId, ...former], follows: undefined });
    },
    listen() {
      peers.listen((body, caller) => insides.topology.hear(body, caller));
      return listenSecure(secure, certificates, port);
    },
  });
  watchStalls(log);
  if (!env.dataless) watchLogs(env, { mysql, intents, log });
  const { topology } = insides;
  if (!env.dataless) obeyFence({ instance: env.instance, intent: () => intents.current(), topology, log });
  process.on("SIGTERM", () => void renew(insides.topology, log));
  const { id: memberId, epoch: term } = insides.topology.member();
  log.info({ memberId, term, version: env.version }, "agent started");
}

/** Lists the hosts whose certificates are accepted on port 9443. */
function knownHosts(env: AgentEnv, intents: IntentStore): string[] {
  const members = (intents.current()?.members ?? []).map(({ name }) => name);
  return [env.instance, ...members].map((instance) => hostOf(env, instance));
}

/** Runs the minimal agent of a fenced member instead of the normal agent. See fence/fencedMember.ts. */
async function stayFenced(
  parts: Pick<Parts, "env" | "log" | "store" | "intents" | "certificates">,
  fence: FencedInstance,
): Promise<void> {
  const { env, log, store, intents, certificates } = parts;
  const { instance, version, listen: host } = env;
  const hostStats = watchHostStats(env.paths.data);
  const sha256 = await runningSha();
  const status = (): MemberStatus =>
    fencedStatus({
      instance,
      version,
      durable: store.durable,
      disk: hostStats.disk(),
      bundle: { sha256 },
      fence: fenceOf(intents.current(), instance) ?? fence,
      intent: intents.current(),
      pid: process.pid,
      rssBytes: process.memoryUsage.rss(),
    });
  // The exit is delayed so that the controller receives the response first.
  const unfenced = (): void => {
    log.warn({}, "the instance was unfenced; restarting the agent to start mysqld");
    setTimeout(() => process.exit(0), ANSWERED_MS);
  };
  const ports = { instance, intents, status, unfenced };
  await listenPlain(healthApp(fencedProbes(ports)), { host, port: env.healthPort });
  const secure = secureApp(
    fencedApi(ports),
    agentChecker(() => knownHosts(env, intents)),
  );
  await listenSecure(secure, certificates, { host, port: env.agentPort });
  process.on("SIGTERM", () => process.exit(0));
  log.warn(fence, "the instance is fenced; mysqld stays stopped");
}

/** Prints the logs that `spec.logs` enables, and limits the size of MySQL's logs. */
function watchLogs(
  { cluster, instance, paths }: AgentEnv,
  { mysql, intents, log }: Pick<Parts, "mysql" | "intents" | "log">,
): void {
  new LogWatch({
    wanted: () => intents.current()?.logs,
    mysqld: mysql.about,
    often: mysql.often,
    ownUsers: () => mysql.ownUsers(),
    isBorrowed: (thread, user) => mysql.isBorrowed(thread, user),
    print: (line) => process.stdout.write(`${JSON.stringify(line)}\n`),
    about: { cluster, instance },
    file: path.join(paths.agentState, "logs.json"),
    log,
  }).start();
}

interface Parts extends MemberOfTopology {
  readonly env: AgentEnv;
  readonly log: Log;
  readonly store: Store;
  readonly intents: IntentStore;
  readonly peers: Peers;
  readonly certificates: CertificateSource;
  readonly holders: Holders;
  readonly target: PublishTarget;
  readonly fatal: (error: unknown) => void;
  readonly sha256: string;
  readonly refused?: string;
}

/** Creates the topology and the components that depend on it. */
function wire(parts: Parts): AgentParts & { readonly metrics: Metrics } {
  const { env, log, store, intents, peers, certificates, mysql, target, fatal, sha256, refused } = parts;
  const { holders } = parts;
  const { now } = systemClock;
  const { instance } = env;
  const self = { instance, pod: env.pod, ip: env.podIp, node: env.node };
  const publisher = createPublisher({
    self,
    target,
    log,
    topology: { member: () => topology.member(), readers: () => topology.readers() },
    intent: () => intents.current(),
    now,
    askPeer: (peer, request) => askToPublish(peers, peer, request),
  });
  const proxies = new RouteTeller({
    self,
    now,
    holders,
    intent: () => intents.current(),
    others: () => peers.addresses(),
    topology: {
      member: () => topology.member(),
      canCommit: () => topology.canCommit(),
      readers: () => topology.readers(),
    },
    serves: () => mayBeRead({ topology, intents, mysql }),
  });
  const hostStats = watchHostStats(env.paths.data);
  const about = { instance, version: env.version, sha256, refusedBundle: () => refused };
  const view = { ...about, publisher, certificates, mysql, intents, hostStats, now };
  const metrics = createMetrics({
    status: () => statusOf({ ...view, topology }),
    history: () => topology.history(),
    canCommit: () => topology.canCommit(),
    waiting: () => mysql.snapshot().waiting,
    waits: () => mysql.snapshot().waits,
    certificateEndsAt: () => mysql.snapshot().certificateEndsAt,
  });
  const topology: Topology = parts.createTopology({
    instance,
    store,
    peers,
    publications: tellingProxies(publisher, proxies),
    drainGraceMs: () => target.drainGraceMs(),
    traffic: metrics.traffic,
    intent: () => intents.current(),
    clock: systemClock,
    log,
    fatal,
    async exit(clean) {
      log.info({ clean }, "stopping mysqld and exiting");
      if (clean) await letSuccessorOpen({ topology, now });
      const stopped = mysql.stop({ clean });
      await Promise.all([stopped, forwardLateClients({ ...parts, topology, now })]);
      await publisher.withdraw();
      process.exit(0);
    },
  });
  const onIntent = (intent: Intent): void => takeIntent(intent, { topology, peers, mysql, log });
  const transferCheck = createTransferCheck({ unfinished: () => mysql.unfinished(), now });
  const others = createPersonRequests({ ...parts, topology, transferCheck });
  return { ...view, topology, proxies, onIntent, metrics, transferCheck, ...others };
}

/**
 * Creates the handlers for requests from an administrator or the controller that the topology does not handle
 * itself.
 */
function createPersonRequests(
  parts: Parts & { readonly topology: Topology; readonly transferCheck: TransferCheck },
): Pick<AgentParts, "recovery" | "renewal" | "restoring" | "verification" | "statements"> {
  const { env, log, peers, mysql, topology, sha256, transferCheck } = parts;
  const statements = new StatementKeeper(mysql);
  if (!env.dataless) statements.start();
  return {
    statements,
    recovery: createRecovery({
      topology,
      ask: (instance) => askStatus(peers, instance),
      file: path.join(env.paths.agentState, "recoveries.jsonl"),
      log,
      wall: () => Date.now(),
    }),
    verification: createVerification({
      self: env.instance,
      reader: mysql.tables,
      link: () => mysql.openLink(),
      others: () => comparedWith(env.instance, parts.intents, peers),
      leads: () => topology.canCommit(),
      now: systemClock.now,
    }),
    restoring: createRestoring({ topology, paths: env.paths, log }),
    renewal: createRenewal({
      topology,
      bundle: env.bundle,
      sha256,
      tryBundle: (bundle) => mysql.tryBundle(bundle),
      disarm: () => mysql.watchdog(false),
      exit: () => process.exit(0),
      transferCheck,
      log,
      now: systemClock.now,
    }),
  };
}

function takeIntent(
  intent: Intent,
  { topology, peers, mysql, log }: { topology: Topology; peers: Peers; mysql: Parts["mysql"]; log: Log },
): void {
  const { epoch, generation, members, initialised, stopped, onlineConfig } = intent;
  const { remoteRoot = false, readOnly = false, logs } = intent;
  log.info({ epoch, generation, members, initialised }, "applying the desired state from the controller");
  peers.setInstances(members.map(({ name }) => name));
  mysql.applyOnlineConfig(onlineConfig);
  mysql.setRootAccess({ remote: remoteRoot });
  mysql.setReadOnly(readOnly);
  mysql.setSite({ clusterIds: [intent.clusterId, ...intent.formerClusterIds], follows: intent.site });
  void mysql.setOutput({ json: logs?.json === true, errorsOff: logs?.errorsOff === true });
  mysql.setStopped(stopped === true);
  topology.take(intent);
}

function createTarget(env: AgentEnv): Promise<PublishTarget> {
  if (env.publishDir !== undefined) return createFileTarget(env.publishDir, env.instance);
  const { cluster, namespace, pod, podIp, instance } = env;
  const host = process.env["KUBERNETES_SERVICE_HOST"] ?? "kubernetes.default.svc";
  const port = Number(process.env["KUBERNETES_SERVICE_PORT"] ?? 443);
  const serviceAccount = SERVICE_ACCOUNT;
  const names = { cluster, namespace, pod, podIp, instance };
  return createKubeTarget({ ...names, host, port, serviceAccount, timeoutMs: 1_000 });
}

/**
 * Handles SIGTERM. If only the agent is signalled, it exits to be restarted, after a switchover if it is the
 * leader. If the pod is terminating, the supervisor sends a shutdown notice. A node that shuts down without a
 * drain signals all processes at once, and the agent must then keep running until mysqld has stopped.
 */
async function renew(topology: Topology, log: Log): Promise<void> {
  log.info({}, "received SIGTERM");
  topology.transfer({ reason: "the agent is restarting" });
  const askedAt = performance.now();
  const waits = (ms: number): boolean =>
    ms < NOTICE_MS || (topology.member().mayWrite && ms < RENEW_LIMIT_MS);
  while (waits(performance.now() - askedAt)) {
    if (topology.member().isEnding) return; // The agent will exit once mysqld has stopped.
    await sleep(50);
  }
  log.info({}, "exiting so that the agent can restart; mysqld keeps running");
  process.exit(0);
}

const [, , command, file = ""] = process.argv;
if (process.argv.includes(CHECK_ARGUMENT)) process.stdout.write(`${CHECK_ANSWER}\n`);
else
  (command === "binlog" ? printLog(readEnv(process.env), file) : main()).catch((error: unknown) => {
    process.stderr.write(`the agent failed to start: ${errorText(error)}\n`);
    process.exit(78);
  });
