/** Which backup is restored: one that a MySQLBackup tells of, or a place in a store of the cluster. */
import { isOfAll, MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../../api/kinds/names";
import type { NamedStore } from "../../../api/kinds/storePlace";
import type { Cluster } from "../../cluster/cluster";
import type { KubeObject } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import { findPlace, type FoundPlace } from "./places";
import { findSnapshot, type FoundSnapshot } from "./snapshots";

/** The store that it names, as the cluster has it; the first where it names none. */
export function storeFor(
  { spec }: Cluster,
  name: string | undefined,
): NamedStore | { readonly waitsFor: string } {
  const stores = spec.backup?.stores ?? [];
  const found = name === undefined ? stores[0] : stores.find((store) => store.name === name);
  if (found) return found;
  return {
    waitsFor: name === undefined ? "a store in spec.backup.stores" : `store ${name} in spec.backup.stores`,
  };
}

/** As the cluster named it when the backup began. */
export const storeIn = ({ status }: MySQLBackup): NamedStore =>
  (status?.store ?? { name: "" }) as unknown as NamedStore;

/** As people name a backup. */
export interface NamedBackup {
  readonly backup?: string;
  /** For one whose MySQLBackup is gone. */
  readonly store?: string;
  readonly path?: string;
}

export interface Source {
  readonly place: FoundPlace;
  readonly path: string;
  /** Its data are in this VolumeSnapshot; absent = in the store. */
  readonly snapshot?: FoundSnapshot;
  /** A dump of some databases. */
  readonly isPartial?: true;
}

export type Sought = Source | { readonly waitsFor: string } | { readonly failure: string };

interface Asking {
  readonly cluster: Cluster;
  /** The namespace in which the backup is named. The Job runs in that of the cluster. */
  readonly asking: string;
}

export async function findSource(
  kube: Pick<Kube, "get">,
  { backup, store, path = "" }: NamedBackup,
  { cluster, asking }: Asking,
): Promise<Sought> {
  const { namespace } = cluster.metadata;
  if (backup !== undefined) return sourceIn(kube, { namespace: asking, name: backup }, namespace);
  const named = storeFor(cluster, store);
  const place = "waitsFor" in named ? named : await findPlace(kube, named, namespace);
  return "waitsFor" in place ? place : { place, path };
}

/** As a MySQLBackup has it. */
async function sourceIn(
  kube: Pick<Kube, "get">,
  named: { readonly namespace: string; readonly name: string },
  home: string,
): Promise<Sought> {
  const { name } = named;
  const ref = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, ...named };
  const backup = await kube.get<MySQLBackup & KubeObject>(ref);
  if (!backup) return { waitsFor: `MySQLBackup ${name}, which does not exist` };
  const { clusterNamespace = named.namespace } = backup.spec;
  // Its store is named by Secrets of that namespace.
  if (clusterNamespace !== home)
    return {
      failure: `MySQLBackup ${name} is of a cluster in ${clusterNamespace}. Name its store and path.`,
    };
  const { phase, path: own } = backup.status ?? {};
  if (phase === "Failed") return { failure: `MySQLBackup ${name} has failed: there is nothing to restore.` };
  if (phase !== "Succeeded" || own === undefined) return { waitsFor: `MySQLBackup ${name} to succeed` };
  const place = await findPlace(kube, storeIn(backup), home);
  if ("waitsFor" in place) return place;
  const taken = backup.status?.snapshot;
  if (taken === undefined) return { place, path: own, ...(!isOfAll(backup) && { isPartial: true }) };
  const snapshot = await findSnapshot(kube, home, taken);
  return "waitsFor" in snapshot ? snapshot : { place, path: own, snapshot };
}
