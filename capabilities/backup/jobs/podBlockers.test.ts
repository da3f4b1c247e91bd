/** Maps verbatim Kubernetes messages about a blocked Job to the messages that users see. */
import { describe, expect, test } from "vitest";
import type { Pod } from "../../../lib/kube/objects";
import type { StoredKubeEvent } from "../../../lib/kube/events";
import type { Job } from "./jobs";
import { deriveJobState } from "./jobState";

const job = {
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name: "one-a1", namespace: "retail", uid: "job" },
  spec: {
    template: {
      spec: {
        containers: [],
        volumes: [
          { name: "scratch", ephemeral: {} },
          { name: "store", persistentVolumeClaim: { claimName: "backups" } },
        ],
      },
    },
  },
} as unknown as Job;
const pod = (status: object): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  status: { phase: "Pending", ...status },
  metadata: {
    name: "one-a1-x",
    namespace: "retail",
    uid: "pod",
    ownerReferences: [{ apiVersion: "batch/v1", kind: "Job", name: "one-a1", uid: "job" }],
  },
});
const unschedulablePod = (message: string): Pod =>
  pod({ conditions: [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message }] });
const creating = pod({
  containerStatuses: [{ name: "backup", state: { waiting: { reason: "ContainerCreating" } } }],
});

let count = 0;
const buildEvent = (
  reason: string,
  message: string,
  involvedObject: object = { uid: "pod" },
  type = "Warning",
): StoredKubeEvent => ({
  apiVersion: "v1",
  kind: "Event",
  type,
  reason,
  message,
  involvedObject,
  metadata: { name: `e${++count}`, namespace: "retail" },
  lastTimestamp: new Date(Date.UTC(2026, 10, 21, 12, 0, count)).toISOString(),
});
const buildJobEvent = (reason: string, message: string): StoredKubeEvent =>
  buildEvent(reason, message, { uid: "job" }, reason === "FailedCreate" ? "Warning" : "Normal");
const NO_CLAIM =
  '0/3 nodes are available: waiting for ephemeral volume controller to create the persistentvolumeclaim "one-a1-x-scratch". not found.';
const FORBIDDEN =
  'ephemeral volume scratch: create PVC one-a1-x-scratch: persistentvolumeclaims "one-a1-x-scratch" is forbidden: ';

const describeWait = (pods: readonly Pod[], events: readonly StoredKubeEvent[]) => {
  const jobState = deriveJobState(job, pods, events);
  return jobState.kind === "waiting"
    ? { cause: jobState.cause, isHindered: jobState.isBlocked === true }
    : jobState;
};

