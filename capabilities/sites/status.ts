/** Builds `status.replicaOf` and the conditions of a replica cluster. Pure. */
import { depositionOf } from "../../api/kinds/deposed";
import { isByArchive, isFar, isOutsideName, movesIn } from "../../api/kinds/outside";
import { siteDelayMs } from "../../api/kinds/siteDelay";
import { countGtid, parseGtidSet, subtractGtid } from "../../api/mysql/gtid";
import type { SiteStatus } from "../../api/wire/site";
import { formatCount } from "../../lib/formatCount";
import { lagMaxMs } from "../cluster/cluster";
import { bad, stuck, type Facts, type Finding, type Status } from "../run/status/facts";

type ReplicaOf = NonNullable<Status["replicaOf"]>;

/** Omits `replicaOf` if the cluster is not a replica and is not configured to become one. */
export function status(facts: Facts): Partial<Status> {
  const { cluster, members } = facts;
  const own = members.leader?.site;
  const follows = own === undefined ? mayStillFollow(facts) : own.phase !== "writes";
  if (cluster.spec.replicaOf === undefined && !follows && !depositionOf(cluster)) return {};
  const missing = missingIn(facts);
  const source = sourceOf(facts);
  const { differs } = facts.observed.secrets ?? {};
  const message = messageOf(facts, missing);
  return {
    replicaOf: {
      state: stateOf(facts, missing),
      ...(source !== undefined && { source }),
      ...lagIn(own),
      ...givenUpIn(facts),
      ...(differs !== undefined && { secrets: differs }),
      ...(message !== undefined && { message: message.slice(0, 1_000) }),
    },
  };
}

/**
 * Used while no primary reports the site's role. This status keeps the link running (sourceCluster.ts).
 * Without the link, the row that names this cluster as the writer would never arrive, and neither cluster
 * would accept writes.
 */
const mayStillFollow = ({ cluster, members, observed }: Facts): boolean =>
  cluster.status?.replicaOf !== undefined && (members.leader === undefined || observed.site !== undefined);

const sourceOf = ({ cluster, observed }: Facts): string | undefined =>
  observed.site?.name ?? cluster.status?.replicaOf?.source;

const lagIn = (own: SiteStatus | undefined): Pick<ReplicaOf, "lag"> =>
  own?.lagMs === undefined ? {} : { lag: `${own.lagMs}ms` };

/**
 * Keeps the last value while there is no primary to report it, and while the data from before a clone is
 * retained.
 */
function givenUpIn({ cluster, members: { leader }, observed }: Facts): Pick<ReplicaOf, "givenUp"> {
  const { givenUp: before } = cluster.status?.replicaOf ?? {};
  const { phase, problem, givenUp: told } = leader?.site ?? {};
  const ofCopy = phase === "returns" && problem !== undefined ? problem : before;
  const givenUp = observed.exchange?.follows ? ofCopy : leader ? told : before;
  return givenUp === undefined ? {} : { givenUp: givenUp.slice(0, 1_000) };
}

function stateOf(facts: Facts, missing: number): ReplicaOf["state"] {
  const { members, observed } = facts;
  const own = members.leader?.site;
  if (own === undefined) return "Waiting";
  if (observed.siteFault !== undefined && own.phase !== "writes") return "Stalled";
  if (own.phase === "unconfirmed") return "Waiting";
  if (own.phase === "returns") return own.problem === undefined ? "Returning" : "Stalled";
  if (own.phase === "writes") return "Writing";
  if (own.phase !== "follows") return "HandingOver";
  return followerState(facts, own, missing);
}

function followerState({ cluster, observed }: Facts, own: SiteStatus, missing: number): ReplicaOf["state"] {
  // The cluster is about to become the writer. No watch event signals that, and this state is polled.
  if (cluster.spec.replicaOf === undefined) return "Waiting";
  if (observed.site?.waitsFor !== undefined && own.problem === undefined) return "Waiting";
  if (own.isCurrent === true && missing === 0) return "Following";
  return own.problem === undefined ? "CatchingUp" : "Stalled";
}

