/** What the leader of one of two clusters says of it. Pure. */
import type { SiteStatus } from "../../api/wire/site";
import type { Server } from "../mysqld/server";
import type { Channel, Heard } from "./channel";
import type { Phase } from "./phase";
import { deposedBy, lastBy, lastOf, type SiteRow } from "./writer";

export interface Seen {
  readonly phase: Phase;
  readonly rows: readonly SiteRow[];
  readonly channel: Channel | undefined;
  readonly heard: Heard;
  readonly problem: string | undefined;
}

/** `now`: monotonic ms. */
export function statusOf(
  seen: Seen,
  { clusterIds: ids, deposed }: Pick<Server, "clusterIds" | "deposed">,
  now: number,
): SiteStatus {
  const { phase, rows } = seen;
  const { epoch = 0, writer } = deposedBy(rows, ids, deposed) ?? lastOf(rows, ids) ?? {};
  const taken = lastBy("taken", rows, ids);
  const undone = lastBy("undone", rows, ids);
  return {
    ...{ phase: phase.is, epoch, writer },
    ...(taken && { taken: { epoch: taken.epoch, former: taken.former } }),
    ...(undone?.epoch === epoch && ids.includes(undone.former) && { givenUp: undone.note }),
    ...((phase.is === "follows" || phase.is === "returns") && ofFollower(seen, now)),
  };
}

const ofFollower = ({ phase, channel, heard, problem }: Seen, now: number): Partial<SiteStatus> => ({
  isCurrent: phase.is === "follows" && channel?.isCurrent === true,
  lagMs: channel?.lagMs,
  problem: problem ?? channel?.problem,
  silentMs: Math.round(now - heard.at),
  hasUntil: heard.hasUntil === undefined ? undefined : new Date(heard.hasUntil).toISOString(),
});
