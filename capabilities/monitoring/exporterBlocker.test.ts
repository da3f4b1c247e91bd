import { expect, test } from "vitest";
import type { Pod } from "../../lib/kube/objects";
import { findExporterBlocker } from "./exporterBlocker";

const now = new Date("2026-11-21T12:00:00Z");
const pod = (status: object): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "shop-exporter-1", namespace: "retail" },
  status,
});
const exporter = (more: object) => ({ containerStatuses: [{ name: "exporter", restartCount: 0, ...more }] });
const waiting = (reason: string, message?: string) => ({ state: { waiting: { reason, message } } });
const ended = { lastState: { terminated: { exitCode: 1, reason: "Error" } } };
const since = (startedAt: string) => ({ state: { running: { startedAt } } });
const refused = (status: string) => ({
  conditions: [{ type: "ReplicaFailure", status, message: 'pods "x" is forbidden: exceeded quota: q.' }],
});
const LOOP =
  "exporter pod shop-exporter-1 to start: container exporter keeps crashing (Error, exit code 1). Check its log: kubectl logs shop-exporter-1 -n retail -c exporter --previous";
const NO_IMAGE =
  "exporter pod shop-exporter-1 to start: corp/exporter:1: not found. Check spec.monitoring.exporter.image and spec.imagePullSecrets";
const BACK_OFF = 'Back-off pulling image "corp/exporter:1": ErrImagePull: corp/exporter:1: not found';

test.each<[string, object, object, string | undefined]>([
  ["ignores a running container", exporter(since("2026-11-21T11:59:59Z")), {}, undefined],
  ["ignores a container that is being created", exporter(waiting("ContainerCreating")), {}, undefined],
  [
    "reports an image pull error",
    exporter(waiting("ErrImagePull", "corp/exporter:1: not found")),
    {},
    NO_IMAGE,
  ],
  [
    "reports the same image pull error during backoff",
    exporter(waiting("ImagePullBackOff", BACK_OFF)),
    {},
    NO_IMAGE,
  ],
  [
    "reports an unschedulable pod",
    { conditions: [{ type: "PodScheduled", status: "False", message: "0/3 nodes are available." }] },
    {},
    "exporter pod shop-exporter-1 to start: 0/3 nodes are available",
  ],
  ["reports a crash loop", exporter({ ...waiting("CrashLoopBackOff", "back-off 40s"), ...ended }), {}, LOOP],
  [
    "reports a crash loop while the container is briefly running",
    exporter({ ...since("2026-11-21T11:59:50Z"), ...ended, restartCount: 5 }),
    {},
    LOOP,
  ],
  [
    "ignores a container that has recovered from a crash loop",
    exporter({ ...since("2026-11-21T11:50:00Z"), ...ended, restartCount: 5 }),
    {},
    undefined,
  ],
  [
    "reports an exceeded quota",
    {},
    refused("True"),
    'Kubernetes to create the exporter pod: pods "x" is forbidden: exceeded quota: q',
  ],
  ["ignores a quota that has been raised", {}, refused("False"), undefined],
])("findExporterBlocker %s", (_, podStatus, deploymentStatus, expected) =>
  expect(findExporterBlocker({ status: deploymentStatus }, [pod(podStatus)], now)).toBe(expected),
);
