import { expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import {
  FAILED_STARTUP_STATUS,
  buildObservedInstance,
  OUTDATED_REVISION,
  PRIMARY_MEMBER_STATUS,
  buildVoterConfiguration,
} from "../../../test/kit/controller/observedInstances";
import { decideRolloutStep, type RolloutInput, type RolloutStep } from "./decide";
import { planRollingRestart } from "../../core/restarts/restarts";
import type { ObservedInstance } from "../../core/cluster/instance";
import { buildClusterMembers } from "../../core/cluster/members/members";

function input(wanted: ObservedInstance[], overrides: Partial<RolloutInput> = {}): RolloutInput {
  return { members: buildClusterMembers(buildSampleCluster(), wanted), strategy: "rolling", ...overrides };
}

function formatStep(step: RolloutStep): string {
  if (step.do === "wait" || step.do === "pause") return `${step.do}: ${step.waitsFor}`;
  if (step.do === "restart") return `restart ${step.instance.name}: ${step.reason}`;
  return step.do === "switchover" ? `hand over ${step.from.name}` : "nothing";
}

interface Row {
  readonly name: string;
  readonly instances: ObservedInstance[];
  readonly overrides?: Partial<RolloutInput>;
  readonly step: string;
}

const rows: Row[] = [
  {
    name: "does nothing when all pods are up to date",
    instances: [
      buildObservedInstance("shop-0", { status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1"),
    ],
    step: "nothing",
  },
  {
    name: "restarts the replica with the highest ordinal first",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-2", OUTDATED_REVISION),
    ],
    step: "restart shop-2: pod template old -> new",
  },
  {
    name: "restarts learners before the witness and the replicas",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-witness", {
        ...OUTDATED_REVISION,
        kind: "witness",
        status: { role: "witness" },
      }),
      buildObservedInstance("shop-reports-0", {
        ...OUTDATED_REVISION,
        kind: "learner",
        status: { role: "learner" },
      }),
    ],
    step: "restart shop-reports-0: pod template old -> new",
  },
  {
    name: "restarts an instance for a static option",
    instances: [
      buildObservedInstance("shop-0", { status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", { pod: { startupOptions: { innodb_page_cleaners: "1" } } }),
    ],
    step: "restart shop-1: innodb_page_cleaners",
  },
  {
    name: "switches over when only the primary is outdated",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1"),
      buildObservedInstance("shop-2"),
    ],
    step: "hand over shop-0",
  },
  {
    name: "restarts the former primary after the switchover",
    instances: [
      buildObservedInstance("shop-0", OUTDATED_REVISION),
      buildObservedInstance("shop-1", { status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-2"),
    ],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "restarts a single instance without a switchover",
    instances: [buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS })],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "does not switch over to a learner",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-reports-0", { kind: "learner", status: { role: "learner" } }),
    ],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "waits for a terminating pod",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-2", { pod: { terminating: true }, status: "silent" }),
    ],
    step: "wait: shop-2 to become ready (pod is terminating)",
  },
  {
    name: "waits for a restarted instance to become ready",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-2", { status: { ready: false, phase: "starts mysqld" } }),
    ],
    step: "wait: shop-2 to become ready (starts mysqld)",
  },
  {
    name: "waits for a lagging replica",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-2", { status: { lagMs: 12_000 } }),
    ],
    step: "wait: shop-2 to become ready (lagging behind the primary)",
  },
  {
    name: "waits for a failing sidecar in an updated pod",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-2", {
        pod: { problem: { reason: "ImagePull", message: "no such image" } },
      }),
    ],
    step: "wait: shop-2 to become ready (pod: no such image)",
  },
  {
    name: "restarts an outdated pod with a failing sidecar",
    instances: [
      buildObservedInstance("shop-0", { status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1"),
      buildObservedInstance("shop-2", {
        ...OUTDATED_REVISION,
        pod: { revision: "old", problem: { reason: "ImagePull", message: "no" } },
      }),
    ],
    step: "restart shop-2: pod template old -> new",
  },
  {
    name: "waits for a joining instance to become a voter",
    instances: [
      buildObservedInstance("shop-0", {
        ...OUTDATED_REVISION,
        status: { ...PRIMARY_MEMBER_STATUS, configuration: buildVoterConfiguration("shop-0", "shop-1") },
      }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-2"),
    ],
    step: "wait: shop-2 to become ready (not a voter yet)",
  },
  {
    name: "waits for a membership change",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
    ],
    overrides: { findWait: () => "shop-3 joins" },
    step: "wait: shop-3 joins",
  },
  {
    name: "restarts an instance that fails to start, although a scale-in is waiting for a primary",
    instances: [buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: FAILED_STARTUP_STATUS })],
    overrides: { findWait: () => "scaling" },
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "keeps the pod whose deleted volume holds the pre-restore data",
    instances: [
      buildObservedInstance("shop-0", { status: PRIMARY_MEMBER_STATUS }),
      { ...buildObservedInstance("shop-1", OUTDATED_REVISION), volumeDeleted: true },
      buildObservedInstance("shop-2"),
    ],
    overrides: { findWait: (activity) => (activity === "volumeRemoval" ? "the restore" : undefined) },
    step: "wait: the restore",
  },
  {
    name: "waits until Kubernetes has observed the new template",
    instances: [
      buildObservedInstance("shop-0", { status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", { ...OUTDATED_REVISION, settled: false }),
    ],
    step: "wait: Kubernetes to observe the new pod template of shop-1",
  },
  {
    name: "waits for a primary",
    instances: [
      buildObservedInstance("shop-0", OUTDATED_REVISION),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
    ],
    step: "wait: a primary",
  },
  {
    name: "replaces a pod whose image is missing even while others are down",
    instances: [
      buildObservedInstance("shop-0", {
        ...OUTDATED_REVISION,
        status: "silent",
        pod: { problem: { reason: "ImagePull", message: "no" } },
      }),
      buildObservedInstance("shop-1", { ...OUTDATED_REVISION, status: "silent" }),
    ],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "replaces an outdated pod whose mysqld fails to start",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-2", { ...OUTDATED_REVISION, status: FAILED_STARTUP_STATUS }),
    ],
    step: "restart shop-2: pod template old -> new",
  },
  {
    name: "waits for an up-to-date pod whose mysqld fails to start",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
      buildObservedInstance("shop-2", { status: FAILED_STARTUP_STATUS }),
    ],
    step: "wait: shop-2 to become ready (starts mysqld)",
  },
  {
    name: "keeps a broken instance whose vote is needed for quorum",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", { ...OUTDATED_REVISION, status: "silent" }),
      buildObservedInstance("shop-2", { ...OUTDATED_REVISION, status: FAILED_STARTUP_STATUS }),
    ],
    step: "wait: shop-1 to become ready (agent is not responding)",
  },
  {
    name: "replaces a single instance whose mysqld fails to start",
    instances: [buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: FAILED_STARTUP_STATUS })],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "flushes dirty pages before an upgrade, which needs a clean shutdown",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", {
        ...OUTDATED_REVISION,
        pod: { image: "mysql:8.4" },
        status: { dirtyBytes: 3 * 1024 ** 3 },
      }),
    ],
    step: "wait: shop-1 to flush 3072 MiB of dirty pages, so that mysqld can shut down cleanly for the upgrade",
  },
  {
    name: "does not wait for dirty pages when the image is unchanged",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", {
        ...OUTDATED_REVISION,
        pod: { image: "mysql:9.7" },
        status: { dirtyBytes: 3 * 1024 ** 3 },
      }),
    ],
    step: "restart shop-1: pod template old -> new",
  },
  {
    name: "waits for manual deletion with onDelete",
    instances: [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status: PRIMARY_MEMBER_STATUS }),
      buildObservedInstance("shop-1", OUTDATED_REVISION),
    ],
    overrides: { strategy: "onDelete" },
    step: "pause: the pods of shop-0, shop-1 to be deleted manually",
  },
];

test.each(rows)("rolling restart: $name", ({ instances, overrides, step }) => {
  expect(formatStep(decideRolloutStep(input(instances, overrides)))).toBe(step);
});

test("a pod from a release without template revisions is not considered outdated", () => {
  const asTheyAre = [
    buildObservedInstance("shop-0", { pod: { revision: undefined } }),
    buildObservedInstance("shop-1", { pod: "none" }),
  ];
  expect(planRollingRestart(asTheyAre).outdated.size).toBe(0);
});
