/**
 * Determines whether a replica cluster's source is really lost, and which data a forced promotion may lose.
 */
import { accessDenial, qualifiedName } from "../../api/kinds/access";
import { membersOf } from "../../api/kinds/members";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { countGtid, formatGtidSet, parseGtidSet, subtractGtid } from "../../api/mysql/gtid";
import { farIn } from "../../api/kinds/outside";
import type { SiteAnswer } from "../../api/wire/site";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { formatCount } from "../../lib/formatCount";
import { openMembers } from "../cluster/members/leadership";
import { clusterIdsOf } from "../cluster/siteRole";
import type { Context } from "../run/context";
import { agentOf, clusterRef, ownLeader, type Place } from "../run/otherCluster";

export interface OtherNow {
  /** Absent if the source was deleted or is in another Kubernetes cluster. */
  readonly cluster?: MySQLCluster;
  /** The current status of the source's members that responded. */
  readonly answers: readonly MemberStatus[];
  /** Set for a source in another Kubernetes cluster. Empty if its primary did not respond. */
  readonly far?: Partial<SiteAnswer>;
}

export async function askFarSite(context: Context, leader: MemberStatus | undefined): Promise<OtherNow> {
  const { name, followed } = context.observed.site ?? {};
  if (!farIn(name)) return { answers: [] };
  const own = followed?.isFar === true && leader ? ownLeader(context, leader.name) : undefined;
  const far = await own?.order({ do: "far", gtids: "", forMs: 0 }).catch(() => undefined);
  return { answers: [], far: far ?? {} };
}

/**
 * Queries the agents directly, because the source's status may be stale. No agent is contacted unless the
 * source trusts this namespace.
 */
export async function askOther(context: Context, place: Place): Promise<OtherNow> {
  const cluster = await context.kube.get<MySQLCluster>(clusterRef(place));
  if (!cluster) return { answers: [] };
  if (accessDenial(context.cluster, "replicate", cluster)) return { cluster, answers: [] };
  const ask = async (name: string): Promise<MemberStatus[]> => {
    const agent = await agentOf(context, place, name);
    return agent
      ? context.agents.status(...agent).then(
          (status) => [status],
          () => [],
        )
      : [];
  };
  const answers = await Promise.all(membersOf(cluster).map(({ name }) => ask(name)));
  return { cluster, answers: answers.flat() };
}

/**
 * Returns why a forced promotion is rejected, as complete sentences, or undefined if it may proceed. `writer`
 * is the ID of the cluster that this one replicates from. Pure.
 */
export function whyNotLost(
  { cluster, answers, far }: OtherNow,
  { own, writer }: { readonly own: MySQLCluster; readonly writer: string },
): string | undefined {
  if (!cluster) return whyFarNotLost(far);
  const where = qualifiedName(cluster);
  const denial = accessDenial(own, "replicate", cluster);
  if (denial) return `${denial.cause}, so it could not be made read-only. ${denial.remedy}`;
  if (!clusterIdsOf(cluster).includes(writer))
    return `This cluster's data comes from cluster ID ${writer}, but ${where} has a different ID. Set spec.replicaOf to the original source, or delete ${where}.`;
  const [open] = openMembers(answers);
  const phase = open?.site?.phase ?? "writes";
  return open === undefined || phase === "follows" || phase === "returns" || phase === "unconfirmed"
    ? undefined
    : `${where} is reachable, and its primary ${open.name} accepts writes. Use a planned promotion, which loses no data, or stop ${where} first.`;
}

const whyFarNotLost = (far: OtherNow["far"]): string | undefined =>
  far?.status?.phase === "writes"
    ? "The source cluster is reachable and accepts writes. Use a planned promotion, which loses no data, or stop the source first."
    : undefined;

const NAMED_MAX = 200;

/**
 * Describes the transactions that this cluster is missing, and what happens to them if the source comes back.
 * Pure.
 */
export function lossOf(own: MemberStatus, { cluster, answers, far }: OtherNow, now: Date): string {
  const { hasUntil, missingGtids } = own.site ?? {};
  const seconds = Math.max(0, Math.round((now.getTime() - Date.parse(hasUntil ?? "")) / 1_000));
  const since =
    hasUntil === undefined
      ? "any transactions that the source committed after the last one that was replicated, whose time is unknown."
      : `any transactions that the source committed after ${hasUntil} (${seconds} s ago).`;
  const told = [...answers, ...(cluster?.status?.members ?? [])].map(({ executed = "" }) => executed);
  const missing = subtractGtid(
    parseGtidSet([...told, far?.gtids, missingGtids].join(",")),
    parseGtidSet(own.executed ?? ""),
  );
  const text = formatGtidSet(missing);
  const named = text.length > NAMED_MAX ? `${text.slice(0, NAMED_MAX)}…` : text;
  const known =
    missing.size === 0
      ? ""
      : ` Known to be missing: ${formatCount(countGtid(missing), "transaction")} (${named}).`;
  return `${since}${known}${describeApplierError(own)}${(cluster ?? far) ? COST : ""}${far ? UNSEEN : ""}`;
}

const describeApplierError = ({ site }: MemberStatus): string =>
  site?.hasApplierError === true ? ` Replication stopped because ${site.problem}.` : "";

const COST =
  " If the source comes back, it saves those transactions to a file and rolls them back. If they contain more than row changes, it clones this cluster instead.";
const UNSEEN =
  " The source may accept writes until its replication link reaches this cluster, so keep clients away from it.";
