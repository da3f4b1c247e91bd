/** Which cluster an event is about, and whether it is news. Pure but for what newsOf remembers. */
import { createHash } from "node:crypto";
import { ANNOTATION, LABEL } from "../api/kinds/labels";

export interface WatchedObject {
  readonly kind?: string;
  readonly metadata?: {
    readonly name?: string;
    readonly namespace?: string;
    readonly generation?: number;
    readonly deletionTimestamp?: unknown;
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  /** Of our own kinds. */
  readonly spec?: { readonly cluster?: unknown; readonly clusterNamespace?: string };
}

/**
 * "namespace/name" of the cluster that an object is, belongs to, or is about: the one answer to that. A
 * MySQLOperation, or a MySQLUser, may be about a cluster of another namespace; what the controller and the
 * agents make has the cluster's label.
 */
export function clusterOf({ kind, metadata, spec }: WatchedObject): string | undefined {
  if (metadata?.namespace === undefined) return undefined;
  if (kind === "MySQLCluster") return `${metadata.namespace}/${metadata.name ?? ""}`;
  if (kind?.startsWith("MySQL") && typeof spec?.cluster === "string")
    return `${spec.clusterNamespace ?? metadata.namespace}/${spec.cluster}`;
  const name = metadata.labels?.[LABEL.cluster];
  return name === undefined ? undefined : `${metadata.namespace}/${name}`;
}

/** How soon a cluster is looked at: at once; after a failover; after a hand-over, whatever else changes. */
export type Haste = "now" | "afterFailover" | "afterHandOver";

/**
 * Agents write slices in the midst of a failover, and a primary whose pod is deleted hands over. The
 * controller has nothing to add to that: its lists and status would only compete with the election for a
 * machine, or for the API server.
 */
export function hasteOf({ kind, metadata }: WatchedObject): Haste {
  if (kind === "EndpointSlice") return "afterFailover";
  const isPrimary = kind === "Pod" && metadata?.labels?.[LABEL.role] === "primary";
  return isPrimary && metadata.deletionTimestamp !== undefined ? "afterHandOver" : "now";
}

/**
 * Whether a pod is news to its cluster. That of a program (a Job, the archive) tells its progress every
 * other second for hours, or for as long as the cluster exists: only how it stands is news, and the progress
 * is read when the cluster is looked at anyway.
 */
export function newsOfPrograms(): (object: WatchedObject) => boolean {
  const seen = new Map<string, string>();
  return (object) => {
    const { name, namespace, annotations, deletionTimestamp } = object.metadata ?? {};
    if (annotations?.[ANNOTATION.job] === undefined) return true;
    const { status } = object as { readonly status?: { readonly phase?: string } };
    const key = `${namespace ?? ""}/${name ?? ""}`;
    const facts = `${status?.phase ?? ""} ${String(deletionTimestamp ?? "")}`;
    const isNews = seen.get(key) !== facts;
    if (deletionTimestamp === undefined) seen.set(key, facts);
    else seen.delete(key);
    return isNews;
  };
}

/** Objects of which newsOf remembers how they were. */
const SEEN_MAX = 50_000;

/**
 * A watch also brings back what we write into the status ourselves: without this, every status patch would be
 * the next reconcile (pepr.md, Watches). News is what a user or another controller changed.
 */
export function newsOf(): (object: WatchedObject) => boolean {
  const seen = new Map<string, string>();
  return (object) => {
    const { name, namespace, generation, deletionTimestamp, finalizers, labels, annotations } =
      object.metadata ?? {};
    const key = `${namespace ?? ""}/${name ?? ""}`;
    const facts = createHash("sha1")
      .update(JSON.stringify([generation, deletionTimestamp, finalizers, labels, annotations]))
      .digest("base64");
    const known = seen.get(key);
    seen.delete(key);
    seen.set(key, facts);
    // The longest unheard of stand first; one that is forgotten is news once more.
    const [oldest] = seen.keys();
    if (seen.size > SEEN_MAX && oldest !== undefined) seen.delete(oldest);
    return known !== facts;
  };
}
