/** Tests the order in which agents are updated in running pods. */
import { expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { buildObservedInstance, PRIMARY_MEMBER_STATUS } from "../../../test/kit/controller/observedInstances";
import type { ObservedInstance } from "../../core/cluster/instance";
import { buildClusterMembers } from "../../core/cluster/members/members";
import { decideAgentUpdateStep, type AgentUpdateInput } from "./agentUpdate";

const withBundle = (sha256: string, refused?: string) => ({
  bundle: { sha256, ...(refused && { refused }) },
});
const quorum = { voters: 3, needed: 2, alive: 3 };

interface AgentUpdateCase {
  readonly name: string;
  readonly wanted: ObservedInstance[];
  readonly more?: Partial<AgentUpdateInput>;
  readonly step: string;
}

const cases: AgentUpdateCase[] = [
  {
    name: "does nothing when all agents are current",
    wanted: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("b") } }),
    ],
    step: "nothing",
  },
  {
    name: "skips an agent that does not report its bundle",
    wanted: [buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum } })],
    step: "nothing",
  },
  {
    name: "updates followers first",
    wanted: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: withBundle("a") }),
    ],
    step: "renew shop-2",
  },
  {
    name: "updates the leader last",
    wanted: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("b") }),
      buildObservedInstance("shop-2", { status: withBundle("b") }),
    ],
    step: "renew shop-0",
  },
  {
    name: "does nothing with the lazy policy",
    wanted: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
    ],
    more: { policy: "lazy" },
    step: "nothing",
  },
  {
    name: "waits while every remaining voter is needed for quorum",
    wanted: [
      buildObservedInstance("shop-0", {
        status: { ...PRIMARY_MEMBER_STATUS, quorum: { ...quorum, alive: 2 }, ...withBundle("a") },
      }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: "silent" }),
    ],
    step: "wait: enough healthy voters to update the agents safely",
  },
  {
    name: "accepts a brief pause when both of two voters are ready",
    wanted: [
      buildObservedInstance("shop-0", {
        status: { ...PRIMARY_MEMBER_STATUS, quorum: { voters: 2, needed: 2, alive: 2 }, ...withBundle("a") },
      }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
    ],
    step: "renew shop-1",
  },
  {
    name: "updates a single instance",
    wanted: [
      buildObservedInstance("shop-0", {
        status: { ...PRIMARY_MEMBER_STATUS, quorum: { voters: 1, needed: 1, alive: 1 }, ...withBundle("a") },
      }),
    ],
    step: "renew shop-0",
  },
  {
    name: "proceeds when one of five voters is down",
    wanted: [
      buildObservedInstance("shop-0", {
        status: { ...PRIMARY_MEMBER_STATUS, quorum: { voters: 5, needed: 3, alive: 4 }, ...withBundle("a") },
      }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: "silent" }),
      buildObservedInstance("shop-3", { status: withBundle("b") }),
      buildObservedInstance("shop-4", { status: withBundle("b") }),
    ],
    step: "renew shop-1",
  },
  {
    name: "waits for a terminating pod that the leader still counts as alive",
    wanted: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: withBundle("b"), pod: { terminating: true } }),
    ],
    step: "wait: enough healthy voters to update the agents safely",
  },
  {
    name: "waits for the previous update to finish",
    wanted: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: withBundle("a") }),
    ],
    more: { sent: new Map([["shop-2", 95_000]]) },
    step: "wait: shop-2 to start its updated agent",
  },
  {
    name: "does not send a rejected bundle to another member",
    wanted: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: withBundle("a", "it died twice") }),
    ],
    more: { sent: new Map([["shop-2", 0]]) },
    step: "wait: a working agent release (shop-2 rejected the update: it died twice)",
  },
  {
    name: "ignores the rejection of an earlier release's bundle",
    wanted: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("b") } }),
      buildObservedInstance("shop-1", { status: withBundle("a", "it died twice") }),
      buildObservedInstance("shop-2", { status: withBundle("b") }),
    ],
    step: "renew shop-1",
  },
];

test.each(cases)("agent update: $name", ({ wanted, more, step }) => {
  const base = { sha256: "b", policy: "now" as const, sent: new Map<string, number>(), now: 100_000 };
  const taken = decideAgentUpdateStep({
    members: buildClusterMembers(buildSampleCluster(), wanted),
    ...base,
    ...more,
  });
  const text = taken.do === "wait" ? `wait: ${taken.waitsFor}` : taken.do;
  expect(taken.do === "renew" ? `renew ${taken.instance.name}` : text).toBe(step);
});
