import { expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { buildSampleMemberStatus } from "../../../test/kit/controller/fakes";
import type { PendingPodResize } from "../../core/cluster/pods/podResize";
import { decidePodResizeStep, type PodResizeStep } from "./decide";

const now = new Date("2026-11-21T12:10:00Z");
const GIB = 2 ** 30;
const sized = (memory: string) => ({ requests: { memory: "1Gi" }, limits: { memory } });
const resizeStartedAt = (since: string) => ({ pod: "uid", made: {}, revision: "new", since });
const justStarted = resizeStartedAt("2026-11-21T12:09:50Z");
const [more, less] = [
  { has: sized("2Gi"), to: sized("4Gi") },
  { has: sized("4Gi"), to: sized("2Gi") },
];

interface Case {
  readonly what: string;
  readonly sizing: Partial<PendingPodResize>;
  readonly says?: Partial<MemberStatus> | null;
  readonly step: PodResizeStep;
}

test.each<Case>([
  { what: "records the start of a resize first", sizing: more, step: { do: "begin" } },
  {
    what: "resizes the container first when growing",
    sizing: { ...more, note: justStarted },
    step: { do: "ask" },
  },
  {
    what: "waits for the buffer pool first when shrinking",
    sizing: { ...less, note: justStarted },
    says: { mysqldBytes: GIB, options: { pending: true } },
    step: { do: "wait", waitsFor: "shop-0 to shrink its buffer pool" },
  },
  {
    what: "waits for mysqld to release memory when shrinking",
    sizing: { ...less, note: justStarted },
    says: { mysqldBytes: 1.9 * GIB },
    step: { do: "wait", waitsFor: "mysqld on shop-0 to release memory" },
  },
  {
    what: "lowers the limit once mysqld has released memory",
    sizing: { ...less, note: justStarted },
    says: { mysqldBytes: GIB },
    step: { do: "ask" },
  },
  {
    what: "gives up when mysqld does not release memory within 15 minutes",
    sizing: { ...less, note: resizeStartedAt("2026-11-21T11:50:00Z") },
    says: { mysqldBytes: 3 * GIB },
    step: { do: "giveUp", why: "timed out after 15 minutes waiting for mysqld on shop-0 to release memory" },
  },
  {
    what: "does not lower the limit while the agent is unresponsive",
    sizing: { ...less, note: justStarted },
    says: null,
    step: { do: "wait", waitsFor: "shop-0 to respond" },
  },
  {
    what: "gives up when the agent does not report memory usage",
    sizing: { ...less, note: justStarted },
    step: {
      do: "giveUp",
      why: "the agent is from an older release and does not report mysqld's memory usage",
    },
  },
  {
    what: "lowers a memory request without waiting when there is no limit",
    sizing: { has: { requests: { memory: "4Gi" } }, to: { requests: { memory: "1Gi" } }, note: justStarted },
    says: { mysqldBytes: 3 * GIB },
    step: { do: "ask" },
  },
  {
    what: "waits for a deferred resize",
    sizing: { ...more, note: justStarted, isAsked: true, said: { reason: "Deferred", message: "no room" } },
    step: { do: "wait", waitsFor: "the node to resize the pod (Deferred: no room)" },
  },
  {
    what: "gives up on a deferred resize after 2 minutes",
    sizing: {
      ...more,
      note: resizeStartedAt("2026-11-21T12:07:00Z"),
      isAsked: true,
      said: { reason: "Deferred", message: "no room" },
    },
    step: { do: "giveUp", why: "the node did not resize the pod within 2 minutes (Deferred: no room)" },
  },
  {
    what: "gives up after 2 minutes when the node reports nothing",
    sizing: { ...more, note: resizeStartedAt("2026-11-21T12:07:00Z"), isAsked: true },
    step: { do: "giveUp", why: "the node did not resize the pod within 2 minutes" },
  },
  {
    what: "gives up immediately on an infeasible resize",
    sizing: {
      ...more,
      note: justStarted,
      isAsked: true,
      said: { reason: "Infeasible", message: "too large" },
    },
    step: { do: "giveUp", why: "the node cannot resize the pod in place (Infeasible: too large)" },
  },
])("$what", ({ sizing, says = {}, step }) => {
  const instance = {
    ...({ name: "shop-0", wanted: true, kind: "voter", group: "" } as const),
    target: { revision: "new", settled: true },
    pod: { uid: "uid", terminating: false },
    ...(says && { member: buildSampleMemberStatus("shop-0", says) }),
    sizing: { ...more, made: {}, isAsked: false, said: undefined, note: undefined, ...sizing },
  };
  expect(decidePodResizeStep(instance, now)).toEqual(step);
});
