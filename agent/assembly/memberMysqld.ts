/** Configures the member's mysqld from the environment. A witness has no mysqld. */
import { availableParallelism } from "node:os";
import * as path from "node:path";
import { getInstanceName } from "../../api/kinds/names";
import { MYSQL_ADMIN_PORT } from "../../api/wire/agent";
import { POD_PATHS } from "../../api/wire/paths";
import { buildEncryptionOptions, getPeerHost, type AgentEnv } from "../runtime/env";
import { readReplicationBlocker } from "../diagnostics/sessions/replicationBlocker";
import type { IntentStore } from "../http/intent";
import type { AgentLogger } from "../runtime/log";
import type { PrimaryServicePort } from "../mysqld/options";
import { MemberPositionTracker } from "../mysqld/storage/memberPositions";
import { fetchPeerStatus } from "./peerRequests";
import type { PeerNetwork } from "../peers";
import { createCachedSecretsReader, createRaftMysqld, readBootId, type RaftMysqld } from "../raft/mysqld";
import { createWitnessMysqldStub } from "../raft/mysqld/witness";
import type { AgentStateStore } from "../store/store";

export interface MemberMysqldDependencies {
  readonly store: AgentStateStore;
  readonly intents: IntentStore;
  readonly peers: PeerNetwork;
  readonly log: AgentLogger;
  /** Pauses clients at the proxies before a switchover. */
  readonly holdClients: () => Promise<boolean>;
  readonly primaryService: PrimaryServicePort;
}

export async function createMemberMysqld(
  env: AgentEnv,
  dependencies: MemberMysqldDependencies,
): Promise<RaftMysqld> {
  if (!env.dataless) return createRaftMysqld(await buildMemberMysqlOptions(env, dependencies));
  const { log } = dependencies;
  const { supervisorSocket } = env.paths;
  return createWitnessMysqldStub({ supervisorSocket, log: (text, fields) => log.info(fields ?? {}, text) });
}

export async function buildMemberMysqlOptions(
  env: AgentEnv,
  { store, intents, peers, log, holdClients, primaryService }: MemberMysqldDependencies,
): Promise<Parameters<typeof createRaftMysqld>[0]> {
  const { paths } = env;
  const getPort = (member: string): number => peers.mysqldPort(getInstanceName(member)) ?? env.mysqlPort;
  const getIntendedRole = (instance: string) =>
    intents.current()?.members.find(({ name }) => name === instance)?.role;
  const positions = new MemberPositionTracker(
    env.instance,
    (name) => fetchPeerStatus(peers, name),
    () => performance.now(),
  );
  return {
    memberId: store.durable.memberId,
    cluster: `${env.cluster} -n ${env.namespace}`,
    paths: {
      datadir: paths.datadir,
      runDirectory: paths.runDirectory,
      socket: paths.mysqlSocket,
      supervisorSocket: paths.supervisorSocket,
      discardedDirectory: paths.discardedDirectory,
      userConfig: path.join(paths.config, "my.cnf"),
      serverTls: paths.tls,
      agentTls: paths.agentTls,
    },
    command: env.mysqldCommand,
    isOutsidePod: paths.config !== POD_PATHS.config,
    cpuCount: availableParallelism(),
    serverId: env.serverId,
    port: env.mysqlPort,
    adminPort: MYSQL_ADMIN_PORT,
    bindAddress: env.listenAddress ?? "*",
    reportHost: getPeerHost(env, env.instance),
    address: env.podIp,
    node: env.node,
    podUid: env.podUid,
    bootId: await readBootId(),
    prefersRelaxedDurability: () =>
      intents.current()?.durability === "process" || getIntendedRole(env.instance) === "learner",
    rootHosts: ["localhost"],
    resolveHostname: (member) => ({ host: getPeerHost(env, getInstanceName(member)), port: getPort(member) }),
    resolveAddress: (member) => ({ host: peers.mysqldHost(getInstanceName(member)), port: getPort(member) }),
    getLastAddress: (member) => peers.getLastAddress(member),
    isAddressReassigned: (member, address) => peers.isAddressReused(member, address),
    secrets: createCachedSecretsReader(paths.secrets),
    encryption: buildEncryptionOptions(env, () => intents.current()?.keyRotation),
    clusterUuids() {
      const { clusterId, formerClusterIds, knownUuids, serverUuids } = store.durable;
      return [...new Set([clusterId, ...formerClusterIds, ...knownUuids, ...serverUuids])];
    },
    isIntendedVoter: () => getIntendedRole(env.instance) === "voter",
    isIntendedLearner: (member) => getIntendedRole(getInstanceName(member)) === "learner",
    getRequiredDonor: () => intents.current()?.donors?.[env.instance],
    fetchPeerStatus: (member) => fetchPeerStatus(peers, getInstanceName(member)),
    fetchOtherMemberStatuses() {
      const { members = [] } = intents.current() ?? {};
      const others = members.filter(({ name, role }) => name !== env.instance && role !== "witness");
      return Promise.all(others.map(({ name }) => fetchPeerStatus(peers, name)));
    },
    restrictsBinlogClients() {
      const intent = intents.current();
      return intent && env.topology !== "group" && intent.lossy === undefined;
    },
    getSuspectPages: () => intents.current()?.suspectPages,
    getLimits: () => intents.current(),
    readConsumerPositions: (own) => positions.read(own, intents.current()),
    readReplicationBlocker,
    hostState: store,
    holdClients,
    primaryService,
    log: (text, fields) => log.info(fields ?? {}, text),
  };
}
