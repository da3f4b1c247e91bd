/** Builds the status that the leader of a source or replica cluster reports. */
import { formatGtidSet } from "../../api/mysql/gtid";
import type { SiteStatus } from "../../api/wire/site";
import type { Server } from "../mysqld/server";
import type { Channel, Heard } from "./channel";
import type { Phase } from "./phase";
import { deposedBy, lastBy, lastOf, successorOf, type SiteRow } from "./writer";

interface Clock {
  /** `now` is in monotonic milliseconds and `wall` in Unix milliseconds. */
  readonly now: number;
  readonly wall: number;
}

export interface Seen {
  readonly phase: Phase;
  readonly rows: readonly SiteRow[];
  readonly channel: Channel | undefined;
  readonly heard: Heard;
  readonly problem: string | undefined;
  readonly archive?: SiteStatus["archive"];
  readonly far?: SiteStatus["far"];
}

export function statusOf(
  seen: Seen,
  { clusterIds: ids, deposed }: Pick<Server, "clusterIds" | "deposed">,
  clock: Clock,
): SiteStatus {
  const { phase, rows } = seen;
  const { epoch = 0, writer } = deposedBy(rows, ids, deposed) ?? lastOf(rows, ids) ?? {};
  const taken = lastBy("taken", rows, ids);
  const undone = lastBy("undone", rows, ids);
  const successor = successorOf(rows, ids);
  return {
    phase: phase.is,
    epoch,
    writer,
    ...(successor !== undefined && { successor }),
    ...(taken && { taken: { epoch: taken.epoch, former: taken.former } }),
    ...(undone?.epoch === epoch && ids.includes(undone.former) && { givenUp: undone.note }),
    ...((phase.is === "follows" || phase.is === "returns") && ofFollower(seen, clock)),
    ...(phase.is === "writes" && seen.far && { far: seen.far }),
  };
}

function ofFollower(seen: Seen, { now, wall }: Clock): Partial<SiteStatus> {
  const { phase, channel, heard, problem, archive } = seen;
  const hasUntil = hasUntilOf(seen);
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

const describeGap = ({ hasApplierError, missing }: Channel): Partial<SiteStatus> => ({
  hasApplierError,
  missingGtids: missing?.size ? formatGtidSet(missing) : undefined,
});

/** The link's position in the archive counts only once everything received has been applied. */
function hasUntilOf({ channel, heard, archive }: Seen): number | undefined {
  const archived = channel?.lagMs === 0 ? Date.parse(archive?.until ?? "") || 0 : 0;
  return Math.floor(Math.max(heard.hasUntil ?? 0, archived)) || undefined;
}
