/** Creates a member's mysqld together with the topology that controls it. */
import { ADMIN_PORT } from "../api/wire/agent";
import { hostOf, type AgentEnv } from "./env";
import { createGroupMysqld } from "./groupReplication";
import { GROUP_OPTIONS } from "./groupReplication/sql";
import { createGroupTopology, type GroupOptions } from "./groupTopology/topology";
import { createMemberMysqld, mysqlOptions, type MysqldSurroundings } from "./memberMysqld";
import { createRaftTopology, type RaftOptions } from "./raftTopology/topology";
import type { MemberMysqld } from "./replication/control";
import type { Topology } from "./topology/topology";

/** The dependencies that all topologies share. */
type Around = Omit<RaftOptions & GroupOptions, "mysql" | "mysqld" | "dataless" | "addressOf" | "tls" | "ip">;

export interface MemberOfTopology {
  readonly mysql: MemberMysqld;
  createTopology(around: Around): Topology;
}

/** To support another topology, add a branch here. */
export async function createMember(env: AgentEnv, near: MysqldSurroundings): Promise<MemberOfTopology> {
  if (env.topology === "group") return createGroupMember(env, near);
  const mysql = await createMemberMysqld(env, near);
  const { dataless } = env;
  return { mysql, createTopology: (around) => createRaftTopology({ ...around, mysql, dataless }) };
}

async function createGroupMember(env: AgentEnv, near: MysqldSurroundings): Promise<MemberOfTopology> {
  const mysqld = createGroupMysqld({
    ...(await mysqlOptions(env, near)),
    config: GROUP_OPTIONS,
    // mysqld exits after a clone only if it knows of a parent process. Otherwise the clone would stay
    // unfinished.
    environment: { MYSQLD_PARENT_PID: String(process.ppid) },
  });
  const addressOf = (instance: string): string => `${hostOf(env, instance)}:${ADMIN_PORT}`;
  const place = { addressOf, tls: env.paths.agentTls, ip: env.podIp };
  return { mysql: mysqld, createTopology: (around) => createGroupTopology({ ...around, ...place, mysqld }) };
}
