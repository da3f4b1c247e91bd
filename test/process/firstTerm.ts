/** The first term of some mysqlds, verb by verb: most tests begin with it. */
import type { Verb } from "../../agent/raft/types";
import { BOOT_MS, CLUSTER, type Member } from "./mysqld";
import { waitUntil } from "../../testkit/waits";

/** Of root, the application, links, replication and the agents. */
const ACCOUNTS = 5;

export type Follow = Extract<Verb, { verb: "follow" }>;

/**
 * Starts all; `leader` opens with one acknowledgement needed, and has made its accounts. @returns the
 * `follow` of the followers
 */
export async function firstTerm(leader: Member, followers: readonly Member[]): Promise<Follow> {
  await Promise.all([leader, ...followers].map((member) => member.run(0, { verb: "startMysqld" }, BOOT_MS)));
  const toFollow: Follow = {
    ...{ verb: "follow", leader: leader.id, leaderUuid: await leader.uuid(), clusterId: CLUSTER },
    ...{ electedSet: "", markers: "", acknowledge: true },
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
  const made = (): number => leader.logged.filter((line) => /^account made/.test(line)).length;
  await waitUntil("the accounts", () => made() === ACCOUNTS);
}
