/** Predicts whether MySQL would reject a change of primary, so that clients are not disconnected in vain. */
import { isOlderMysqlVersion } from "../../../api/mysql/versions";
import type { GroupMemberRow } from "./view";

/** Applies to single-primary mode. `target` is a server UUID. */
export function findPrimaryChangeObstacle(
  members: readonly GroupMemberRow[],
  target: string | undefined,
): string | undefined {
  const unready = members.find(({ state }) => state !== "ONLINE");
  if (unready) return `the group cannot change its primary while ${unready.host} is ${unready.state}`;
  const targetVersion = members.find(({ uuid }) => uuid === target)?.version;
  const older = members.find(({ version }) => isOlderMysqlVersion(version, targetVersion));
  return (
    older &&
    `a group's primary must run its oldest MySQL version, and ${older.host} still runs ${older.version ?? ""}; delete that pod to upgrade it`
  );
}
