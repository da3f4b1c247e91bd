/** Drives lab members through their first term, which is the starting point of most tests. */
import type { MysqldAction, RaftTerm } from "../../../agent/raft/core/types";
import { LAB_CLUSTER_ID, type LabMember } from "./mysqldLab";
import { waitUntil } from "../waits";

/** The root, application, link, replication and system accounts. */
const BUILT_IN_ACCOUNT_COUNT = 5;

export type LabFollowAction = Extract<MysqldAction, { name: "follow" }>;

/** Builds the action with which a member follows `leader` and acknowledges its commits. */
export const buildFollowAction = async (leader: LabMember, electedSet = ""): Promise<LabFollowAction> => ({
  name: "follow",
  leader: leader.id,
  leaderUuid: await leader.uuid(),
  clusterId: LAB_CLUSTER_ID,
  electedSet,
  markers: "",
  acknowledge: true,
});

/**
 * Starts all members, promotes `leader` with one required acknowledgement and waits for its accounts. Returns
 * the `follow` action that the followers ran.
 */
export async function startFirstTerm(
  leader: LabMember,
  followers: readonly LabMember[],
): Promise<LabFollowAction> {
  await Promise.all([leader, ...followers].map((member) => member.startMysqld(0)));
  const followAction = await buildFollowAction(leader);
  await leader.run(1, { name: "drain" });
  await leader.run(1, { name: "arm", requiredAcks: 1 });
  await Promise.all(followers.map((follower) => follower.run(1, followAction)));
  await leader.run(1, { name: "barrier", clusterId: LAB_CLUSTER_ID });
  await leader.run(1, { name: "open" });
  await waitForBuiltInAccounts(leader);
  return followAction;
}

/** Makes a member the writable primary of `term`, without requiring any acknowledgement. */
export async function promoteAlone(member: LabMember, term: RaftTerm): Promise<void> {
  await member.run(term, { name: "drain" });
  await member.run(term, { name: "arm", requiredAcks: 0 });
  await member.run(term, { name: "barrier", clusterId: LAB_CLUSTER_ID });
  await member.run(term, { name: "open" });
}

/** Waits for the accounts: each is a commit that waits for its acknowledgement and delays every login. */
export async function waitForBuiltInAccounts(leader: LabMember): Promise<void> {
  const countCreated = (): number =>
    leader.logLines.filter((line) => /^provisioned the account/.test(line)).length;
  await waitUntil("the accounts", () => countCreated() === BUILT_IN_ACCOUNT_COUNT);
}
