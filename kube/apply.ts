/**
 * Applies the objects that a reconciler owns, and restores those that were changed or deleted. Even a no-op
 * server-side apply costs a round trip, so two kinds of object are skipped: those that are up to date, and
 * those that were just applied in the same form (a new cluster is reconciled every second).
 *
 * An object is up to date if its annotation has the hash of the whole desired object, which shows that
 * obsolete fields were removed, and if every desired field still has its value or the value that a mutating
 * webhook gave it (webhookMutations.ts).
 *
 * An object with a desired name but another owner is left unchanged and reported (foreign.ts). An object is
 * fetched only if no watch has it: when it is new or foreign, or while a watch is reconnecting.
 */
import { createHash } from "node:crypto";
import { ANNOTATION } from "../api/kinds/labels";
import { sortedJson } from "../api/kinds/sortedJson";
import { exactQuantity } from "../api/kinds/quantity";
import { describeRef, refOf, type KubeObject, type Ref } from "./objects";
import { type Dependents, type ForeignObject, foreignObjectAt } from "./foreign";
import type { Kube } from "./port";
import { Rewritten } from "./rewritten";
import { errorText } from "../api/kinds/errorText";

/** Shorter than the periodic resync, so that each resync checks every object that has no watch. */
const FRESH_MS = 25_000;

export interface Failure {
  readonly ref: Ref;
  readonly dependents: Dependents;
  readonly reason: unknown;
}

export interface ApplyOptions {
  /** Returns which pods depend on the object. Defaults to none. */
  readonly dependents?: (object: KubeObject) => Dependents;
  /** Returns true to skip the object because of earlier objects that are foreign or failed to apply. */
  readonly isLeftOut?: (
    object: KubeObject,
    met: readonly Pick<ForeignObject, "ref" | "dependents">[],
  ) => boolean;
}

/** Some objects could not be applied. `foreign` lists the foreign objects that were also found. */
export class ApplyError extends AggregateError {
  constructor(
    readonly failures: readonly Failure[],
    readonly foreign: readonly ForeignObject[],
  ) {
    const reasons = failures.map(({ reason }) => reason);
    super(reasons, reasons.map(errorText).join("; "));
    this.name = "ObjectApplyError";
  }
}

export class Applier {
  private readonly applied = new Map<string, { readonly hash: string; readonly atMs: number }>();

  /** @param stored returns the object from a watch's cache. Objects that it does not return are fetched. */
  constructor(
    private readonly kube: Pick<Kube, "apply" | "get">,
    private readonly nowMs: () => number,
    private readonly stored: (ref: Ref) => KubeObject | undefined = () => undefined,
    /** May be shared with another applier of the same objects. */
    readonly rewritten: Rewritten = new Rewritten(),
  ) {}

  /**
   * Applies every object in dependency order, even if some fail, and returns the foreign objects that were
   * left unchanged. A failed object's owner is unknown, so objects that depend on it are skipped too.
   * @throws ObjectApplyError, which makes the work queue retry.
   */
  async all(
    objects: readonly KubeObject[],
    { dependents = () => "no pod", isLeftOut = () => false }: ApplyOptions = {},
  ): Promise<readonly ForeignObject[]> {
    const foreign: ForeignObject[] = [];
    const failed: Failure[] = [];
    for (const wave of waves(objects)) {
      const doubtful = [...foreign, ...failed];
      const safe = wave.filter((object) => !isMisbound(object, doubtful) && !isLeftOut(object, doubtful));
      const one = async (object: KubeObject) => {
        try {
          const foreignObject = await this.one(object, dependents(object));
          if (foreignObject) foreign.push(foreignObject);
        } catch (reason) {
          failed.push({ ref: refOf(object), dependents: dependents(object), reason });
        }
      };
      await Promise.all(safe.map(one));
    }
    if (failed.length > 0) throw new ApplyError(failed, foreign);
    return foreign;
  }

  /** Forces a check on the next apply, for an object that is known to have been changed or deleted. */
  forget(object: KubeObject): void {
    this.applied.delete(describeRef(refOf(object)));
  }

