/** Derives this member's state from MySQL's list of group members. */
import type { GroupMembershipState } from "./types";

/** A row of performance_schema.replication_group_members. */
export interface GroupMemberRow {
  readonly uuid: string;
  readonly host: string;
  readonly state: string;
  readonly isPrimary: boolean;
  readonly version?: string;
}

export interface GroupView {
  readonly memberState: GroupMembershipState;
  /** The member will not rejoin automatically. */
  readonly isExpelled: boolean;
  /** Empty unless the member is in a group. */
  readonly members: readonly GroupMemberRow[];
  /** Absent if there are several primaries. */
  readonly primary?: GroupMemberRow;
}

const OUTSIDE_GROUP: GroupView = { memberState: "out", isExpelled: false, members: [] };

export function buildGroupView(listed: readonly GroupMemberRow[], self: string): GroupView {
  const own = listed.find(({ uuid }) => uuid === self);
  if (own === undefined || own.state === "OFFLINE") return OUTSIDE_GROUP;
  if (own.state === "ERROR") return { memberState: "lost", isExpelled: true, members: [] };
  if (own.state === "RECOVERING") return { memberState: "joins", isExpelled: false, members: listed };
  const reachable = listed.filter(({ state }) => state !== "UNREACHABLE");
  // MySQL takes a few seconds to mark members as unreachable. Until then, this member's commits block.
  const hasMajority = 2 * reachable.length > listed.length;
  const [primary, second] = reachable.filter(({ isPrimary }) => isPrimary);
  return {
    memberState: hasMajority ? "in" : "lost",
    isExpelled: false,
    members: listed,
    ...(primary && !second && { primary }),
  };
}
