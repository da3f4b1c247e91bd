import { expect, test } from "vitest";
import { buildSampleMemberStatus, buildSampleCluster } from "../../../../test/kit/controller/fakes";
import type { ObservedInstance } from "../instance";
import { buildClusterMembers, type ClusterMembers } from "../members/members";
import { findPodDeletionBlocker } from "./dataLossGuard";

const VOTERS = ["shop-0.1", "shop-1.1", "shop-2.1"];
const configuration = { term: 1, version: 1, voters: VOTERS, witnesses: [], k: 1 };
const leads = { role: "primary", configuration, quorum: { voters: 3, needed: 2, alive: 3 } } as const;
const pod = { uid: "u", terminating: false };
const instances = ["shop-0", "shop-1", "shop-2"].map((name): ObservedInstance => ({
  name,
  kind: "voter",
  group: "",
  isInSpec: true,
  pod,
  volumeDeleted: true,
  member: name === "shop-0" ? buildSampleMemberStatus(name, leads) : buildSampleMemberStatus(name),
}));
const led = buildClusterMembers(buildSampleCluster(), instances);
const leaderless = buildClusterMembers(
  buildSampleCluster(),
  instances.map((one) => ({ ...one, member: buildSampleMemberStatus(one.name) })),
);
const named = (name: string): ObservedInstance => instances.find((one) => one.name === name)!;

test.each<[string, string, ClusterMembers, string?]>([
  ["allows deleting the pod of a replica whose data the others hold", "shop-1", led],
  ["keeps the primary's pod", "shop-0", led, "a switchover away from shop-0"],
  [
    "keeps the pod while there is no primary",
    "shop-1",
    leaderless,
    "a primary to be elected before restarting shop-1",
  ],
])("%s", (_, name, members, reason) => {
  const found = findPodDeletionBlocker(named(name), members);
  if (reason === undefined) expect(found).toBeUndefined();
  else expect(found).toMatch(new RegExp(`^${reason}`));
});
