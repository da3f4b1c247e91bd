/**
 * Rejects name collisions between clusters in a namespace. For example, clusters shop and shop-primary both
 * need a Service shop-primary, and pool eu of shop collides with cluster shop-eu. The controller never takes
 * over another cluster's objects, so the second cluster would stay Stalled. Checking Services is enough:
 * clusters that collide on a StatefulSet also collide on its pool's Service, and every other name is the
 * cluster's full name followed by one word.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { refuse, type Problem } from "../../api/kinds/problem";
import { servicesOf, type NamedService } from "../../api/plan/services";
import type { Change } from "./rule";

type Asked = Pick<MySQLCluster, "metadata" | "spec">;

/** The limit that the schema enforces. */
const NAME_MAX = 32;

/** Rejects a new Service whose name another cluster already uses. */
export function validateCollisions({ next, previous, facts }: Change): Problem[] {
  const fresh = freshServices(next, previous);
  return (facts.neighbours ?? []).flatMap((other) => {
    const theirs = namesOf(other);
    const shared = fresh.find(({ name }) => theirs.includes(name));
    if (shared === undefined) return [];
    const { path, got } = shared.askedAt ?? { path: ["metadata", "name"], got: next.metadata.name };
    const what = `Service ${shared.name} belongs to cluster ${other.metadata.name}`;
    return [refuse(path, what, { got, remedy: "Choose a different value." })];
  });
}

/**
 * Returns the names of clusters that could own a Service that this change adds. A Service's name is its
 * cluster's name, optionally followed by a dash and a suffix.
 */
export function neighboursOf(next: Asked, previous?: Asked): readonly string[] {
  const heads = freshServices(next, previous).flatMap(({ name }) => {
    const parts = name.split("-");
    return parts.map((_, i) => parts.slice(0, i + 1).join("-"));
  });
  return [...new Set(heads)].filter((name) => name !== next.metadata.name && name.length <= NAME_MAX);
}

function freshServices(next: Asked, previous: Asked | undefined): NamedService[] {
  const before = previous === undefined ? [] : namesOf(previous);
  return servicesOf(next.metadata.name, next.spec).filter(({ name }) => !before.includes(name));
}

const namesOf = ({ metadata, spec }: Asked): string[] =>
  servicesOf(metadata.name, spec).map(({ name }) => name);
