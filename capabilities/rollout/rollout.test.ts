import { expect, test } from "vitest";
import { sample } from "../../testkit/controller/fakes";
import { BROKEN, instance, old, primary, voters } from "../../testkit/controller/sketches";
import { decideRollout, type RolloutInput, type Step } from "./decide";
import { restartsOf } from "../run/restarts";
import type { ObservedInstance } from "../cluster/instance";
import { membersFrom } from "../cluster/members/members";

function input(wanted: ObservedInstance[], more: Partial<RolloutInput> = {}): RolloutInput {
  return { members: membersFrom(sample(), wanted), strategy: "rolling", ...more };
}

function said(step: Step): string {
  if (step.do === "wait") return `wait: ${step.waitsFor}`;
  if (step.do === "restart") return `restart ${step.instance.name}: ${step.why}`;
  return step.do === "handOver" ? `hand over ${step.from.name}` : "nothing";
}

interface Row {
  readonly name: string;
  readonly wanted: ObservedInstance[];
  readonly more?: Partial<RolloutInput>;
  readonly step: string;
}

const rows: Row[] = [
  {
    name: "all are as wanted",
    wanted: [instance("shop-0", { status: primary }), instance("shop-1")],
    step: "nothing",
  },
  {
    name: "replicas first, the highest ordinal first",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", old),
      instance("shop-2", old),
    ],
    step: "restart shop-2: pod template old -> new",
  },
  {
    name: "learners before all, then the witness",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", old),
      instance("shop-witness", { ...old, kind: "witness", status: { role: "witness" } }),
      instance("shop-reports-0", { ...old, kind: "learner", status: { role: "learner" } }),
    ],
    step: "restart shop-reports-0: pod template old -> new",
  },
  {
    name: "a static option is a restart, too",
    wanted: [
      instance("shop-0", { status: primary }),
      instance("shop-1", { pod: { startedWith: { innodb_page_cleaners: "1" } } }),
    ],
    step: "restart shop-1: innodb_page_cleaners",
  },
  {
    name: "the former primary last: it hands over first",
    wanted: [instance("shop-0", { ...old, status: primary }), instance("shop-1"), instance("shop-2")],
    step: "hand over shop-0",
  },
  {
    name: "when it has handed over it is a replica like others",
    wanted: [instance("shop-0", old), instance("shop-1", { status: primary }), instance("shop-2")],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "a standalone server has nobody to hand over to",
    wanted: [instance("shop-0", { ...old, status: primary })],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "a learner is nobody to hand over to",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-reports-0", { kind: "learner", status: { role: "learner" } }),
    ],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "not while a pod is going down",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", old),
      instance("shop-2", { pod: { terminating: true }, status: "silent" }),
    ],
    step: "wait: shop-2: pod is going down",
  },
  {
    name: "not while one has not come back",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", old),
      instance("shop-2", { status: { ready: false, phase: "starts mysqld" } }),
    ],
    step: "wait: shop-2: starts mysqld",
  },
  {
    name: "not while one is behind",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", old),
      instance("shop-2", { status: { lagMs: 12_000 } }),
    ],
    step: "wait: shop-2: is behind the primary",
  },
  {
    name: "not while a new side-car does not run, though MySQL does",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", old),
      instance("shop-2", { pod: { trouble: { reason: "ImagePull", message: "no such image" } } }),
    ],
    step: "wait: shop-2: pod: no such image",
  },
  {
    name: "whose restart mends it is not waited for",
    wanted: [
      instance("shop-0", { status: primary }),
      instance("shop-1"),
      instance("shop-2", {
        ...old,
        pod: { revision: "old", trouble: { reason: "ImagePull", message: "no" } },
      }),
    ],
    step: "restart shop-2: pod template old -> new",
  },
  {
    name: "not while one has no vote yet",
    wanted: [
      instance("shop-0", { ...old, status: { ...primary, configuration: voters("shop-0", "shop-1") } }),
      instance("shop-1", old),
      instance("shop-2"),
    ],
    step: "wait: shop-2: has no vote yet",
  },
  {
    name: "not while members come or go",
    wanted: [instance("shop-0", { ...old, status: primary }), instance("shop-1", old)],
    more: { busy: "shop-3 joins" },
    step: "wait: shop-3 joins",
  },
  {
    name: "not before Kubernetes knows the new template: the pod would come back as it was",
    wanted: [instance("shop-0", { status: primary }), instance("shop-1", { ...old, settled: false })],
    step: "wait: Kubernetes to take up the new template of shop-1",
  },
  {
    name: "nobody leads",
    wanted: [instance("shop-0", old), instance("shop-1", old)],
    step: "wait: a primary",
  },
  {
    name: "a pod whose image does not exist is replaced whatever the others do: it runs nothing",
    wanted: [
      instance("shop-0", {
        ...old,
        status: "silent",
        pod: { trouble: { reason: "ImagePull", message: "no" } },
      }),
      instance("shop-1", { ...old, status: "silent" }),
    ],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "one whose mysqld does not start is replaced when the spec is changed again",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", old),
      instance("shop-2", { ...old, status: BROKEN }),
    ],
    step: "restart shop-2: pod template old -> new",
  },
  {
    name: "it is waited for while the spec still wants it so",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", old),
      instance("shop-2", { status: BROKEN }),
    ],
    step: "wait: shop-2: starts mysqld",
  },
  {
    name: "not while another is missing, and its vote keeps the primary",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", { ...old, status: "silent" }),
      instance("shop-2", { ...old, status: BROKEN }),
    ],
    step: "wait: shop-1: agent does not answer",
  },
  {
    name: "the only instance, whose mysqld does not start",
    wanted: [instance("shop-0", { ...old, status: BROKEN })],
    step: "restart shop-0: pod template old -> new",
  },
  {
    name: "before its upgrade it writes what it holds: a killed one would be refused by the next series",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", { ...old, pod: { image: "mysql:8.4" }, status: { dirtyBytes: 3 * 1024 ** 3 } }),
    ],
    step: "wait: shop-1 to write 3072 MiB to its disk, lest its mysqld is killed before its upgrade",
  },
  {
    name: "with the same image it is restarted at once",
    wanted: [
      instance("shop-0", { ...old, status: primary }),
      instance("shop-1", { ...old, pod: { image: "mysql:9.7" }, status: { dirtyBytes: 3 * 1024 ** 3 } }),
    ],
    step: "restart shop-1: pod template old -> new",
  },
  {
    name: "onDelete: a person does it",
    wanted: [instance("shop-0", { ...old, status: primary }), instance("shop-1", old)],
    more: { strategy: "onDelete" },
    step: "wait: somebody to delete the pods of shop-0, shop-1",
  },
];

test.each(rows)("rolling restart: $name", ({ wanted, more, step }) => {
  expect(said(decideRollout(input(wanted, more)))).toBe(step);
});

test("a pod from a release without template revisions is not considered outdated", () => {
  const asTheyAre = [
    instance("shop-0", { pod: { revision: undefined } }),
    instance("shop-1", { pod: "none" }),
  ];
  expect(restartsOf(asTheyAre).outdated.size).toBe(0);
});
