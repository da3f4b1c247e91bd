/**
 * Reconciles the objects of one kind independently of their cluster, which may be paused or deleted. A watch
 * triggers individual objects. A periodic resync covers missed events and work that becomes due with time.
 */
import { API_VERSION } from "../../../api/kinds/names";
import { isUnknownKindError, isForbiddenError } from "../../../lib/kube/errors";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { WorkQueue, type ReconcileResult } from "../queue/queue";
import { getErrorMessage } from "../../../utils/errorMessage";

/** Failures are retried with a backoff from 5 s to 10 min. */
const QUEUE = { maxConcurrent: 4, maxPerNamespace: 2, baseBackoffMs: 5_000, maxBackoffMs: 600_000 } as const;

export interface ObjectControllerDefinition<O extends KubeObject> {
  readonly kind: string;
  /** Reduces an object to the fields that `isDue` needs. */
  trim(object: KubeObject): KubeObject;
  isDue(object: O, now: Date): boolean;
  /** Reconciles the object, which may no longer be due. Returns when to requeue it, if work remains. */
  run(object: O, now: Date): Promise<ReconcileResult | undefined>;
}

export interface ObjectControllerDependencies {
  readonly kube: KubeClient;
  readonly log?: ControllerLogger;
  readonly now: () => Date;
}

export class PerObjectController<O extends KubeObject> {
  private readonly queue: WorkQueue;

  constructor(
    readonly kind: ObjectControllerDefinition<O>,
    private readonly dependencies: ObjectControllerDependencies,
  ) {
    const onFailure = (object: string, _failures: number, error: unknown, retryMs: number): void =>
      dependencies.log?.warn(
        { object: `${kind.kind} ${object}`, retryMs, error: getErrorMessage(error) },
        "failed to reconcile the object; retrying",
      );
    this.queue = new WorkQueue({ run: (key) => this.reconcileKey(key), onFailure }, QUEUE);
  }

  /** Called for each object from a watch or a list. */
  enqueueIfDue(object: KubeObject): void {
    if (this.kind.isDue(object as O, this.dependencies.now())) this.add(object);
  }

  /** Enqueues the object even if it is not due. */
  add({ metadata }: KubeObject): void {
    this.queue.add(`${metadata.namespace ?? ""}/${metadata.name}`);
  }

  /** Enqueues the objects that are due, and returns all objects. Lists them unless the caller just has. */
  async sweep(listed?: readonly O[]): Promise<readonly O[]> {
    const { kind, trim } = this.kind;
    const all =
      listed ??
      (await this.dependencies.kube
        .list<O>({ apiVersion: API_VERSION, kind, trim })
        .catch((error: unknown) => {
          // The CRD or its permissions may be missing in an installation from an earlier release.
          if (isUnknownKindError(error) || isForbiddenError(error)) return [];
          throw error;
        }));
    all.forEach((object) => this.enqueueIfDue(object));
    return all;
  }

  /** Reads the object from the API server and reconciles it once. */
  async reconcileKey(key: string): Promise<ReconcileResult | undefined> {
    const { kube, now } = this.dependencies;
    const [namespace = "", name = ""] = key.split("/");
    const object = await kube.get<O>({ apiVersion: API_VERSION, kind: this.kind.kind, namespace, name });
    return object && this.kind.run(object, now());
  }
}