  private async one(object: KubeObject, dependents: Dependents): Promise<ForeignObject | undefined> {
    const ref = refOf(object);
    const key = describeRef(ref);
    const wanted = JSON.parse(JSON.stringify(object)) as KubeObject; // Drops undefined fields.
    // Sort the keys, because builders copy fields from the API server, which returns them in its own order.
    const hash = createHash("sha256")
      .update(sortedJson(wanted) ?? "")
      .digest("hex");
    const nowMs = this.nowMs();
    this.expire(nowMs);
    const last = this.applied.get(key);
    if (last?.hash === hash && nowMs - last.atMs < FRESH_MS) return undefined;
    const marked = withMark(wanted, hash.slice(0, 16));
    const known = this.stored(ref);
    const isThere = (found: unknown): boolean =>
      holds(found, marked) || this.rewritten.isOf(key, found, marked);
    if (isThere(known)) return undefined;
    this.applied.delete(key);
    const stored = known ?? (await this.kube.get<KubeObject>(ref));
    const foreignObject = foreignObjectAt(stored, wanted, dependents);
    if (foreignObject) return foreignObject;
    if (!isThere(stored)) this.noteResult(key, await this.kube.apply(marked), marked);
    this.applied.set(key, { hash, atMs: nowMs });
    return undefined;
  }

  private noteResult(key: string, result: KubeObject, marked: KubeObject): void {
    if (holds(result, marked)) this.rewritten.forget(key);
    else this.rewritten.note(key, result, marked);
  }

  /** The map is ordered from oldest to newest, because reapplied objects move to the end. */
  private expire(nowMs: number): void {
    for (const [key, { atMs }] of this.applied) {
      if (nowMs - atMs < FRESH_MS) return;
      this.applied.delete(key);
    }
  }
}

/** A RoleBinding is rejected until its Role exists, and a StatefulSet's pods need those permissions. */
function waves(objects: readonly KubeObject[]): (readonly KubeObject[])[] {
  const last = ["RoleBinding", "StatefulSet"];
  const of = (wanted: string) => objects.filter(({ kind }) => kind === wanted);
  return [objects.filter(({ kind }) => !last.includes(kind)), ...last.map(of)];
}

/**
 * Such a binding would give the cluster's permissions to a foreign service account, or foreign permissions to
 * its pods.
 */
function isMisbound({ kind }: KubeObject, foreign: readonly Pick<ForeignObject, "ref">[]): boolean {
  return kind === "RoleBinding" && foreign.some(({ ref }) => ["ServiceAccount", "Role"].includes(ref.kind));
}

function withMark(object: KubeObject, applied: string): KubeObject {
  const annotations = { ...object.metadata.annotations, [ANNOTATION.applied]: applied };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** These fields contain quantities, which the API server normalises. */
const QUANTITIES: readonly string[] = ["requests", "limits", "divisor", "sizeLimit"];

/**
 * Checks that every desired field is stored, ignoring extra fields such as defaults and those of other
 * managers. Lists must match item by item.
 */
export function holds(stored: unknown, wanted: unknown, isQuantity = false): boolean {
  if (Array.isArray(wanted)) {
    const items: readonly unknown[] = Array.isArray(stored) ? (stored as unknown[]) : [];
    return (
      items.length === wanted.length && wanted.every((item, index) => holds(items[index], item, isQuantity))
    );
  }
  if (typeof wanted === "object" && wanted !== null) {
    if (typeof stored !== "object" || stored === null) return Object.keys(wanted).length === 0;
    const own = stored as Readonly<Record<string, unknown>>;
    return Object.entries(wanted).every(([key, value]) =>
      holds(own[key], value, isQuantity || QUANTITIES.includes(key)),
    );
  }
  // The API server omits empty strings.
  const isNone = wanted === null || wanted === "";
  return (
    stored === wanted || (isNone && stored === undefined) || (isQuantity && isSameAmount(stored, wanted))
  );
}

/** For example, "0.5" equals "500m" and "1024Mi" equals "1Gi". */
function isSameAmount(stored: unknown, wanted: unknown): boolean {
  const [a, b] = [stored, wanted].map((one) =>
    typeof one === "string" || typeof one === "number" ? exactQuantity(one) : undefined,
  );
  return a !== undefined && a === b;
}
