/** Builds the status that the leader of a source or replica cluster reports. */
import { formatGtidSet } from "../../api/mysql/gtid";
import type { SiteReplicationStatus } from "../../api/wire/site";
import type { MysqldServer } from "../mysqld/server";
import type { SiteChannelState, SourceCommitTimes } from "./channel";
import type { SiteRolePhase } from "./phase";
import {
  findPendingSiteDemotion,
  findLatestSiteRowByKind,
  findLatestSiteRow,
  findReplacementWriterCluster,
  type WriterHistoryRow,
} from "./writer";

interface Clock {
  /** `now` is in monotonic milliseconds and `wall` in Unix milliseconds. */
  readonly now: number;
  readonly wall: number;
}

export interface SiteStatusInput {
  readonly phase: SiteRolePhase;
  readonly rows: readonly WriterHistoryRow[];
  readonly channel: SiteChannelState | undefined;
  readonly heard: SourceCommitTimes;
  readonly problem: string | undefined;
  readonly archive?: SiteReplicationStatus["archive"];
  readonly far?: SiteReplicationStatus["far"];
}

export function buildSiteStatus(
  input: SiteStatusInput,
  { clusterIds: ids, deposed }: Pick<MysqldServer, "clusterIds" | "deposed">,
  clock: Clock,
): SiteReplicationStatus {
  const { phase, rows } = input;
  const { epoch = 0, writer } =
    findPendingSiteDemotion(rows, ids, deposed) ?? findLatestSiteRow(rows, ids) ?? {};
  const taken = findLatestSiteRowByKind("taken", rows, ids);
  const undone = findLatestSiteRowByKind("undone", rows, ids);
  const successor = findReplacementWriterCluster(rows, ids);
  return {
    phase: phase.is,
    epoch,
    writer,
    ...(successor !== undefined && { successor }),
    ...(taken && { taken: { epoch: taken.epoch, former: taken.former } }),
    ...(undone?.epoch === epoch && ids.includes(undone.former) && { givenUp: undone.note }),
    ...((phase.is === "follows" || phase.is === "returns") && buildReplicaStatus(input, clock)),
    ...(phase.is === "writes" && input.far && { far: input.far }),
  };
}

function buildReplicaStatus(input: SiteStatusInput, { now, wall }: Clock): Partial<SiteReplicationStatus> {
  const { phase, channel, heard, problem, archive } = input;
  const hasUntil = computeAppliedUntil(input);
  const until = hasUntil === undefined ? undefined : new Date(hasUntil).toISOString();
  return {
    isCurrent: phase.is === "follows" && channel?.isCurrent === true,
    lagMs: archive ? hasUntil && Math.max(0, wall - hasUntil) : channel?.lagMs,
    backlog: channel?.backlog,
    problem: problem ?? channel?.problem,
    ...(channel && describeGap(channel)),
    silentMs: Math.round(now - heard.at),
    hasUntil: until,
    ...(archive && { archive: { until } }),
  };
}

const describeGap = ({
  hasApplierError,
  failedGtid,
  missing,
}: SiteChannelState): Partial<SiteReplicationStatus> => ({
  hasApplierError,
  failedGtid,
  missingGtids: missing?.size ? formatGtidSet(missing) : undefined,
});

/** The link's position in the archive counts only once everything received has been applied. */
function computeAppliedUntil({ channel, heard, archive }: SiteStatusInput): number | undefined {
  const archived = channel?.lagMs === 0 ? Date.parse(archive?.until ?? "") || 0 : 0;
  return Math.floor(Math.max(heard.hasUntil ?? 0, archived)) || undefined;
}
