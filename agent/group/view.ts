/** What MySQL's own list of the group's members says of this one. */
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
  /** It does not come back by itself. */
  readonly isExpelled: boolean;
  /** Empty unless it is in a group. */
  readonly members: readonly Listed[];
  /** Absent where every member is one. */
  readonly primary?: Listed;
}

const OUT: View = { standing: "out", isExpelled: false, members: [] };

export function viewOf(listed: readonly Listed[], self: string): View {
  const own = listed.find(({ uuid }) => uuid === self);
  if (own === undefined || own.state === "OFFLINE") return OUT;
  if (own.state === "ERROR") return { standing: "lost", isExpelled: true, members: [] };
  if (own.state === "RECOVERING") return { standing: "joins", isExpelled: false, members: listed };
  const there = listed.filter(({ state }) => state !== "UNREACHABLE");
  // The others' silence shows within seconds; until then its commits wait.
  const isMost = 2 * there.length > listed.length;
  const [primary, second] = there.filter(({ isPrimary }) => isPrimary);
  return {
    standing: isMost ? "in" : "lost",
    isExpelled: false,
    members: listed,
    ...(primary && !second && { primary }),
  };
}