describe("a blocked Job reports the cause and any remedy for", () => {
  test.each<[string, readonly Pod[], readonly StoredKubeEvent[], string]>([
    [
      "a LimitRange for volumes",
      [unschedulablePod(NO_CLAIM)],
      [
        buildEvent(
          "FailedBinding",
          `${FORBIDDEN}maximum storage usage per PersistentVolumeClaim is 11Gi, but request is 12Gi`,
        ),
      ],
      "but request is 12Gi. Set a smaller spec.backup.scratch.size, or raise the limit",
    ],
    [
      "a storage quota",
      [unschedulablePod(NO_CLAIM)],
      [
        buildEvent(
          "FailedBinding",
          `${FORBIDDEN}exceeded quota: q, requested: requests.storage=12Gi, used: requests.storage=30Gi, limited: requests.storage=40Gi`,
        ),
      ],
      "limited: requests.storage=40Gi. Set a smaller spec.backup.scratch.size, or raise the limit",
    ],
    [
      "a volume count quota",
      [unschedulablePod(NO_CLAIM)],
      [
        buildEvent(
          "FailedBinding",
          `${FORBIDDEN}exceeded quota: q, requested: persistentvolumeclaims=1, used: persistentvolumeclaims=2, limited: persistentvolumeclaims=2`,
        ),
      ],
      "limited: persistentvolumeclaims=2. Raise the limit",
    ],
    [
      "a missing StorageClass",
      [unschedulablePod("0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.")],
      [
        buildEvent("ProvisioningFailed", 'storageclass.storage.k8s.io "fast" not found', {
          kind: "PersistentVolumeClaim",
          name: "one-a1-x-scratch",
        }),
      ],
      'storageclass.storage.k8s.io "fast" not found. Set spec.backup.scratch.storageClass to an existing StorageClass',
    ],
    [
      "a store volume on a node without capacity",
      [
        unschedulablePod(
          "0/3 nodes are available: 1 Insufficient memory, 2 node(s) didn't match PersistentVolume's node affinity.",
        ),
      ],
      [],
      "node affinity. One of the pod's volumes is bound to a node where the pod is not allowed to run or does not fit",
    ],
    [
      "insufficient capacity on all nodes",
      [unschedulablePod("0/3 nodes are available: 3 Insufficient cpu.")],
      [],
      "3 Insufficient cpu",
    ],
    [
      "a missing Secret",
      [creating],
      [
        buildEvent("Scheduled", "Successfully assigned retail/one-a1-x to node1", { uid: "pod" }, "Normal"),
        buildEvent(
          "FailedMount",
          'MountVolume.SetUp failed for volume "store-credentials" : secret "s3-keys" not found',
        ),
      ],
      'secret "s3-keys" not found. Create the missing Secret or key',
    ],
    [
      "an image that cannot be pulled",
      [
        pod({
          containerStatuses: [
            {
              name: "backup",
              state: {
                waiting: { reason: "ImagePullBackOff", message: 'Back-off pulling image "x": not found' },
              },
            },
          ],
        }),
      ],
      [],
      'Back-off pulling image "x": not found. Check spec.image or spec.imagePullSecrets',
    ],
    [
      "an OpenShift security context constraint",
      [],
      [
        buildJobEvent(
          "FailedCreate",
          'Error creating: pods "one-a1-" is forbidden: unable to validate against any security context constraint: [provider "restricted-v2": Forbidden: not usable by user or serviceaccount]',
        ),
      ],
      "Grant the nonroot-v2 SCC to the namespace's ServiceAccounts (docs/install.md, OpenShift)",
    ],
    [
      "NFS under the restricted Pod Security level",
      [],
      [
        buildJobEvent(
          "FailedCreate",
          'Error creating: pods "one-a1-q" is forbidden: violates PodSecurity "restricted:latest": restricted volume types (volume "store" uses restricted volume type "nfs")',
        ),
      ],
      "Mount the share through a PersistentVolumeClaim (pvc) instead of nfs",
    ],
    [
      "a pod quota",
      [],
      [
        buildJobEvent(
          "FailedCreate",
          'Error creating: pods "one-a1-q" is forbidden: exceeded quota: q, requested: pods=1, used: pods=5, limited: pods=5',
        ),
      ],
      "limited: pods=5. Raise the limit",
    ],
    [
      "a store's missing ServiceAccount",
      [],
      [
        buildJobEvent(
          "FailedCreate",
          'Error creating: pods "one-a1-" is forbidden: error looking up service account retail/writer: serviceaccount "writer" not found',
        ),
      ],
      'serviceaccount "writer" not found. Create the ServiceAccount, or remove serviceAccountName from the store',
    ],
  ])("%s", (_, pods, events, end) => {
    const { cause, isHindered } = describeWait(pods, events) as { cause: string; isHindered: boolean };
    expect([cause.slice(-end.length), isHindered]).toEqual([end, true]);
  });
});

describe("a Job is not reported as blocked when", () => {
  test.each<[string, readonly Pod[], readonly StoredKubeEvent[]]>([
    ["its ephemeral claim has not been created yet", [unschedulablePod(NO_CLAIM)], []],
    [
      "the scheduler does not know the claim yet",
      [
        unschedulablePod(
          'running PreFilter plugin "VolumeBinding": error getting PVC "t1/one-a1-x-scratch": could not find v1.PersistentVolumeClaim "t1/one-a1-x-scratch"',
        ),
      ],
      [],
    ],
    [
      "its own ServiceAccount has not appeared yet",
      [],
      [buildJobEvent("FailedCreate", 'Error creating: … serviceaccount "one-a1" not found')],
    ],
    [
      "its pod was rejected once and then created",
      [],
      [
        buildJobEvent("FailedCreate", "Error creating: exceeded quota"),
        buildJobEvent("SuccessfulCreate", "Created pod: one-a1-x"),
      ],
    ],
    [
      "a mount failure is followed by an image pull",
      [creating],
      [
        buildEvent("FailedMount", "timed out"),
        buildEvent("Pulling", 'Pulling image "x"', { uid: "pod" }, "Normal"),
      ],
    ],
    ["the warning is about another pod", [creating], [buildEvent("FailedMount", "no", { uid: "another" })]],
  ])("%s", (_, pods, events) => expect(describeWait(pods, events)).toMatchObject({ isHindered: false }));
});
