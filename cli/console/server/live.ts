/**
 * Reads live metrics from the agents through the API server's pod proxy, falling back to the cluster status.
 */
import { parseDurationMs } from "../../../api/kinds/duration";
import type { MySQLCluster, MySQLClusterStatusMembersItem } from "../../../api/kinds/mysqlcluster";
import { names } from "../../../api/kinds/names";
import { parseQuantity } from "../../../api/kinds/quantity";
import { countGtid, parseGtidSet } from "../../../api/mysql/gtid";
import { HEALTH_PORT } from "../../../api/wire/agent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { isRefusal } from "../../../kube/errors";
import { failureOf } from "../../plugin/frame/failure";
import type { Api } from "../../plugin/frame/verb";
import type { Live, LiveMember } from "../model/wire";

/** Requests hang if a network policy blocks the API server. */
const AGENT_MS = 2_000;

const NO_RIGHT =
  "You do not have permission to get pods/proxy, so commit metrics are unavailable. Lag and volume usage come from the cluster status, which is a few seconds old.";

export async function liveOf(api: Api, cluster: MySQLCluster, nowMs: number): Promise<Live> {
  const members = cluster.status?.members ?? [];
  const errors: unknown[] = [];
  const each = members.map(async (member): Promise<LiveMember> => {
    try {
      return await askedOf(api, cluster.metadata.namespace, member.name);
    } catch (error) {
      errors.push(error);
      return toldOf(member);
    }
  });
  const all = await Promise.all(each);
  return { atMs: nowMs, members: all, ...narrowedBy(errors, members.length) };
}

function narrowedBy(errors: readonly unknown[], count: number): Pick<Live, "narrowed"> {
  if (errors.some(isRefusal)) return { narrowed: NO_RIGHT };
  if (errors.length === 0 || errors.length < count) return {};
  return { narrowed: `No agent is reachable through the API server: ${failureOf(errors[0]).message}` };
}

async function askedOf(api: Api, namespace: string, name: string): Promise<LiveMember> {
  const agent = `/api/v1/namespaces/${namespace}/pods/${names.pod(name)}:${HEALTH_PORT}/proxy`;
  const { role, executed, lagMs, disk } = (await api.read(
    `${agent}/status`,
    AGENT_MS,
  )) as Partial<MemberStatus>;
  const metrics = role === "primary" ? await api.text(`${agent}/metrics`, AGENT_MS).catch(() => "") : "";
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
    ...(count !== undefined && seconds !== undefined && { waits: { count, seconds } }),
    ...(executed !== undefined && { commits: countGtid(parseGtidSet(executed)) }),
    ...(disk && { disk: { freeBytes: disk.freeBytes, totalBytes: disk.totalBytes } }),
  };
}

/** An older controller may write values that are not valid durations or quantities. */
function known<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

export function toldOf({ name, role, lag, disk }: MySQLClusterStatusMembersItem): LiveMember {
  const { free, total } = disk ?? {};
  return {
    name,
    role,
    lagMs: lag === undefined ? undefined : known(() => parseDurationMs(lag)),
    disk:
      free === undefined || total === undefined
        ? undefined
        : known(() => ({ freeBytes: parseQuantity(free), totalBytes: parseQuantity(total) })),
  };
}
