/** Adapts the in-memory API server to simulations that span months. */
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeListQuery } from "../../../lib/kube/port";
import { FakeKube } from "../../kit/controller/apiServer";

export class ApiServer extends FakeKube {
  /** A kind whose lists are empty, as in a namespace that denies them. */
  hiddenKind: string | undefined;

  constructor(
    nowMs: () => number,
    protected override readonly createUid: () => string,
  ) {
    super(nowMs);
  }

  /** Events are discarded, because every list would have to pass over months of them. */
  override async create(object: KubeObject): Promise<KubeObject | false> {
    return object.kind === "Event" ? object : super.create(object);
  }

  override async list<T extends KubeObject>(query: KubeListQuery): Promise<T[]> {
    return query.kind === this.hiddenKind ? [] : super.list<T>(query);
  }
}
