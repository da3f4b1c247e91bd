/** Configures the member's mysqld from the environment. A witness has no mysqld. */
import * as path from "node:path";
import { instanceOfMember } from "../api/kinds/names";
import { readsScrypt } from "../api/wire/earlierReleases";
import { POD_PATHS } from "../api/wire/paths";
import { encryptionOf, hostOf, type AgentEnv } from "./env";
import type { IntentStore } from "./http/intent";
import type { Log } from "./log";
import { askStatus } from "./peerRequests";
import type { Peers } from "./peers";
import { cachedSecrets, createMysql, readBootId, type Mysql } from "./replication";
import { createWitnessMysql } from "./replication/witness";
import type { Store } from "./store/store";

export interface MysqldSurroundings {
  readonly store: Store;
  readonly intents: IntentStore;
  readonly peers: Peers;
  readonly log: Log;
  /** Pauses clients at the proxies before a switchover. */
  readonly holdClients: () => Promise<boolean>;
}

export async function createMemberMysqld(env: AgentEnv, around: MysqldSurroundings): Promise<Mysql> {
  if (!env.dataless) return createMysql(await mysqlOptions(env, around));
  const { log } = around;
  const { supervisorSocket } = env.paths;
  return createWitnessMysql({ supervisorSocket, log: (text, fields) => log.info(fields ?? {}, text) });
}

export async function mysqlOptions(
  env: AgentEnv,
  { store, intents, peers, log, holdClients }: MysqldSurroundings,
): Promise<Parameters<typeof createMysql>[0]> {
  const { paths } = env;
  const portOf = (member: string): number => peers.mysqldPort(instanceOfMember(member)) ?? env.mysqlPort;
  return {
    memberId: store.durable.memberId,
    paths: {
      datadir: paths.datadir,
      run: paths.run,
      socket: paths.mysqlSocket,
      supervisorSocket: paths.supervisorSocket,
      discarded: paths.discarded,
      userConfig: path.join(paths.config, "my.cnf"),
      serverTls: paths.tls,
      agentTls: paths.agentTls,
    },
    command: env.mysqld,
    isOutsidePod: paths.config !== POD_PATHS.config,
    serverId: env.serverId,
    port: env.mysqlPort,
    bindAddress: env.listen ?? "*",
    reportHost: hostOf(env, env.instance),
    address: env.podIp,
    bootId: await readBootId(),
    durability: env.durability,
    rootHosts: ["localhost"],
    resolve: (member) => ({ host: hostOf(env, instanceOfMember(member)), port: portOf(member) }),
    locate: (member) => ({ host: peers.mysqldHost(instanceOfMember(member)), port: portOf(member) }),
    heardAt: (member) => peers.heardAt(member),
    isTaken: (member, address) => peers.isTaken(member, address),
    secrets: cachedSecrets(paths.secrets),
    encryption: encryptionOf(env, () => intents.current()?.keyRotation),
    clusterUuids() {
      const { clusterId, former, knownUuids, serverUuids } = store.durable;
      return [...new Set([clusterId, ...former, ...knownUuids, ...serverUuids])];
    },
    othersReadScrypt: () => othersReadScrypt(env.instance, intents, peers),
    host: store,
    holdClients,
    log: (text, fields) => log.info(fields ?? {}, text),
  };
}

async function othersReadScrypt(self: string, intents: IntentStore, peers: Peers): Promise<boolean> {
  const others = intents.current()?.members.filter(({ name }) => name !== self);
  if (others === undefined) return false;
  const read = others.map(async ({ name }) => readsScrypt(await askStatus(peers, name)));
  return (await Promise.all(read).catch(() => [false])).every(Boolean);
}
