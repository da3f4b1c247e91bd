import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { parseWireMessage, type GenericSchema, type InferMessage } from "../../../api/wire/schema";
import {
  KILL_RESPONSE_SCHEMA,
  SESSION_LIST_SCHEMA,
  SESSIONS_PATH,
  type KillRequest,
  type KillResponse,
  type SessionList,
} from "../../../api/wire/sessions";
import { callAgentViaExec, type ClusterMemberRef } from "../framework/agent";
import type { CommandInvocation } from "../framework/command";
import { CliError } from "../framework/errors";
import { selectSqlSessionTarget } from "../sql/session";
import { extractAgentErrorReason } from "../top/page";

type Caller = Pick<CommandInvocation, "host" | "globalFlags" | "connect">;

/** Selects the primary unless an instance is named. @throws CliError */
export function selectMember(cluster: MySQLCluster, requested?: string): ClusterMemberRef {
  const { instance } = selectSqlSessionTarget(cluster, { instance: requested });
  const { name, namespace = "default" } = cluster.metadata;
  return { cluster: name, namespace, instance };
}

/** @throws CliError */
export const fetchSessions = (call: Caller, member: ClusterMemberRef): Promise<SessionList> =>
  request(call, member, SESSION_LIST_SCHEMA);

/** @throws CliError */
export const killSessions = (
  call: Caller,
  member: ClusterMemberRef,
  body: KillRequest,
): Promise<KillResponse> => request(call, member, KILL_RESPONSE_SCHEMA, body);

async function request<Schema extends GenericSchema>(
  call: Caller,
  member: ClusterMemberRef,
  schema: Schema,
  body?: KillRequest,
): Promise<InferMessage<Schema>> {
  const response = await callAgentViaExec(call, member, { path: SESSIONS_PATH, body });
  const reason = extractAgentErrorReason(response);
  if (reason !== undefined)
    throw new CliError(`cannot ${body ? "kill" : "list"} the sessions of ${member.instance}: ${reason}`);
  const message = parseWireMessage(schema, response);
  if (typeof message === "string")
    throw new CliError(`unexpected response from the agent of ${member.instance}: ${message}`);
  return message;
}
