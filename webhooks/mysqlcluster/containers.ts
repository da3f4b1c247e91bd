/**
 * Validates the containers, volumes and ports that users add to a pod. They must not collide with the
 * operator's, or affect whether MySQL is ready.
 */
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { findClosestSpelling } from "../../api/mysql/suggestion";
import { validateKeyFiles } from "./keyFiles";
import { rejectReservedMountPaths, validatePodVolumes } from "./mounts";
import {
  validateDnsLabel,
  RESERVED_CONTAINER_PORTS,
  RESERVED_VOLUME_NAMES,
  rejectReservedValue,
} from "./reservedPodNames";
import type { ClusterAdmissionChange } from "./rule";
import { listPodSettingsBlocks, type UserContainer, type PodSettingsBlock } from "./podSettings";

/** Runs all rules for containers, volumes and mounts, including extra volumes and key files. */
export function validateContainersAndVolumes({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const extra = next.spec.storage?.extra ?? [];
  const at = ["spec", "storage", "extra"];
  return [
    ...listPodSettingsBlocks(next.spec).flatMap((pod) => [
      ...validatePodContainers(pod),
      ...validatePodVolumes(pod),
    ]),
    ...extra.flatMap(({ name }, i) => rejectReservedName(name, RESERVED_VOLUME_NAMES, [...at, i])),
    ...rejectReservedMountPaths(extra, at),
    ...validateKeyFiles(next.spec),
  ];
}

/** Reports the first problem of each container, and any reserved ports. */
function validatePodContainers({
  settings,
  fieldPath,
  isJob,
  reservedNames,
}: PodSettingsBlock): ValidationProblem[] {
  const { initContainers = [], sidecars = [] } = settings;
  const isTaken = (name: string): boolean => initContainers.some((other) => other.name === name);
  const validateList = (
    list: readonly UserContainer[],
    field: "initContainers" | "sidecars",
  ): ValidationProblem[] =>
    list.flatMap((container, i): ValidationProblem[] => {
      const here = [...fieldPath, field, i];
      const keepsRunning = field === "sidecars" || container.restartPolicy === "Always";
      const found = [
        ...validateDnsLabel([...here, "name"], container.name),
        ...rejectReservedName(container.name, reservedNames.containers, here),
        ...(field === "sidecars" && isTaken(container.name)
          ? [rejectDuplicateName([...here, "name"], container.name)]
          : []),
        ...rejectMisspeltFields(container, here),
        ...requireImage(container, here),
        ...(keepsRunning && !isJob ? rejectReadinessProbe(container, here) : []),
      ];
      return [...found.slice(0, 1), ...(keepsRunning ? rejectReservedPorts(container, here) : [])];
    });
  return [...validateList(initContainers, "initContainers"), ...validateList(sidecars, "sidecars")];
}

const rejectReservedName = (
  name: string,
  reservedNames: readonly string[],
  at: FieldPath,
): ValidationProblem[] => (reservedNames.includes(name) ? [rejectReservedValue([...at, "name"], name)] : []);

const rejectDuplicateName = (path: FieldPath, got: string): ValidationProblem =>
  rejectField(path, "is already used by an init container", { got, remedy: "Choose a different value." });

function rejectReservedPorts({ ports }: UserContainer, at: FieldPath): ValidationProblem[] {
  return (ports ?? []).flatMap(({ containerPort }, i) =>
    containerPort !== undefined && RESERVED_CONTAINER_PORTS.includes(containerPort)
      ? [rejectReservedValue([...at, "ports", i, "containerPort"], containerPort)]
      : [],
  );
}

function requireImage({ image }: UserContainer, at: FieldPath): ValidationProblem[] {
  if (typeof image === "string" && image.trim() !== "") return [];
  return [rejectField([...at, "image"], "is required", { got: image, remedy: "Set the container image." })];
}

/**
 * A pod is ready only when all its containers are. An unready sidecar would block node drains and leave the
 * instance's Service without endpoints.
 */
function rejectReadinessProbe({ readinessProbe }: UserContainer, at: FieldPath): ValidationProblem[] {
  if (readinessProbe === undefined || readinessProbe === null) return [];
  const problem =
    "is not allowed, because a failing probe would remove MySQL from its Services and block node drains";
  return [rejectField([...at, "readinessProbe"], problem, { remedy: "Use a livenessProbe." })];
}

/** The fields in Kubernetes 1.35. Later versions may add more, so only near matches count as typos. */
const CONTAINER_FIELDS: readonly string[] = [
  ...["args", "command", "env", "envFrom", "image", "imagePullPolicy", "lifecycle", "livenessProbe", "name"],
  ...["ports", "readinessProbe", "resizePolicy", "resources", "restartPolicy", "restartPolicyRules"],
  ...["securityContext", "startupProbe", "stdin", "stdinOnce", "terminationMessagePath"],
  ...["terminationMessagePolicy", "tty", "volumeDevices", "volumeMounts", "workingDir"],
];

/** Otherwise the API server would reject the StatefulSet, long after the change was accepted. */
function rejectMisspeltFields(container: UserContainer, at: FieldPath): ValidationProblem[] {
  return Object.keys(container).flatMap((field) => {
    const suggestion = CONTAINER_FIELDS.includes(field)
      ? undefined
      : findClosestSpelling(field, CONTAINER_FIELDS);
    return suggestion === undefined
      ? []
      : [rejectField([...at, field], "unknown to Kubernetes", { remedy: `Use ${suggestion}.` })];
  });
}
