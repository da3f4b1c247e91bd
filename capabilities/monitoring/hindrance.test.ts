import { expect, test } from "vitest";
import type { Pod } from "../../kube/objects";
import { hindranceOf } from "./hindrance";

const now = new Date("2026-11-21T12:00:00Z");
const pod = (status: object): Pod => ({
  ...{ apiVersion: "v1", kind: "Pod", metadata: { name: "shop-exporter-1", namespace: "retail" } },
  status,
});
const container = (name: string, more: object) => ({ name, restartCount: 0, ...more });
const waiting = (reason: string, message?: string) => ({ state: { waiting: { reason, message } } });
const ended = { lastState: { terminated: { exitCode: 1, reason: "Error" } } };
const since = (startedAt: string) => ({ state: { running: { startedAt } } });
const refused = (status: string) => ({
  conditions: [{ type: "ReplicaFailure", status, message: 'pods "x" is forbidden: exceeded quota: q.' }],
});
const LOOP =
  "its pod shop-exporter-1: exporter ends again and again (Error, code 1). Its log says why: kubectl logs shop-exporter-1 -c exporter --previous";
const NO_IMAGE =
  "its pod shop-exporter-1: corp/exporter:1: not found. Mend spec.monitoring.exporter.image, or spec.imagePullSecrets";

test.each<[string, object, object, string | undefined]>([
  ["it runs", { containerStatuses: [container("exporter", since("2026-11-21T11:59:59Z"))] }, {}, undefined],
  [
    "it is being made",
    { containerStatuses: [container("exporter", waiting("ContainerCreating"))] },
    {},
    undefined,
  ],
  [
    "no image",
    { containerStatuses: [container("exporter", waiting("ErrImagePull", "corp/exporter:1: not found"))] },
    {},
    NO_IMAGE,
  ],
  [
    "no image, a moment later: the same words",
    {
      containerStatuses: [
        container(
          "exporter",
          waiting(
            "ImagePullBackOff",
            'Back-off pulling image "corp/exporter:1": ErrImagePull: corp/exporter:1: not found',
          ),
        ),
      ],
    },
    {},
    NO_IMAGE,
  ],
  [
    "no node",
    { conditions: [{ type: "PodScheduled", status: "False", message: "0/3 nodes are available." }] },
    {},
    "its pod shop-exporter-1: 0/3 nodes are available",
  ],
  [
    "it ends again and again",
    {
      containerStatuses: [
        container("exporter", { ...waiting("CrashLoopBackOff", "back-off 40s"), ...ended }),
      ],
    },
    {},
    LOOP,
  ],
  [
    "… and runs for a moment in between",
    {
      containerStatuses: [
        container("exporter", { ...since("2026-11-21T11:59:50Z"), ...ended, restartCount: 5 }),
      ],
    },
    {},
    LOOP,
  ],
  [
    "it has got over it",
    {
      containerStatuses: [
        container("exporter", { ...since("2026-11-21T11:50:00Z"), ...ended, restartCount: 5 }),
      ],
    },
    {},
    undefined,
  ],
  ["a quota", {}, refused("True"), 'Kubernetes to make its pod: pods "x" is forbidden: exceeded quota: q'],
  ["a quota that was raised", {}, refused("False"), undefined],
])("findExporterBlocker %s", (_, ofPod, ofDeployment, said) =>
  expect(hindranceOf({ status: ofDeployment }, [pod(ofPod)], now)).toBe(said),
);
