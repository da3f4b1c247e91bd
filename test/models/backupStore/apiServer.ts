/** Adds to the fake Kubernetes API what retention relies on: UIDs, the server's clock and finalizers. */
import { describeObjectRef, type KubeObject, type KubeObjectRef } from "../../../lib/kube/objects";
import type { KubeListQuery } from "../../../lib/kube/port";
import { FakeKube } from "../../kit/controller/fakes";

export class ApiServer extends FakeKube {
  /** A kind whose lists are empty, as in a namespace that denies them. */
  hiddenKind: string | undefined;

  constructor(
    private readonly nowMs: () => number,
    private readonly createUid: () => string,
  ) {
    super();
  }

  /** Events are discarded, because every list would have to pass over months of them. */
  override async create(object: KubeObject): Promise<KubeObject | false> {
    return object.kind === "Event" ? object : super.create(await this.dryRunCreate(object));
  }

  override async dryRunCreate<T extends KubeObject>(object: T): Promise<T> {
    const assigned = { uid: this.createUid(), generation: 1, creationTimestamp: this.formatNow() };
    return { ...object, metadata: { ...object.metadata, ...assigned } };
  }

  override async list<T extends KubeObject>(query: KubeListQuery): Promise<T[]> {
    if (query.kind === this.hiddenKind) return [];
    const all = await super.list<T>(query);
    return query.trim ? all.map((object) => query.trim?.(object) as T) : all;
  }

  override async delete(ref: KubeObjectRef, uid?: string): Promise<void> {
    const { finalizers = [], deletionTimestamp } = this.find(describeObjectRef(ref))?.metadata ?? {};
    if (finalizers.length === 0) return super.delete(ref, uid);
    await this.patch(ref, { metadata: { deletionTimestamp: deletionTimestamp ?? this.formatNow() } });
  }

  private formatNow(): string {
    return new Date(this.nowMs()).toISOString().replace(/\.\d+/, "");
  }
}
