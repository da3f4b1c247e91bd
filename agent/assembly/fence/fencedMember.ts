/**
 * The agent of a fenced member, which only reports its status and accepts intents. It exits as soon as it is
 * unfenced. The supervisor then restarts it, and the member rejoins as it would after any outage.
 */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { ROUTE_LONG_POLL_MS, type AgentRoute } from "../../../api/wire/route";
import type { AgentApi, AgentHealthEndpoints } from "../../http/apps";
import type { IntentStore } from "../../http/intent";
import { createAgentMetrics } from "../../http/metrics";
import { redactMemberStatus } from "../../http/status";
import { SupervisorClient } from "../../mysqld/lifecycle/supervisorClient";
import { EMPTY_MEMBER_HISTORY } from "../../topology/history";
import { sleep } from "../../runtime/sleep";
import { findInstanceFence } from "./fence";

export interface FencedAgentDependencies {
  readonly instance: string;
  readonly intents: IntentStore;
  readonly status: () => MemberStatus;
  readonly onUnfenced: () => void;
}

const REASON = "the instance is fenced; unfence it first";
const refused = { status: 409, reason: REASON } as const;

export function createFencedAgentApi({
  instance,
  intents,
  status,
  onUnfenced,
}: FencedAgentDependencies): AgentApi {
  return {
    status,
    intentGeneration: () => intents.current()?.generation ?? 0,
    async putIntent(body) {
      const result = await intents.put(body);
      if (result.accepted && findInstanceFence(intents.current(), instance) === undefined) onUnfenced();
      return result;
    },
    membersPort: () => undefined,
    // Peers must treat this member as unavailable.
    handlePeerMessage: () => ({ status: 503, reason: REASON }),
    switchover: () => ({ accepted: false, reason: REASON }),
    publish: async () => ({ result: "unreachable", reason: REASON }),
    readPrimaryAddresses: async () => refused,
    listAccountHosts: async () => refused,
    drainForwardedConnections: async () => refused,
    probeService: async () => refused,
    countConnections: async () => refused,
    drainConnections: async () => refused,
    recover: async () => refused,
    restore: async () => refused,
    handleSiteCommand: async () => refused,
    rebuild: () => refused,
    verify: () => refused,
    testDisk: () => undefined,
    checksum: async () => refused,
    checksumTables: async () => refused,
    upgradeAgent: async () => refused,
    findRemovedFeatures: async () => refused,
    topStatements: async () => refused,
    statementExample: async () => refused,
    listSessions: async () => refused,
    killSessions: async () => refused,
    reportStaleness: () => refused,
    listWithdrawals: async () => refused,
    accounts: () => ({ isComplete: false, users: [], databases: [] }),
    putAccounts: () => refused,
    inspectAccounts: () => Promise.resolve(refused),
    putPasswords: () => refused,
  };
}

export function createFencedProbes({
  status,
}: Pick<FencedAgentDependencies, "status">): AgentHealthEndpoints {
  const no = (): boolean => false;
  const metrics = createAgentMetrics({
    status,
    history: () => EMPTY_MEMBER_HISTORY,
    canCommit: no,
    waitingCommits: () => undefined,
  });
  return {
    isLive: () => true, // Kubernetes must not restart the container while someone works on the files.
    isReady: no,
    isPrimary: no,
    servesReads: no,
    pollRoute: (after) => buildFencedRoute(status(), after),
    status: () => redactMemberStatus(status()),
    metrics: () => metrics.text(),
    metricsContentType: metrics.contentType,
  };
}

/** A fenced member accepts no clients and knows nothing about the other members. */
async function buildFencedRoute(status: MemberStatus, after: string | undefined): Promise<AgentRoute> {
  const { name: instance, clusterId = "", formerClusterIds = [], term } = status;
  const tag = `fenced-${term}`;
  if (after === tag) await sleep(ROUTE_LONG_POLL_MS);
  const nobody = { leads: false, serves: false, ip: "", others: [] };
  return { tag, instance, clusterId, formerClusterIds, term, ...nobody };
}

/**
 * Checks that no mysqld is running. If one is, the normal agent must first stop it cleanly. Otherwise the
 * connection to the supervisor stays open, and `onShutdown` is called when the pod terminates.
 */
export async function checkMysqldStopped(socket: string, onShutdown: () => void): Promise<boolean> {
  const ignore = (): void => undefined;
  const client = new SupervisorClient(socket, { onExit: ignore, onShutdown, onLost: onShutdown });
  const { pid } = await client.request({ do: "state" });
  if (pid === undefined) return true;
  client.close();
  return false;
}
