/** Tests the order in which agents are updated in running pods. */
import { expect, test } from "vitest";
import { sample } from "../../testkit/controller/fakes";
import { instance, primary } from "../../testkit/controller/sketches";
import type { ObservedInstance } from "../cluster/instance";
import { membersFrom } from "../cluster/members/members";
import { decideRenewal, type RenewalInput } from "./renewal";

const runs = (sha256: string, refused?: string) => ({ bundle: { sha256, ...(refused && { refused }) } });
const quorum = { voters: 3, needed: 2, alive: 3 };

interface RenewalRow {
  readonly name: string;
  readonly wanted: ObservedInstance[];
  readonly more?: Partial<RenewalInput>;
  readonly step: string;
}

const renewals: RenewalRow[] = [
  {
    name: "does nothing when all agents are current",
    wanted: [instance("shop-0", { status: { ...primary, quorum, ...runs("b") } })],
    step: "nothing",
  },
  {
    name: "skips an agent that does not report its bundle",
    wanted: [instance("shop-0", { status: { ...primary, quorum } })],
    step: "nothing",
  },
  {
    name: "updates followers first",
    wanted: [
      instance("shop-0", { status: { ...primary, quorum, ...runs("a") } }),
      instance("shop-1", { status: runs("a") }),
      instance("shop-2", { status: runs("a") }),
    ],
    step: "renew shop-2",
  },
  {
    name: "updates the leader last",
    wanted: [
      instance("shop-0", { status: { ...primary, quorum, ...runs("a") } }),
      instance("shop-1", { status: runs("b") }),
      instance("shop-2", { status: runs("b") }),
    ],
    step: "renew shop-0",
  },
  {
    name: "does nothing with the lazy policy",
    wanted: [instance("shop-0", { status: { ...primary, quorum, ...runs("a") } })],
    more: { policy: "lazy" },
    step: "nothing",
  },
  {
    name: "waits while every remaining voter is needed for quorum",
    wanted: [
      instance("shop-0", { status: { ...primary, quorum: { ...quorum, alive: 2 }, ...runs("a") } }),
      instance("shop-1", { status: runs("a") }),
      instance("shop-2", { status: "silent" }),
    ],
    step: "wait: enough healthy voters to update the agents safely",
  },
  {
    name: "accepts a brief pause when both of two voters are ready",
    wanted: [
      instance("shop-0", {
        status: { ...primary, quorum: { voters: 2, needed: 2, alive: 2 }, ...runs("a") },
      }),
      instance("shop-1", { status: runs("a") }),
    ],
    step: "renew shop-1",
  },
  {
    name: "updates a single instance",
    wanted: [
      instance("shop-0", {
        status: { ...primary, quorum: { voters: 1, needed: 1, alive: 1 }, ...runs("a") },
      }),
    ],
    step: "renew shop-0",
  },
  {
    name: "proceeds when one of five voters is down",
    wanted: [
      instance("shop-0", {
        status: { ...primary, quorum: { voters: 5, needed: 3, alive: 4 }, ...runs("a") },
      }),
      instance("shop-1", { status: runs("a") }),
      instance("shop-2", { status: "silent" }),
      instance("shop-3", { status: runs("b") }),
      instance("shop-4", { status: runs("b") }),
    ],
    step: "renew shop-1",
  },
  {
    name: "waits for a terminating pod that the leader still counts as alive",
    wanted: [
      instance("shop-0", { status: { ...primary, quorum, ...runs("a") } }),
      instance("shop-1", { status: runs("a") }),
      instance("shop-2", { status: runs("b"), pod: { terminating: true } }),
    ],
    step: "wait: enough healthy voters to update the agents safely",
  },
  {
    name: "waits for the previous update to finish",
    wanted: [
      instance("shop-0", { status: { ...primary, quorum, ...runs("a") } }),
      instance("shop-1", { status: runs("a") }),
      instance("shop-2", { status: runs("a") }),
    ],
    more: { sent: new Map([["shop-2", 95_000]]) },
    step: "wait: shop-2 to start its updated agent",
  },
  {
    name: "does not send a rejected bundle to another member",
    wanted: [
      instance("shop-0", { status: { ...primary, quorum, ...runs("a") } }),
      instance("shop-1", { status: runs("a") }),
      instance("shop-2", { status: runs("a", "it died twice") }),
    ],
    more: { sent: new Map([["shop-2", 0]]) },
    step: "wait: a working agent release (shop-2 rejected the update: it died twice)",
  },
  {
    name: "ignores the rejection of an earlier release's bundle",
    wanted: [
      instance("shop-0", { status: { ...primary, quorum, ...runs("b") } }),
      instance("shop-1", { status: runs("a", "it died twice") }),
      instance("shop-2", { status: runs("b") }),
    ],
    step: "renew shop-1",
  },
];

test.each(renewals)("agent update: $name", ({ wanted, more, step }) => {
  const base = { sha256: "b", policy: "now" as const, sent: new Map<string, number>(), now: 100_000 };
  const taken = decideRenewal({ members: membersFrom(sample(), wanted), ...base, ...more });
  const text = taken.do === "wait" ? `wait: ${taken.waitsFor}` : taken.do;
  expect(taken.do === "renew" ? `renew ${taken.instance.name}` : text).toBe(step);
});
