/** Decides a member's next step, as a pure function of its own state and its peers' reports. */
import { instanceOfMember } from "../../api/kinds/names";
import { contains, isMajority, lacking, recent } from "./accounts";
import { foundOrWait, wait } from "./found";
import type { Account, Heard, Order, Wanted } from "./types";

export interface Moment {
  readonly self: Account;
  /** The latest report from every peer since this agent started. */
  readonly others: readonly Heard[];
  /** Absent until the controller has sent an intent. */
  readonly wanted?: Wanted;
  /** Monotonic time in milliseconds. */
  readonly now: number;
  /** MySQL has expelled this member or stopped waiting for the others, and will not rejoin automatically. */
  readonly expelled?: boolean;
}

export function decide(moment: Moment): Order {
  const { self, wanted } = moment;
  if (wanted === undefined) return wait("waiting for the initial configuration from the controller");
  switch (self.standing) {
    case "down":
      return wait("waiting for mysqld to report its GTIDs");
    case "joins":
      return wait("joining the group");
    case "in":
      if (!isWanted(self, wanted))
        return { do: "leave", reason: "leaving the group because the instance was removed from the cluster" };
      if (wanted.stopped) return { do: "close", reason: "the cluster is stopped" };
      return isTurn(moment, wanted)
        ? { do: "leave", reason: "leaving the group to rejoin with the new replication password" }
        : { do: "open" };
    case "lost":
      return leaveOrWait(moment, wanted);
    case "out":
      if (!isWanted(self, wanted))
        return wait("not in a group because the instance was removed from the cluster");
      return wanted.stopped
        ? wait("not bootstrapping the group because the cluster is stopped")
        : joinOrFound(moment, wanted);
  }
}

/** When a group dissolves, its members leave within a second or two of each other. */
const OVER_MS = 2_000;

/**
 * Checks whether the group that a member is joining no longer exists. MySQL would keep trying for a minute,
 * and the other members would wait that long before bootstrapping a new group.
 */
export function isJoinInVain(others: readonly Heard[], now: number): boolean {
  const present = recent(others, now);
  const isOutside = ({ standing, since }: Heard): boolean =>
    (standing === "out" || standing === "lost") && now - since > OVER_MS;
  return present.some(isOutside) && !present.some(({ standing }) => standing === "in");
}

/**
 * Members with an outdated password rejoin one at a time, and only while all members are in the group. The
 * primary goes last, after a switchover.
 */
function isTurn({ self, others, now }: Moment, { members }: Wanted): boolean {
  const inside = [self, ...recent(others, now)].filter(({ standing }) => standing === "in");
  if (self.isOutdated !== true || members.length < 2 || inside.length < members.length) return false;
  const outdated = inside.filter(({ isOutdated }) => isOutdated === true).map(({ from }) => from);
  const replicas = outdated.filter((id) => id !== self.primary).sort();
  return (replicas[0] ?? self.primary) === self.from;
}

const isWanted = ({ from }: Account, { members }: Wanted): boolean =>
  members.includes(instanceOfMember(from));

/**
 * The member stays while the others may merely be unreachable, because the group then recovers automatically.
 * It leaves if they are known to be in no group, because it would otherwise wait forever.
 */
function leaveOrWait({ self, others, now, expelled }: Moment, wanted: Wanted): Order {
  if (expelled)
    return { do: "leave", reason: "leaving the group because this member was expelled or cannot reach it" };
  const outside = recent(others, now).filter(({ standing }) => standing === "out" || standing === "lost");
  const heard = [self, ...outside].map(({ from }) => from);
  const isOver = outside.some(({ standing }) => standing === "out") && isMajority(heard, wanted);
  if (isOver && !recent(others, now).some(({ standing }) => standing === "in"))
    return { do: "leave", reason: "leaving the group because a majority of members is no longer in it" };
  return { do: "close", reason: "rejecting clients because a majority of the group is unreachable" };
}

function joinOrFound({ self, others, now }: Moment, wanted: Wanted): Order {
  const present = recent(others, now);
  const inside = present.filter(({ standing }) => standing === "in");
  if (inside.length > 0) return joinOrWait(self, inside);
  if (present.some(({ standing }) => standing === "joins")) return wait("waiting for the group to start");
  if (self.has === undefined) return wait("the data is incomplete; waiting for a group to clone from");
  return foundOrWait({ self, others: present, wanted, now });
}

/**
 * A member never joins a group that is missing some of its transactions. They would be overwritten or would
 * block the group.
 */
function joinOrWait(self: Account, inside: readonly Heard[]): Order {
  const has = self.has ?? "";
  if (!inside.some((other) => contains(other.has ?? "", has))) {
    const [one] = inside;
    const more = lacking(one?.has ?? "", has);
    return wait(`diverged: has errant transactions ${more}; staying out of the group to preserve them`);
  }
  const isListed = inside.some(({ lists = [] }) =>
    lists.some((id) => instanceOfMember(id) === instanceOfMember(self.from)),
  );
  if (isListed) return wait("waiting for the group to expel this member's previous mysqld");
  if (inside.some(({ isBusy }) => isBusy))
    return wait("waiting for the primary to finish creating accounts or changing the group's mode");
  if (inside.some(({ group }) => group?.members.includes(self.from) !== true))
    return wait("waiting for the group's members to record that this member is joining");
  return { do: "join" };
}
