/** Derives this member's state from MySQL's list of group members. */
import type { Standing } from "./types";

/** A row of performance_schema.replication_group_members. */
export interface Listed {
  readonly uuid: string;
  readonly host: string;
  readonly state: string;
  readonly isPrimary: boolean;
}

export interface View {
  readonly standing: Standing;
  /** The member will not rejoin automatically. */
  readonly isExpelled: boolean;
  /** Empty unless the member is in a group. */
  readonly members: readonly Listed[];
  /** Absent if there are several primaries. */
  readonly primary?: Listed;
}

const OUT: View = { standing: "out", isExpelled: false, members: [] };

export function viewOf(listed: readonly Listed[], self: string): View {
  const own = listed.find(({ uuid }) => uuid === self);
  if (own === undefined || own.state === "OFFLINE") return OUT;
  if (own.state === "ERROR") return { standing: "lost", isExpelled: true, members: [] };
  if (own.state === "RECOVERING") return { standing: "joins", isExpelled: false, members: listed };
  const there = listed.filter(({ state }) => state !== "UNREACHABLE");
  // MySQL takes a few seconds to mark members as unreachable. Until then, this member's commits block.
  const isMost = 2 * there.length > listed.length;
  const [primary, second] = there.filter(({ isPrimary }) => isPrimary);
  return {
    standing: isMost ? "in" : "lost",
    isExpelled: false,
    members: listed,
    ...(primary && !second && { primary }),
  };
}
