/**
 * Switches over to the other cluster when `replicaOf` has moved from that cluster to this one. The two specs
 * may be changed in either order, and the switchover starts when they agree.
 */
import { switchoverDenial } from "../../api/kinds/access";
import { depositionOf } from "../../api/kinds/deposed";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { clusterRef, leaderOf, ownLeader, type Place } from "../run/otherCluster";
import { checkDivergence } from "./divergence";
import { keepFar } from "./far";
import { handOver, whyNotOver } from "./handOver";
import { returnWriter } from "./return";
import { otherOf } from "./other";
import { deposeIfReplaced, establishRole, recordRole } from "./role";

/** Runs after the members reconciler. */
export async function moveWriter(context: Context): Promise<Partial<Observed>> {
  const { cluster, members, observed } = context;
  const { leader } = members;
  if (!leader) return {};
  if (leader.site) await recordRole(context, leader.site);
  if (depositionOf(cluster)) return returnWriter(context);
  if (leader.site?.phase === "unconfirmed") return establishRole(context, leader.name, leader.site);
  return observed.site?.followed.isFar === true ? keepFar(context) : keepNear(context, leader);
}

async function keepNear(context: Context, leader: MemberStatus): Promise<Partial<Observed>> {
  const { cluster, initialised, observed } = context;
  const place = cluster.spec.replicaOf && otherOf(cluster);
  const { clusterId } = observed.site?.followed ?? {};
  if (!place || clusterId === undefined || !initialised) return {};
  return isWriter(leader) ? give(context, leader, { ...place, clusterId }) : checkDivergence(context, leader);
}

const isWriter = ({ site }: MemberStatus): boolean => site === undefined || site.phase === "writes";

async function give(
  context: Context,
  leader: MemberStatus,
  { clusterId, ...place }: Place & { readonly clusterId: string },
): Promise<Partial<Observed>> {
  const { name, namespace } = place;
  const other = await context.kube.get<MySQLCluster>(clusterRef(place));
  if (!other)
    return { siteChange: `Cannot switch over to cluster ${namespace}/${name} because it does not exist.` };
  const denial = switchoverDenial(context.cluster, other);
  if (denial) return { siteChange: `The switchover is waiting for ${denial.waitsFor}.` };
  const { state = "Writing" } = other.status?.replicaOf ?? {};
  if (state === "Writing" && (await deposeIfReplaced(context, leader))) return {};
  const obstacle = whyNotYet(context, place, other);
  if (obstacle !== undefined) return { siteChange: obstacle };
  const where = `${namespace}/${name}`;
  const own = ownLeader(context, leader.name);
  const to = await leaderOf(context, place, other.status?.primary);
  if (!own || !to)
    return { siteChange: `The switchover to ${where} is waiting for both clusters to have a primary.` };
  const outcome = await handOver(own, { leader: to, clusterId });
  const siteChange = whyNotOver(outcome, where);
  return siteChange === undefined ? {} : { siteChange };
}

/** Returns a status message, or undefined if both specs request the switchover. */
function whyNotYet({ name: c, namespace }: Context, place: Place, other: MySQLCluster): string | undefined {
  const where = `${place.namespace}/${place.name}`;
  const { cluster: followed, namespace: there = place.namespace } = other.spec.replicaOf ?? {};
  if (followed === c && there === namespace)
    return `${where} is still configured as a replica of this cluster. To switch over to it, remove its spec.replicaOf.`;
  return other.status?.replicaOf?.source === `${namespace}/${c}`
    ? undefined
    : `${where} does not replicate from this cluster, so this cluster remains a writer. To switch over, make ${where} its replica first. To discard the data here instead, delete this cluster and its volumes and create it again.`;
}
