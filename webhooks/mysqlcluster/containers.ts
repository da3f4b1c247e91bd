/**
 * Validates the containers, volumes and ports that users add to a pod. They must not collide with the
 * operator's, or affect whether MySQL is ready.
 */
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { nearestOf } from "../../api/mysql/suggestion";
import { reservedPaths, volumeProblems } from "./mounts";
import { misnamed, OF_JOBS, OF_MEMBERS, OUR_PORTS, OUR_VOLUMES, reserved } from "./ourParts";
import type { Change } from "./rule";
import { writtenPods, type Container, type WrittenPod } from "./writtenPods";

/** Runs all rules for containers, volumes and mounts, including extra volumes. */
export function validateContainers({ next }: Change): Problem[] {
  const extra = next.spec.storage?.extra ?? [];
  const at = ["spec", "storage", "extra"];
  return [
    ...writtenPods(next.spec).flatMap((pod) => [...containerProblems(pod), ...volumeProblems(pod)]),
    ...extra.flatMap(({ name }, i) => reservedName(name, OUR_VOLUMES, [...at, i])),
    ...reservedPaths(extra, at),
  ];
}

/** Reports the first problem of each container, and any reserved ports. */
function containerProblems({ own, at, isJob }: WrittenPod): Problem[] {
  const { initContainers = [], sidecars = [] } = own;
  const { containers } = isJob ? OF_JOBS : OF_MEMBERS;
  const isTaken = (name: string): boolean => initContainers.some((other) => other.name === name);
  const each = (list: readonly Container[], field: "initContainers" | "sidecars"): Problem[] =>
    list.flatMap((one, i): Problem[] => {
      const here = [...at, field, i];
      const stays = field === "sidecars" || one.restartPolicy === "Always";
      const found = [
        ...misnamed([...here, "name"], one.name),
        ...reservedName(one.name, containers, here),
        ...(field === "sidecars" && isTaken(one.name) ? [taken([...here, "name"], one.name)] : []),
        ...misspelt(one, here),
        ...withoutImage(one, here),
        ...(stays && !isJob ? decidesReadiness(one, here) : []),
      ];
      return [...found.slice(0, 1), ...(stays ? reservedPorts(one, here) : [])];
    });
  return [...each(initContainers, "initContainers"), ...each(sidecars, "sidecars")];
}

const reservedName = (name: string, ours: readonly string[], at: Path): Problem[] =>
  ours.includes(name) ? [reserved([...at, "name"], name)] : [];

const taken = (path: Path, got: string): Problem =>
  refuse(path, "is already used by an init container", { got, remedy: "Choose a different value." });

function reservedPorts({ ports }: Container, at: Path): Problem[] {
  return (ports ?? []).flatMap(({ containerPort }, i) =>
    containerPort !== undefined && OUR_PORTS.includes(containerPort)
      ? [reserved([...at, "ports", i, "containerPort"], containerPort)]
      : [],
  );
}

function withoutImage({ image }: Container, at: Path): Problem[] {
  if (typeof image === "string" && image.trim() !== "") return [];
  return [refuse([...at, "image"], "is required", { got: image, remedy: "Set the container image." })];
}

/**
 * A pod is ready only when all its containers are. An unready sidecar would block node drains and leave the
 * instance's Service without endpoints.
 */
function decidesReadiness({ readinessProbe }: Container, at: Path): Problem[] {
  if (readinessProbe === undefined || readinessProbe === null) return [];
  const what =
    "is not allowed, because a failing probe would remove MySQL from its Services and block node drains";
  return [refuse([...at, "readinessProbe"], what, { remedy: "Use a livenessProbe." })];
}

/** The fields in Kubernetes 1.35. Later versions may add more, so only near matches count as typos. */
const FIELDS: readonly string[] = [
  ...["args", "command", "env", "envFrom", "image", "imagePullPolicy", "lifecycle", "livenessProbe", "name"],
  ...["ports", "readinessProbe", "resizePolicy", "resources", "restartPolicy", "restartPolicyRules"],
  ...["securityContext", "startupProbe", "stdin", "stdinOnce", "terminationMessagePath"],
  ...["terminationMessagePolicy", "tty", "volumeDevices", "volumeMounts", "workingDir"],
];

/** Otherwise the API server would reject the StatefulSet, long after the change was accepted. */
function misspelt(container: Container, at: Path): Problem[] {
  return Object.keys(container).flatMap((field) => {
    const meant = FIELDS.includes(field) ? undefined : nearestOf(field, FIELDS);
    return meant === undefined
      ? []
      : [refuse([...at, field], "unknown to Kubernetes", { remedy: `Use ${meant}.` })];
  });
}
