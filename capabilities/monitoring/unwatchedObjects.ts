/**
 * Applies objects that the controller does not cache: MySQLUsers, whose watch only signals changes, and the
 * kinds of the Prometheus Operator, which may not be installed. To avoid requests for idle clusters, an
 * object is applied only when its desired state changes or a timer expires.
 */
import { ObjectApplyError } from "../../lib/kube/apply";
import { isUnknownKindError } from "../../lib/kube/errors";
import { deleteIfOwnedByCluster, type ForeignObject } from "../../lib/kube/foreign";
import { describeObjectRef, toObjectRef, type KubeObject, type KubeObjectRef } from "../../lib/kube/objects";
import type { ReconcileContext } from "../core/reconciler/context";

/** Manual changes are reverted, and newly installed kinds are detected, after at most this long. */
const REAPPLY_INTERVAL_MS = 600_000;

export interface UnwatchedApplyResult {
  readonly foreignObjects: readonly ForeignObject[];
  readonly isKindMissing: boolean;
}

interface CachedResult extends UnwatchedApplyResult {
  readonly text: string;
  readonly untilMs: number;
}

type ApplyContext = Pick<ReconcileContext, "applier" | "kube" | "name" | "now">;

export class UnwatchedObjectApplier {
  private readonly results = new Map<string, CachedResult>();

  /**
   * Applies the object if it is due.
   * @throws any API error except for an unknown kind
   */
  async apply({ applier, now }: ApplyContext, object: KubeObject): Promise<UnwatchedApplyResult> {
    const text = JSON.stringify(object);
    return this.runIfDue(toObjectRef(object), text, now, async () => {
      try {
        return { foreignObjects: await applier.applyAll([object]), isKindMissing: false };
      } catch (error) {
        const isKindMissing =
          error instanceof ObjectApplyError &&
          error.failures.every(({ reason }) => isUnknownKindError(reason));
        if (!isKindMissing) throw error;
        return { foreignObjects: [], isKindMissing };
      }
    });
  }

  /** Deletes the object if it belongs to the cluster and was not deleted recently. */
  async remove({ applier, kube, name, now }: ApplyContext, ref: KubeObjectRef): Promise<void> {
    await this.runIfDue(ref, "", now, async () => {
      await deleteIfOwnedByCluster(kube, ref, name).catch((error: unknown) => {
        if (!isUnknownKindError(error)) throw error;
      });
      applier.forget({ ...ref, metadata: { name: ref.name, namespace: ref.namespace ?? "" } });
      return { foreignObjects: [], isKindMissing: false };
    });
  }

  private async runIfDue(
    ref: KubeObjectRef,
    text: string,
    now: Date,
    act: () => Promise<UnwatchedApplyResult>,
  ): Promise<UnwatchedApplyResult> {
    const key = describeObjectRef(ref);
    const known = this.results.get(key);
    if (known?.text === text && now.getTime() < known.untilMs) return known;
    this.results.delete(key);
    const found = await act();
    this.results.set(key, { ...found, text, untilMs: now.getTime() + REAPPLY_INTERVAL_MS });
    return found;
  }

  /** Drops the cached results of a cluster whose monitoring was disabled. */
  forget(refs: readonly KubeObjectRef[]): void {
    for (const ref of refs) this.results.delete(describeObjectRef(ref));
  }
}