/** Compares this cluster with the GTID set that the source last reported. */
function missingIn({ cluster, members, observed: { site } }: Facts): number {
  const { executed, site: own } = members.leader ?? {};
  if (own?.archive) return 0;
  if (site?.executed === undefined || executed === undefined || siteDelayMs(cluster.spec) > 0) return 0;
  return countGtid(subtractGtid(parseGtidSet(site.executed), parseGtidSet(executed)));
}

function messageOf(facts: Facts, missing: number): string | undefined {
  const { cluster, members, observed } = facts;
  const { phase, problem } = members.leader?.site ?? {};
  const told = obstacleIn(observed) ?? problem;
  if (told !== undefined) return told;
  if (phase === "returns")
    return `Discarding the transactions that ${sourceOf(facts)} does not have, in order to rejoin as its replica.`;
  if (phase === undefined && depositionOf(cluster))
    return `${sourceOf(facts)} was promoted by force. This cluster will become its replica once it has a primary again.`;
  if (phase === "writes") return whyWriting(facts);
  return phase === "follows" ? whyFollowing(facts, missing) : undefined;
}

function obstacleIn({ site, restoring, siteFault, siteChange }: Facts["observed"]): string | undefined {
  if (site?.waitsFor !== undefined) return `Waiting for ${site.waitsFor}. ${siteChange ?? ""}`.trim();
  return restoring?.message ?? siteFault ?? siteChange;
}

function whyWriting(facts: Facts): string | undefined {
  const { spec } = facts.cluster;
  if (movesIn(spec) || isByArchive(spec)) return "This cluster has been promoted. Remove spec.replicaOf.";
  if (!isFar(spec)) return undefined;
  const { problem } = facts.members.leader?.site?.far ?? {};
  const unknown = problem === undefined ? "" : ` The state of that cluster is unknown: ${problem}.`;
  return `This cluster accepts writes until ${sourceOf(facts)} is promoted.${unknown}`;
}

function whyFollowing(facts: Facts, missing: number): string | undefined {
  const { cluster } = facts;
  const { archive } = facts.members.leader?.site ?? {};
  if (archive?.until !== undefined)
    return `Replicating from the binary log archive. This cluster has the transactions committed up to ${archive.until}.`;
  if (archive) return "Replicating from the binary log archive.";
  if (missing > 0) return `This cluster is ${formatCount(missing, "transaction")} behind its source.`;
  if (cluster.spec.replicaOf !== undefined) return undefined;
  const other = sourceOf(facts) ?? "the other cluster";
  if (isOutsideName(sourceOf(facts)))
    return `Removing spec.replicaOf does not cut over from ${other}. Restore the field, then run a promote operation.`;
  return `To complete the promotion, set spec.replicaOf of ${other} to this cluster.`;
}

/**
 * A healthy archive can appear this far behind, because it rarely records its position while the source is
 * idle.
 */
const ARCHIVE_MS = 300_000;

export function conditions(facts: Facts): readonly Finding[] {
  const own = facts.members.leader?.site;
  const { siteFault } = facts.observed;
  if (siteFault !== undefined && own && own.phase !== "writes")
    return [bad("Replicating", "Broken", siteFault)];
  if (own?.phase !== "follows" && own?.phase !== "returns") return [];
  const source = sourceOf(facts) ?? "the other cluster";
  if (own.problem !== undefined)
    return [
      bad("Replicating", "Broken", `Not replicating from ${source}: ${own.problem}.`),
      ...applierStalled(own, source),
    ];
  const { lagMs = 0 } = own;
  return lagMs > lagMaxMs(facts.cluster) + siteDelayMs(facts.cluster.spec) + (own.archive ? ARCHIVE_MS : 0)
    ? [bad("Replicating", "Lagging", `Replication is ${Math.round(lagMs / 1_000)} s behind ${source}.`)]
    : [];
}

function applierStalled({ hasApplierError, problem }: SiteStatus, source: string): readonly Finding[] {
  if (hasApplierError !== true) return [];
  const remedy =
    "The primary's log has the full error. Remove the cause (the transaction is retried at least once a minute), or create this cluster again from a new copy.";
  return [stuck("Broken", `Replication from ${source} has stopped: ${problem}. ${remedy}`)];
}
