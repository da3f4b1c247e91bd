/** Caches MySQLUsers and MySQLDatabases from watches and resyncs, indexed by cluster. */
import { MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { clusterKeyOf } from "../records/openRecords";
import { isUser, keyOf, type Declared } from "./kind";
import { isShortened, userLabel } from "./userLabel";

export class DeclaredBook {
  private readonly objects = new Map<string, Declared>();
  private readonly byCluster = new Map<string, Set<string>>();
  /**
   * The resource version that the controller last overwrote, by object. A lagging watch may deliver it again.
   */
  private readonly former = new Map<string, string>();

  /** Stores an object that the controller has just written. */
  write(object: Declared, over: string | undefined): void {
    if (over !== undefined) this.former.set(keyOf(object), over);
    this.note(object);
  }

  note(object: Declared): void {
    const key = keyOf(object);
    const { resourceVersion } = object.metadata;
    if (resourceVersion !== undefined && this.former.get(key) === resourceVersion) return;
    this.objects.set(key, object);
    const cluster = clusterKeyOf(object);
    this.byCluster.set(cluster, (this.byCluster.get(cluster) ?? new Set()).add(key));
  }

  forget(object: Pick<Declared, "kind" | "metadata">): void {
    const key = keyOf(object);
    const known = this.objects.get(key);
    if (!known) return;
    this.objects.delete(key);
    this.former.delete(key);
    const cluster = clusterKeyOf(known);
    const own = this.byCluster.get(cluster);
    own?.delete(key);
    if (own?.size === 0) this.byCluster.delete(cluster);
  }

  /** Replaces all cached objects of one kind. */
  replace(kind: Declared["kind"], objects: readonly Declared[]): void {
    const there = new Set(objects.map(keyOf));
    for (const [key, object] of this.objects)
      if (object.kind === kind && !there.has(key)) this.forget(object);
    objects.forEach((object) => this.note(object));
  }

  of(cluster: string): readonly Declared[] {
    return [...(this.byCluster.get(cluster) ?? [])].flatMap((key) => this.objects.get(key) ?? []);
  }

  /** Finds the MySQLUser that a Secret's user label refers to. */
  findUser(namespace: string, label: string): Declared | undefined {
    if (!isShortened(label)) return this.objects.get(`${MYSQLUSER_KIND} ${namespace}/${label}`);
    return [...this.objects.values()].find(
      (one) => isUser(one) && one.metadata.namespace === namespace && userLabel(one) === label,
    );
  }

  get clusters(): readonly string[] {
    return [...this.byCluster.keys()];
  }
}
