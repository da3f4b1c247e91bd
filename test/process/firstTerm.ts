/** Drives lab members through their first term, which is the starting point of most tests. */
import type { Verb } from "../../agent/raft/types";
import { BOOT_MS, CLUSTER, type Member } from "./mysqld";
import { waitUntil } from "../../testkit/waits";

/** The root, application, link, replication and system accounts. */
const ACCOUNTS = 5;

export type Follow = Extract<Verb, { verb: "follow" }>;

/**
 * Starts all members, promotes `leader` with one required acknowledgement and waits for its accounts. Returns
 * the `follow` action that the followers ran.
 */
export async function firstTerm(leader: Member, followers: readonly Member[]): Promise<Follow> {
  await Promise.all([leader, ...followers].map((member) => member.run(0, { verb: "startMysqld" }, BOOT_MS)));
  const toFollow: Follow = {
    verb: "follow",
    leader: leader.id,
    leaderUuid: await leader.uuid(),
    clusterId: CLUSTER,
    electedSet: "",
    markers: "",
    acknowledge: true,
  };
  await leader.run(1, { verb: "drain" });
  await leader.run(1, { verb: "arm", k: 1 });
  await Promise.all(followers.map((follower) => follower.run(1, toFollow)));
  await leader.run(1, { verb: "barrier", clusterId: CLUSTER });
  await leader.run(1, { verb: "open" });
  await accountsMade(leader);
  return toFollow;
}

/** Waits for the accounts: each is a commit that waits for its acknowledgement and delays every login. */
export async function accountsMade(leader: Member): Promise<void> {
  const made = (): number => leader.logged.filter((line) => /^provisioned the account/.test(line)).length;
  await waitUntil("the accounts", () => made() === ACCOUNTS);
}
