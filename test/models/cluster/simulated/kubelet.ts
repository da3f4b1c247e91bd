/** Simulates the kubelet: missing references, images, crashing containers and in-place resizes. */
import type { V1Container, V1ContainerState, V1ContainerStatus } from "@kubernetes/client-node";
import type { KubeObject, Pod } from "../../../../lib/kube/objects";
import type { Fields } from "../schema";
import { EXISTING } from "../values";
import { NAMESPACE, type ValidatingKube } from "./apiServer";
import { findInsufficientResource } from "./scheduler";
import { hasMemoryLimitBelow, listContainers } from "./validation";

interface Reference {
  readonly name?: string;
  readonly key?: string;
  readonly optional?: boolean;
}

export function describeMissing(
  server: ValidatingKube,
  kind: string,
  reference: Reference | undefined,
): string[] {
  if (!reference || reference.optional === true) return [];
  const { name, key } = reference;
  const object = server.findByName<KubeObject & { readonly data?: Fields }>(kind, name);
  if (!object) return [`${kind.toLowerCase()} "${name}" not found`];
  return key === undefined || object.data?.[key] !== undefined ? [] : [`no key ${key} in ${kind} ${name}`];
}

function findConfigError(server: ValidatingKube, pod: Pod, container: V1Container): string | undefined {
  const { env = [], envFrom = [] } = container;
  const { runAsUser, runAsNonRoot } = { ...pod.spec?.securityContext, ...container.securityContext };
  const [message] = [
    ...env.flatMap(({ valueFrom }) => describeMissing(server, "Secret", valueFrom?.secretKeyRef)),
    ...envFrom.flatMap(({ secretRef }) => describeMissing(server, "Secret", secretRef)),
    ...envFrom.flatMap(({ configMapRef }) => describeMissing(server, "ConfigMap", configMapRef)),
    ...(runAsUser === 0 && runAsNonRoot === true ? ["runAsUser breaks the non-root policy"] : []),
  ];
  return message;
}

/** Returns the state of a container that cannot run. */
function findFailure(
  server: ValidatingKube,
  pod: Pod,
  container: V1Container,
  isBackingOff: boolean,
): V1ContainerState | undefined {
  const { image = "", command, lifecycle } = container;
  if (/(^|\/)mysql:/.test(image) && !image.endsWith(EXISTING.image))
    return { waiting: { reason: "ImagePullBackOff", message: `cannot pull image "${image}"` } };
  const message = findConfigError(server, pod, container);
  if (message !== undefined) return { waiting: { reason: "CreateContainerConfigError", message } };
  const isOutOfMemory = hasMemoryLimitBelow(container, "8Mi");
  if (!isOutOfMemory && ![command, lifecycle?.postStart?.exec?.command].flat().includes("exit 1"))
    return undefined;
  const now = new Date(server.clockMs);
  return isBackingOff
    ? { waiting: { reason: "CrashLoopBackOff", message: "restarting the failed container" } }
    : {
        terminated: {
          reason: isOutOfMemory ? "OOMKilled" : "Error",
          exitCode: 1,
          startedAt: now,
          finishedAt: now,
        },
      };
}

export function recordWarning(
  server: ValidatingKube,
  { kind, metadata: { name, uid } }: KubeObject,
  reason: string,
  message: string,
): void {
  const metadata = { name: `${uid}.${reason}`, namespace: NAMESPACE };
  server.store({
    apiVersion: "v1",
    kind: "Event",
    metadata,
    involvedObject: { kind, name, uid },
    type: "Warning",
    reason,
    message,
    lastTimestamp: server.timestamp,
  });
}

/** Starts or resizes the containers of a scheduled pod. A crashing container alternates between two states. */
export function runPod(server: ValidatingKube, pod: Pod): void {
  if (server.isOnLostNode(pod)) return;
  const spec = pod.spec!;
  const mounted = listContainers(spec).flatMap(({ volumeMounts = [] }) =>
    volumeMounts.map(({ name }) => name),
  );
  const [missing] = (spec.volumes ?? [])
    .filter(({ name }) => mounted.includes(name))
    .flatMap(({ configMap, secret }) => [
      ...describeMissing(server, "ConfigMap", configMap),
      ...describeMissing(server, "Secret", secret && { name: secret.secretName, optional: secret.optional }),
    ]);
  if (missing !== undefined && pod.status?.podIP === undefined)
    return recordWarning(server, pod, "FailedMount", missing);
  const insufficient = findInsufficientResource(spec);
  const startedAt = pod.status?.startTime ?? server.timestamp;
  let isInitialised = true;
  const run = (container: V1Container, isInit: boolean) => {
    const previous = listContainerStatuses(pod).find(({ name }) => name === container.name);
    const failure = isInitialised
      ? findFailure(server, pod, container, previous?.state?.terminated !== undefined)
      : { waiting: { reason: "PodInitializing" } };
    if (failure && isInit) isInitialised = false;
    if (failure) return buildFailedStatus(container, failure, previous);
    const hasCompleted = isInit ? container.restartPolicy !== "Always" : spec.restartPolicy === "Never";
    return {
      name: container.name,
      image: container.image,
      ready: true,
      state: hasCompleted ? { terminated: { reason: "Completed", exitCode: 0 } } : { running: { startedAt } },
      restartCount: 0,
      resources: insufficient === undefined ? container.resources : previous?.resources,
    };
  };
  const initContainerStatuses = spec.initContainers?.map((container) => run(container, true));
  const containerStatuses = spec.containers.map((container) => run(container, false));
  const conditions = [
    { type: "PodScheduled", status: "True" },
    {
      type: "Ready",
      status: containerStatuses.every(({ ready }) => ready) ? "True" : "False",
      lastTransitionTime: startedAt,
    },
    ...(insufficient === undefined
      ? []
      : [
          {
            type: "PodResizePending",
            status: "True",
            reason: "Infeasible",
            message: `Insufficient ${insufficient}`,
          },
        ]),
  ];
  const phase = isInitialised ? "Running" : "Pending";
  server.update(pod, {
    status: {
      phase,
      podIP: "10.0.0.1",
      startTime: startedAt,
      conditions,
      initContainerStatuses,
      containerStatuses,
    },
  });
}

export const listContainerStatuses = ({ status }: Pod): V1ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
];

function buildFailedStatus(
  { name, image }: V1Container,
  state: V1ContainerState,
  previous?: V1ContainerStatus,
) {
  const lastState = previous?.state?.terminated ? previous.state : previous?.lastState;
  const restartCount = (previous?.restartCount ?? 0) + (state.terminated && lastState ? 1 : 0);
  return { name, image, ready: false, state, lastState, restartCount };
}
