/**
 * Reads live metrics from the agents through the API server's pod proxy, falling back to the cluster status.
 */
import { parseDurationMs } from "../../../api/kinds/duration";
import type { MySQLCluster, MySQLClusterStatusMembersItem } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { parseQuantity } from "../../../api/kinds/quantity";
import { countGtids, parseGtidSet } from "../../../api/mysql/gtid";
import { AGENT_HEALTH_PORT } from "../../../api/wire/agent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { isForbiddenError } from "../../../lib/kube/errors";
import { toCliError } from "../../plugin/framework/errors";
import type { CliKubeClient } from "../../plugin/framework/command";
import type { LiveClusterMetrics, LiveMemberMetrics } from "../model/wire";

/** Requests hang if a network policy blocks the API server. */
const AGENT_TIMEOUT_MS = 2_000;

const NO_PROXY_PERMISSION_MESSAGE =
  "You do not have permission to get pods/proxy, so commit metrics are unavailable. Lag and volume usage come from the cluster status, which is a few seconds old.";

export async function fetchLiveMetrics(
  api: CliKubeClient,
  cluster: MySQLCluster,
  nowMs: number,
): Promise<LiveClusterMetrics> {
  const members = cluster.status?.members ?? [];
  const errors: unknown[] = [];
  const each = members.map(async (member): Promise<LiveMemberMetrics> => {
    try {
      return await fetchAgentMetrics(api, cluster.metadata.namespace, member.name);
    } catch (error) {
      errors.push(error);
      return readMetricsFromMemberStatus(member);
    }
  });
  const all = await Promise.all(each);
  return { atMs: nowMs, members: all, ...describeMissingMetrics(errors, members.length) };
}

function describeMissingMetrics(
  errors: readonly unknown[],
  count: number,
): Pick<LiveClusterMetrics, "limitationNotice"> {
  if (errors.some(isForbiddenError)) return { limitationNotice: NO_PROXY_PERMISSION_MESSAGE };
  if (errors.length === 0 || errors.length < count) return {};
  return {
    limitationNotice: `No agent is reachable through the API server: ${toCliError(errors[0]).message}`,
  };
}

async function fetchAgentMetrics(
  api: CliKubeClient,
  namespace: string,
  name: string,
): Promise<LiveMemberMetrics> {
  const agent = `/api/v1/namespaces/${namespace}/pods/${resourceNames.pod(name)}:${AGENT_HEALTH_PORT}/proxy`;
  const { role, executed, lagMs, disk } = (await api.read(
    `${agent}/status`,
    AGENT_TIMEOUT_MS,
  )) as Partial<MemberStatus>;
  const metrics =
    role === "primary" ? await api.readText(`${agent}/metrics`, AGENT_TIMEOUT_MS).catch(() => "") : "";
  const metric = (name: string): number | undefined => {
    const [, value] = new RegExp(`^porpoise_${name} ([\\d.e+-]+)$`, "m").exec(metrics) ?? [];
    return value === undefined ? undefined : Number(value);
  };
  const [count, seconds] = [
    metric("acknowledgement_waits_total"),
    metric("acknowledgement_wait_seconds_total"),
  ];
  return {
    name,
    role,
    lagMs,
    ...(count !== undefined && seconds !== undefined && { acknowledgementWaits: { count, seconds } }),
    ...(executed !== undefined && { commits: countGtids(parseGtidSet(executed)) }),
    ...(disk && { disk: { freeBytes: disk.freeBytes, totalBytes: disk.totalBytes } }),
  };
}

/** An older controller may write values that are not valid durations or quantities. */
function tryParse<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

export function readMetricsFromMemberStatus({
  name,
  role,
  lag,
  disk,
}: MySQLClusterStatusMembersItem): LiveMemberMetrics {
  const { free, total } = disk ?? {};
  return {
    name,
    role,
    lagMs: lag === undefined ? undefined : tryParse(() => parseDurationMs(lag)),
    disk:
      free === undefined || total === undefined
        ? undefined
        : tryParse(() => ({ freeBytes: parseQuantity(free), totalBytes: parseQuantity(total) })),
  };
}
