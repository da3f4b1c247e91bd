/** Caches MySQLReadPools from the watch, so that a cluster without any costs no API request. */
import { MYSQLREADPOOL_KIND, type MySQLReadPool } from "../../api/kinds/mysqlreadpool";
import type { KubeObject } from "../../kube/objects";
import { clusterOf } from "../../kube/watchEvents";

export type ReadPool = MySQLReadPool & KubeObject;

export class PoolBook {
  readonly kind = { kind: MYSQLREADPOOL_KIND, trim: (object: KubeObject): KubeObject => object };
  private readonly pools = new Map<string, ReadPool>();

  /** `wake` is called with the cluster's key when a pool's size changes. */
  constructor(private readonly wake: (cluster: string) => void = () => undefined) {}

  /** Stores an object from a watch or a list. A status-only change does not wake the cluster. */
  note(object: KubeObject): void {
    const pool = object as ReadPool;
    const key = keyOf(pool);
    const known = this.pools.get(key);
    this.pools.set(key, pool);
    const cluster = clusterOf(pool);
    const isNews = known?.metadata.uid !== pool.metadata.uid || known?.spec.instances !== pool.spec.instances;
    if (cluster !== undefined && isNews) this.wake(cluster);
  }

  forget(pool: ReadPool): void {
    this.pools.delete(keyOf(pool));
  }

  /** Returns the oldest first. */
  of(cluster: string): readonly ReadPool[] {
    const age = ({ metadata }: ReadPool): string => `${metadata.creationTimestamp ?? ""} ${metadata.name}`;
    return [...this.pools.values()]
      .filter((pool) => clusterOf(pool) === cluster)
      .sort((a, b) => (age(a) < age(b) ? -1 : 1));
  }
}

const keyOf = ({ metadata }: ReadPool): string => `${metadata.namespace ?? ""}/${metadata.name}`;
