import type { FailoverRecord, MemberStatus } from "../../api/wire/memberStatus";
import { isInPods } from "../../api/kinds/podData";
import { isForeign } from "../cluster/intent";
import { doing, type ObservedInstance } from "../cluster/instance";
import { highestTerm, outageMs } from "../cluster/members/leadership";
import type { Members } from "../cluster/members/members";
import type { Facts, Status } from "../run/status/facts";
import { lostAdvice, silentSince } from "./lost";

type Member = NonNullable<Status["members"]>[number];

/**
 * Values that are currently unknown, such as the version or the last failover, keep their previous values.
 */
export function status(facts: Facts): Partial<Status> {
  const { cluster, observed, members } = facts;
  const { instances = [] } = observed;
  const previous = cluster.status;
  return {
    instances: instances.filter(({ kind }) => kind === "voter").length,
    ready: `${members.ready.length}/${members.all.length}`,
    primary: members.writer?.name,
    term: ownTerm(facts) || previous?.term,
    lag: slowest(members),
    commits: members.writer && commitsOf(members.writer),
    version: members.writer?.mysqlVersion ?? previous?.version ?? String(cluster.spec.version),
    quorum: members.quorum,
    members: instances.map((instance) => ({
      ...memberOf(instance, facts),
      ...(instance.volumeDeleted && { volumeDeleted: true }),
    })),
    lastFailover: lastFailover(members) ?? previous?.lastFailover,
  };
}

function commitsOf({ lossy, group }: MemberStatus): string | undefined {
  if (group === undefined) return lossy ? "lossy: asynchronous replication" : undefined;
  const { length } = group.writers;
  return `certified by the group${length > 1 ? `, ${length} writers` : ""}`;
}

/** Ignores the terms on another cluster's volumes, which would make this cluster appear initialised. */
function ownTerm({ members, ...ids }: Facts): number {
  return highestTerm(members.answers.filter((member) => !isForeign(member, ids)));
}

function memberOf(instance: ObservedInstance, facts: Facts): Member {
  const { name, pod, member, wanted } = instance;
  const since = silentSince(instance, facts);
  const leaves = facts.observed.retirement?.waiting.find((one) => one.name === name);
  const text = leaves ? `being removed: waiting for ${leaves.waitsFor}` : doing(instance);
  const phase = (lostAdvice(instance, facts) ?? text).slice(0, 256);
  const base = {
    name,
    ...placeOf(instance, facts),
    phase,
    ...(pod?.revision !== undefined && { revision: pod.revision }),
    ...(wanted && since !== undefined && { silentSince: since }),
  };
  if (!member) return { ...base, role: "unknown", ready: false };
  const { role, ready, lagMs, executed, errant, disk, lastEnd } = member;
  return {
    ...base,
    role,
    ready,
    errant,
    ...(lagMs !== undefined && { lag: `${Math.round(lagMs)}ms` }),
    ...(executed !== undefined && { executed }),
    ...(lastEnd && { lastEnd }),
    ...(disk && { disk: shownDisk(disk, isInPods(facts.cluster.spec)) }),
  };
}

/**
 * With `spec.failover.zones`, a member without a pod keeps its last zone, which the next intent passes to the
 * agents.
 */
function placeOf({ name, pod }: ObservedInstance, { cluster: { spec, status } }: Facts): Partial<Member> {
  const isKept = spec.failover.zones !== undefined;
  const before = isKept ? status?.members?.find((one) => one.name === name)?.zone : undefined;
  const { node, zone = before } = pod ?? {};
  return { ...(node !== undefined && { node }), ...(zone !== undefined && { zone }) };
}

/**
 * An emptyDir volume shares the node's disk. Space used by other pods is excluded, because a clone would not
 * copy it.
 */
function shownDisk(
  { freeBytes, totalBytes, ownBytes }: NonNullable<MemberStatus["disk"]>,
  isShared: boolean,
): NonNullable<Member["disk"]> {
  const total = isShared && ownBytes !== undefined ? freeBytes + ownBytes : totalBytes;
  return { free: mebibytes(freeBytes), total: mebibytes(total) };
}

/** Rounds down to whole MiB, so that a busy volume changes the status less often. */
function mebibytes(bytes: number): string {
  return `${Math.floor(bytes / 1024 ** 2)}Mi`;
}

function slowest({ answers }: Members): string | undefined {
  const lags = answers.flatMap(({ lagMs }) => (lagMs === undefined ? [] : [Math.round(lagMs)]));
  return lags.length === 0 ? undefined : `${Math.max(...lags)}ms`;
}

/** Uses the primary's record. A bootstrap does not count as a failover. */
function lastFailover({ leader, answers }: Members): Status["lastFailover"] {
  const record = leader?.lastFailover;
  if (!record || record.reason === "bootstrap") return undefined;
  const { at, from, to, reason } = record;
  const discarded = answers.flatMap((member) => discardedSince(member, record)).join(",");
  return {
    at,
    ...(from !== undefined && { from }),
    to,
    reason,
    outage: `${Math.round(outageMs(record))}ms`,
    ...(discarded !== "" && { discarded }),
  };
}

function discardedSince({ discarded }: MemberStatus, { at }: FailoverRecord): string[] {
  return discarded && Date.parse(discarded.at) >= Date.parse(at) ? [discarded.gtids] : [];
}
