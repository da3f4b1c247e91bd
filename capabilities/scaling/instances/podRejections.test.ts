import { expect, test } from "vitest";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import type { StoredKubeEvent } from "../../../lib/kube/events";
import { findLatestPodRejection } from "./podRejections";

const MISSING_LIMITS_ERROR =
  'pods "shop-0-0" is forbidden: failed quota: all: must specify limits.cpu for: mysql; requests.cpu for: mysql';

/** Builds an event of the StatefulSet controller, `at` seconds after 12:00. */
const event = (reason: string, message: string, at: number): StoredKubeEvent => ({
  apiVersion: "v1",
  kind: "Event",
  metadata: { name: `${reason}.${at}`, namespace: "retail" },
  reason,
  message,
  involvedObject: { uid: "uid-shop-0" },
  lastTimestamp: `2026-11-21T12:00:${String(at).padStart(2, "0")}Z`,
});
const failed = (reason: string, at: number): StoredKubeEvent =>
  event("FailedCreate", `create Pod shop-0-0 in StatefulSet shop-0 failed error: ${reason}`, at);
const made = (at: number): StoredKubeEvent =>
  event("SuccessfulCreate", "create Pod shop-0-0 in StatefulSet shop-0 successful", at);
const madeVolume = (at: number): StoredKubeEvent =>
  event("SuccessfulCreate", "create Claim data-shop-0-0 Pod shop-0-0 in StatefulSet shop-0 success", at);

test.each([
  { name: "there are no events", events: [], reason: undefined },
  {
    name: "only the volume claim was created",
    events: [madeVolume(5), failed(MISSING_LIMITS_ERROR, 5)],
    reason: "QuotaExceeded",
  },
  {
    name: "the pod was created after the failure",
    events: [failed(MISSING_LIMITS_ERROR, 5), made(9)],
    reason: undefined,
  },
  {
    name: "the pod was created before the failure",
    events: [made(1), failed("admission webhook denied it", 5)],
    reason: "Forbidden",
  },
  {
    name: "the quota was not counted yet",
    events: [failed('pods "shop-0-0" is forbidden: status unknown for quota: all', 5)],
    reason: undefined,
  },
  {
    name: "the previous volume is still being deleted",
    events: [failed("pvc data-shop-0-0 is being deleted", 5)],
    reason: undefined,
  },
])("finds pod rejection $reason when $name", ({ events, reason }) => {
  expect(findLatestPodRejection(events)?.reason).toBe(reason);
});

test.each([
  [
    MISSING_LIMITS_ERROR,
    "Set the required requests and limits in spec.resources; the pod is then created automatically.",
  ],
  [
    'pods "shop-0-0" is forbidden: exceeded quota: all, requested: limits.cpu=1, used: limits.cpu=8, limited: limits.cpu=8',
    "Raise the quota, or request less in spec.resources; the pod is then created automatically.",
  ],
  [
    'pods "shop-0-0" is forbidden: maximum cpu usage per Container is 1, but limit is 2',
    "Change the policy named in this error, or change the spec to comply with it; the pod is then created automatically.",
  ],
  [
    'pods "shop-0-0" is forbidden: violates PodSecurity "restricted:latest": seccompProfile',
    "Change the policy named in this error, or change the spec to comply with it; the pod is then created automatically.",
  ],
])("adds a remedy to the Kubernetes error: %s", (reason, remedy) => {
  expect(findLatestPodRejection([failed(reason, 5)])?.message).toBe(`${reason}. ${remedy}`);
});

test("gives the same message and remedy for several causes in any order", () => {
  const above = (container: string): string =>
    `spec.${container}[0].resources.requests: Invalid value: "1Gi": must be less than or equal to memory limit of 128Mi`;
  const causes = [above("initContainers"), above("containers")];
  const said = (list: readonly string[]): string | undefined =>
    findLatestPodRejection([failed(`Pod "shop-0-0" is invalid: [${list.join(", ")}]`, 5)])?.message;
  expect(said(causes)).toBe(said([...causes].reverse()));
  expect(said(causes)).toContain(
    "The limit comes from a LimitRange in this namespace: set spec.resources.limits;",
  );
});

test("names every instance with a rejected pod in Stalled, until the pods exist", async () => {
  const harness = new ClusterTestHarness();
  await harness.createCluster();
  for (const set of harness.kube.all("StatefulSet")) {
    const { name } = set.metadata;
    const metadata = { ...set.metadata, uid: `uid-${name}`, creationTimestamp: "2026-11-21T11:59:00Z" };
    harness.kube.put({ ...set, metadata });
    harness.kube.put({
      ...failed(MISSING_LIMITS_ERROR, 5),
      metadata: { name: `${name}.1`, namespace: "retail" },
      involvedObject: { kind: "StatefulSet", uid: `uid-${name}` },
    });
  }
  const result = await harness.reconcile();
  expect(harness.condition("Stalled")).toEqual({
    status: "True",
    reason: "QuotaExceeded",
    message: `Kubernetes cannot create the pods for shop-0, shop-1, shop-2: ${MISSING_LIMITS_ERROR}. Set the required requests and limits in spec.resources; the pod is then created automatically.`,
  });
  expect(harness.condition("Ready")).toMatchObject({ status: "False", reason: "QuotaExceeded" });
  expect(harness.events("Refused")).toHaveLength(1);
  expect(result).toEqual({ requeueAfterMs: 10_000 });
  harness.syncStatefulSets();
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(harness.condition("Stalled").status).toBe("False");
});
