/**
 * Applies objects that the controller does not cache: MySQLUsers, whose watch only signals changes, and the
 * kinds of the Prometheus Operator, which may not be installed. To avoid requests for idle clusters, an
 * object is applied only when its desired state changes or a timer expires.
 */
import { ApplyError } from "../../kube/apply";
import { isAbsentKind } from "../../kube/errors";
import { deleteOwn, type ForeignObject } from "../../kube/foreign";
import { describeRef, refOf, type KubeObject, type Ref } from "../../kube/objects";
import type { Context } from "../run/context";

/** Manual changes are reverted, and newly installed kinds are detected, after at most this long. */
const LOOK_MS = 600_000;

export interface Kept {
  readonly foreign: readonly ForeignObject[];
  /** True if the API server does not serve the kind. */
  readonly isAbsent: boolean;
}

interface Seen extends Kept {
  readonly text: string;
  readonly untilMs: number;
}

type Around = Pick<Context, "applier" | "kube" | "name" | "now">;

export class Unwatched {
  private readonly seen = new Map<string, Seen>();

  /**
   * Applies the object if it is due.
   * @throws any API error except for an unknown kind
   */
  async keep({ applier, now }: Around, object: KubeObject): Promise<Kept> {
    const text = JSON.stringify(object);
    return this.once(refOf(object), text, now, async () => {
      try {
        return { foreign: await applier.all([object]), isAbsent: false };
      } catch (error) {
        const isAbsent =
          error instanceof ApplyError && error.failures.every(({ reason }) => isAbsentKind(reason));
        if (!isAbsent) throw error;
        return { foreign: [], isAbsent };
      }
    });
  }

  /** Deletes the object if it belongs to the cluster and was not deleted recently. */
  async remove({ applier, kube, name, now }: Around, ref: Ref): Promise<void> {
    await this.once(ref, "", now, async () => {
      await deleteOwn(kube, ref, name).catch((error: unknown) => {
        if (!isAbsentKind(error)) throw error;
      });
      applier.forget({ ...ref, metadata: { name: ref.name, namespace: ref.namespace ?? "" } });
      return { foreign: [], isAbsent: false };
    });
  }

  private async once(ref: Ref, text: string, now: Date, act: () => Promise<Kept>): Promise<Kept> {
    const key = describeRef(ref);
    const known = this.seen.get(key);
    if (known?.text === text && now.getTime() < known.untilMs) return known;
    this.seen.delete(key);
    const found = await act();
    this.seen.set(key, { ...found, text, untilMs: now.getTime() + LOOK_MS });
    return found;
  }

  /** Drops the cached results of a cluster whose monitoring was disabled. */
  forget(refs: readonly Ref[]): void {
    for (const ref of refs) this.seen.delete(describeRef(ref));
  }
}
