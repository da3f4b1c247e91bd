/**
 * The cluster whose data this one follows, or is about to follow: another object, with Secrets of its own.
 */
import { admits } from "../../api/kinds/allowedNamespaces";
import { depositionOf } from "../../api/kinds/deposed";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { movesIn } from "../../api/kinds/outside";
import { abilitiesOf, SERIES } from "../../api/mysql/series";
import type { Secret } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import type { Cluster } from "../cluster/cluster";
import { clusterRef, placeIn, type Place } from "../run/otherCluster";

export interface Other {
  readonly cluster: MySQLCluster;
  readonly clusterId: string;
  /** Accounts, certificates and what MySQL's port shows. */
  readonly secrets: Readonly<Record<"system" | "agent" | "tls", Secret>>;
}

/**
 * The one that has deposed it; by its spec; by its status where the spec says it no longer, and the writes
 * have not come over yet. undefined = there is none.
 */
export function otherOf({ metadata, spec, status }: Cluster): Place | undefined {
  const { by } = depositionOf({ metadata }) ?? {};
  const { cluster: name, namespace = metadata.namespace } = spec.replicaOf ?? {};
  if (by === undefined && name !== undefined) return { name, namespace };
  if (by === undefined && movesIn(spec)) return undefined;
  return placeIn(by ?? status?.replicaOf?.source);
}

/** @returns what is missing, as the end of a sentence "waits for" */
export async function readOther(
  kube: Pick<Kube, "get">,
  { name, namespace }: Place,
  own: Cluster,
): Promise<Other | { readonly waitsFor: string }> {
  const where = `${namespace}/${name}`;
  const cluster = await kube.get<MySQLCluster>(clusterRef({ name, namespace }));
  if (!cluster) return { waitsFor: `cluster ${where}, which does not exist` };
  if (!admits(cluster, own.metadata.namespace))
    return { waitsFor: `${where} to admit ${own.metadata.namespace}: add it to its allowedNamespaces` };
  const unfit = whyUnfit(cluster, own);
  if (unfit !== undefined) return { waitsFor: unfit };
  const clusterId = cluster.metadata.annotations?.[ANNOTATION.clusterId];
  const read = (secret: string) =>
    kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name: secret });
  const [system, agent, tls] = await Promise.all(
    [names.systemSecret(name), names.agentSecret(name), names.tlsSecret(name)].map(read),
  );
  if (clusterId === undefined || !system || !agent || !tls)
    return { waitsFor: `${where}, which is being made` };
  return { cluster, clusterId, secrets: { system, agent, tls } };
}

/** Commits that it loses would stay here, and nobody would notice. */
function whyUnfit({ metadata, spec }: MySQLCluster, own: Cluster): string | undefined {
  const where = `${metadata.namespace}/${metadata.name}`;
  if (spec.topology === "async")
    return `${where} to have topology raft: with async it may lose what this one has`;
  if (spec.topology === "group")
    return `a cluster with topology raft in the place of ${where}: no group has a second site yet`;
  const [theirs, ours] = [spec.version ?? own.spec.version, own.spec.version].map(abilitiesOf);
  return theirs && ours && SERIES.indexOf(theirs) > SERIES.indexOf(ours)
    ? `MySQL ${theirs.name} here, which ${where} runs: set spec.version`
    : undefined;
}
