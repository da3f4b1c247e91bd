/** Evaluates the members' views of the group to decide where the Service should route. */

/** One row of performance_schema.replication_group_members on one member. */
export interface GroupMemberRow {
  readonly id: string;
  /** Pod name: the first label of the host. */
  readonly name: string;
  readonly state: string;
  readonly role: string;
}

export interface ReportedGroupView {
  readonly reporter: string;
  readonly members: readonly GroupMemberRow[];
  /** True if the reporting member accepts writes. */
  readonly writable: boolean;
}

/** Returns OFFLINE for a member that is not in the view. */
export function getGroupMemberState(report: ReportedGroupView | undefined, name: string): string {
  return report?.members.find((member) => member.name === name)?.state ?? "OFFLINE";
}

const listOnlineMembers = (report: ReportedGroupView): GroupMemberRow[] =>
  report.members.filter(({ state }) => state === "ONLINE");

/** Returns true if more than half of `size` members are ONLINE, including the reporting member. */
export function isInGroupMajority(report: ReportedGroupView, size: number): boolean {
  const onlineMembers = listOnlineMembers(report);
  return onlineMembers.length * 2 > size && onlineMembers.some(({ name }) => name === report.reporter);
}

/**
 * Returns the primary to publish as early as is safe, or undefined if this view changes nothing. The
 * primary's own report counts immediately. Another member's view may be stale, so it counts only when it no
 * longer lists the published primary as ONLINE.
 */
export function choosePrimaryToPublish(
  report: ReportedGroupView,
  { publishedPrimary, size }: { readonly publishedPrimary: string | undefined; readonly size: number },
): string | undefined {
  if (!isInGroupMajority(report, size)) return undefined;
  const primary = listOnlineMembers(report).find(({ role }) => role === "PRIMARY")?.name;
  if (primary === undefined || primary === publishedPrimary) return undefined;
  if (primary === report.reporter) return report.writable ? primary : undefined;
  return publishedPrimary === undefined || getGroupMemberState(report, publishedPrimary) !== "ONLINE"
    ? primary
    : undefined;
}

/**
 * A member can rejoin when the group has a primary and no longer lists the member's previous process. An
 * earlier attempt fails and is not retried for 5 s.
 */
export function canRejoinGroup(reports: readonly (ReportedGroupView | undefined)[], name: string): boolean {
  const inside = reports.filter(
    (report) => report !== undefined && getGroupMemberState(report, report.reporter) === "ONLINE",
  );
  return (
    inside.some((report) => report && findPrimaryInView(report) !== undefined) &&
    inside.every((report) => report?.members.every((member) => member.name !== name))
  );
}

/**
 * Returns why the group is unhealthy, or undefined if every view has all members ONLINE and the same writable
 * primary.
 */
export function findGroupHealthProblem(
  reports: readonly (ReportedGroupView | undefined)[],
  size: number,
): string | undefined {
  const present = reports.filter((report) => report !== undefined);
  if (present.length !== size) return `${present.length} of ${size} members respond`;
  for (const report of present) {
    const onlineCount = listOnlineMembers(report).length;
    if (onlineCount !== size) return `${report.reporter} sees ${onlineCount} of ${size} members ONLINE`;
  }
  const primaries = new Set(present.map((report) => findPrimaryInView(report)));
  if (primaries.size !== 1 || primaries.has(undefined)) return "the members disagree on the primary";
  const [primary] = present.filter((report) => findPrimaryInView(report) === report.reporter);
  return primary?.writable === true ? undefined : "the primary does not accept writes";
}

export const findPrimaryInView = (report: ReportedGroupView): string | undefined =>
  report.members.find(({ role, state }) => role === "PRIMARY" && state === "ONLINE")?.name;
