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
  readonly instances: ObservedInstance[];
  readonly overrides?: Partial<AgentUpdateInput>;
  readonly step: string;
}

const cases: AgentUpdateCase[] = [
  {
    name: "does nothing when all agents are current",
    instances: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("b") } }),
    ],
    step: "nothing",
  },
  {
    name: "skips an agent that does not report its bundle",
    instances: [buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum } })],
    step: "nothing",
  },
  {
    name: "updates followers first",
    instances: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: withBundle("a") }),
    ],
    step: "renew shop-2",
  },
  {
    name: "updates the leader last",
    instances: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("b") }),
      buildObservedInstance("shop-2", { status: withBundle("b") }),
    ],
    step: "renew shop-0",
  },
  {
    name: "leaves an agent that has every safety fix with the lazy policy",
    instances: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
    ],
    overrides: { policy: "lazy" },
    step: "nothing",
  },
  {
    name: "does not switch over to a replica whose MySQL upgrade could then not be rolled back",
    instances: [
      buildObservedInstance("shop-0", {
        status: { ...PRIMARY_MEMBER_STATUS, quorum, mysqlVersion: "8.4.2", ...withBundle("a") },
      }),
      buildObservedInstance("shop-1", { status: { mysqlVersion: "9.7.4", ...withBundle("b") } }),
      buildObservedInstance("shop-2", { status: { mysqlVersion: "9.7.4", ...withBundle("b") } }),
    ],
    step: "wait: the MySQL upgrade of shop-0, which also updates its agent",
  },
  {
    name: "waits while every remaining voter is needed for quorum",
    instances: [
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
    instances: [
      buildObservedInstance("shop-0", {
        status: { ...PRIMARY_MEMBER_STATUS, quorum: { voters: 2, needed: 2, alive: 2 }, ...withBundle("a") },
      }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
    ],
    step: "renew shop-1",
  },
  {
    name: "updates a single instance",
    instances: [
      buildObservedInstance("shop-0", {
        status: { ...PRIMARY_MEMBER_STATUS, quorum: { voters: 1, needed: 1, alive: 1 }, ...withBundle("a") },
      }),
    ],
    step: "renew shop-0",
  },
  {
    name: "proceeds when one of five voters is down",
    instances: [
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
    instances: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: withBundle("b"), pod: { terminating: true } }),
    ],
    step: "wait: enough healthy voters to update the agents safely",
  },
  {
    name: "waits for the previous update to finish",
    instances: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: withBundle("a") }),
    ],
    overrides: { sentAtByPod: new Map([["shop-2", 95_000]]) },
    step: "wait: shop-2 to start its updated agent",
  },
  {
    name: "does not send a rejected bundle to another member",
    instances: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("a") } }),
      buildObservedInstance("shop-1", { status: withBundle("a") }),
      buildObservedInstance("shop-2", { status: withBundle("a", "it died twice") }),
    ],
    overrides: { sentAtByPod: new Map([["shop-2", 0]]) },
    step: "wait: a working agent release (shop-2 rejected the update: it died twice)",
  },
  {
    name: "ignores the rejection of an earlier release's bundle",
    instances: [
      buildObservedInstance("shop-0", { status: { ...PRIMARY_MEMBER_STATUS, quorum, ...withBundle("b") } }),
      buildObservedInstance("shop-1", { status: withBundle("a", "it died twice") }),
      buildObservedInstance("shop-2", { status: withBundle("b") }),
    ],
    step: "renew shop-1",
  },
];

test.each(cases)("agent update: $name", ({ instances, overrides, step }) => {
  const base = { sha256: "b", policy: "now" as const, sentAtByPod: new Map<string, number>(), now: 100_000 };
  const taken = decideAgentUpdateStep({
    members: buildClusterMembers(buildSampleCluster(), instances),
    ...base,
    ...overrides,
  });
  const text = taken.do === "wait" ? `wait: ${taken.waitsFor}` : taken.do;
  expect(taken.do === "renew" ? `renew ${taken.instance.name}` : text).toBe(step);
});
