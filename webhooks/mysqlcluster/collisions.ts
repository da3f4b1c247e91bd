/**
 * Rejects name collisions between clusters in a namespace. For example, clusters shop and shop-primary both
 * need a Service shop-primary, and pool eu of shop collides with cluster shop-eu. The controller never takes
 * over another cluster's objects, so the second cluster would stay Stalled. Checking Services is enough:
 * clusters that collide on a StatefulSet also collide on its pool's Service, and every other name is the
 * cluster's full name followed by one word.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { listClusterServices, type ClusterService } from "../../api/plan/services";
import type { ClusterAdmissionChange } from "./rule";

type ClusterManifest = Pick<MySQLCluster, "metadata" | "spec">;

/** The limit that the schema enforces. */
const MAX_CLUSTER_NAME_LENGTH = 32;

/** Rejects a new Service whose name another cluster already uses. */
export function validateServiceNameCollisions({
  next,
  previous,
  facts,
}: ClusterAdmissionChange): ValidationProblem[] {
  const fresh = listAddedServices(next, previous);
  return (facts.similarClusters ?? []).flatMap((other) => {
    const otherNames = listServiceNames(other);
    const shared = fresh.find(({ name }) => otherNames.includes(name));
    if (shared === undefined) return [];
    const { path, value } = shared.requestedBy ?? { path: ["metadata", "name"], value: next.metadata.name };
    const problem = `Service ${shared.name} belongs to cluster ${other.metadata.name}`;
    return [rejectField(path, problem, { got: value, remedy: "Choose a different value." })];
  });
}

/**
 * Returns the names of clusters that could own a Service that this change adds. A Service's name is its
 * cluster's name, optionally followed by a dash and a suffix.
 */
export function listPossiblyCollidingClusters(
  next: ClusterManifest,
  previous?: ClusterManifest,
): readonly string[] {
  const prefixes = listAddedServices(next, previous).flatMap(({ name }) => {
    const parts = name.split("-");
    return parts.map((_, i) => parts.slice(0, i + 1).join("-"));
  });
  return [...new Set(prefixes)].filter(
    (name) => name !== next.metadata.name && name.length <= MAX_CLUSTER_NAME_LENGTH,
  );
}

function listAddedServices(next: ClusterManifest, previous: ClusterManifest | undefined): ClusterService[] {
  const before = previous === undefined ? [] : listServiceNames(previous);
  return listClusterServices(next.metadata.name, next.spec).filter(({ name }) => !before.includes(name));
}

const listServiceNames = ({ metadata, spec }: ClusterManifest): string[] =>
  listClusterServices(metadata.name, spec).map(({ name }) => name);
