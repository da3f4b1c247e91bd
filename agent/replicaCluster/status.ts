/** Builds the status that the leader of a source or replica cluster reports. */
import { formatGtidSet } from "../../api/mysql/gtid";
import { WRITER_CHANGE, SITE_PHASE, type SiteReplicationStatus } from "../../api/wire/site";
import type { MysqldServer } from "../mysqld/server";
import type { SiteChannelState, SourceCommitTimes } from "./channel";
import type { SiteRolePhase } from "./phase";
import {
  findPendingSiteDemotion,
  findLatestSiteRowByKind,
  findReplacementWriterCluster,
  type WriterHistoryRow,
} from "./writer";
import { findLatestSiteRow } from "../mysqld/siteRows";

interface Clock {
  /** `now` is in monotonic milliseconds and `wallClockMs` in Unix milliseconds. */
  readonly now: number;
  readonly wallClockMs: number;
}

export interface SiteStatusInput {
  readonly phase: SiteRolePhase;
  readonly rows: readonly WriterHistoryRow[];
  readonly channel: SiteChannelState | undefined;
  readonly commitTimes: SourceCommitTimes;
  readonly problem: string | undefined;
  readonly archive?: SiteReplicationStatus["archive"];
  readonly sourceVersion?: string | undefined;
  readonly remoteStatus?: SiteReplicationStatus["far"];
  readonly blocker?: SiteReplicationStatus["blocker"];
  readonly rejectsClients?: boolean;
}

export function buildSiteStatus(
  input: SiteStatusInput,
  { clusterIds: ids, demotionNotice }: Pick<MysqldServer, "clusterIds" | "demotionNotice">,
  clock: Clock,
): SiteReplicationStatus {
  const { phase, rows } = input;
  const { epoch = 0, writer } =
    findPendingSiteDemotion(rows, ids, demotionNotice) ?? findLatestSiteRow(rows, ids) ?? {};
  const forcedPromotion = findLatestSiteRowByKind(WRITER_CHANGE.forcedPromotion, rows, ids);
  const undone = findLatestSiteRowByKind(WRITER_CHANGE.rejoin, rows, ids);
  const successor = findReplacementWriterCluster(rows, ids);
  return {
    phase: phase.kind,
    epoch,
    writer,
    ...(successor !== undefined && { successor }),
    ...(forcedPromotion && { taken: { epoch: forcedPromotion.epoch, former: forcedPromotion.former } }),
    ...(undone?.epoch === epoch && ids.includes(undone.former) && { givenUp: undone.note }),
    ...((phase.kind === SITE_PHASE.replica || phase.kind === SITE_PHASE.rejoining) &&
      buildReplicaStatus(input, clock)),
    ...(phase.kind === SITE_PHASE.writer && input.remoteStatus && { far: input.remoteStatus }),
  };
}

function buildReplicaStatus(
  input: SiteStatusInput,
  { now, wallClockMs }: Clock,
): Partial<SiteReplicationStatus> {
  const { phase, channel, commitTimes, problem, archive } = input;
  const hasUntil = computeAppliedUntil(input);
  const until = hasUntil === undefined ? undefined : new Date(hasUntil).toISOString();
  return {
    isCurrent: phase.kind === SITE_PHASE.replica && channel?.isCaughtUp === true,
    ...(archive ? { lagMs: hasUntil && Math.max(0, wallClockMs - hasUntil) } : describeChannelLag(channel)),
    backlog: channel?.backlog,
    sourceVersion: input.sourceVersion,
    problem: problem ?? channel?.problem,
    ...(channel && describeGap(channel)),
    ...(input.blocker && { blocker: input.blocker }),
    ...(input.rejectsClients === true && { rejectsClients: true }),
    silentMs: Math.round(now - commitTimes.lastArrivalAt),
    hasUntil: until,
    ...(archive && { archive: { until } }),
  };
}

const describeChannelLag = (channel: SiteChannelState | undefined): Partial<SiteReplicationStatus> => ({
  lagMs: channel?.lagMs,
  ...(channel?.isLagUnverified && { isLagUnverified: true }),
});

const describeGap = ({
  hasApplierError,
  failedGtid,
  isSourcePurged,
  missingGtids,
}: SiteChannelState): Partial<SiteReplicationStatus> => ({
  hasApplierError,
  failedGtid,
  isSourcePurged,
  missingGtids: missingGtids?.size ? formatGtidSet(missingGtids) : undefined,
});

/** The link's position in the archive counts only once everything received has been applied. */
function computeAppliedUntil({ channel, commitTimes, archive }: SiteStatusInput): number | undefined {
  const archived = channel?.lagMs === 0 ? Date.parse(archive?.until ?? "") || 0 : 0;
  return Math.floor(Math.max(commitTimes.appliedUntil ?? 0, archived)) || undefined;
}
