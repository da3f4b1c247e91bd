/** An in-memory API server with UIDs, generations, finalizers, server-side apply and validation. */
import { isDeepStrictEqual } from "node:util";
import type { KubeObject, Pod, KubeObjectRef } from "../../../../lib/kube/objects";
import { computeMergePatch } from "../../../../lib/kube/patch";
import {
  KubeError,
  type ContainerResizeRequest,
  type KubeClient,
  type KubeDeleteOptions,
  type KubeListQuery,
} from "../../../../lib/kube/port";
import { isNodeReady, type KubeNode } from "../../../../capabilities/core/restarts/preflight/nodeFit";
import { merge, type Fields } from "../schema";
import { applyPodDefaults, validateObject } from "./validation";

export const NAMESPACE = "retail";

/** Stands for the confirmation that a kubelet gives before a terminating pod is removed. */
const KUBELET_FINALIZER = "kubelet";

type Stored = KubeObject & { readonly spec?: unknown };

/** Stored objects are never modified, so a copy of the server can share them. There is only one namespace. */
export class SimulatedApiServer implements KubeClient {
  nowMs = Date.parse("2026-11-21T12:00:00Z");
  onChange: (object: KubeObject, previous: KubeObject | undefined) => void = () => undefined;
  private lastResourceVersion = 0;
  private readonly objectsByKind = new Map<string, Map<string, Stored>>();
  private lastAppliedByUid = new Map<string | undefined, KubeObject>();

  copy(): SimulatedApiServer {
    const copy = new SimulatedApiServer();
    copy.nowMs = this.nowMs;
    copy.lastResourceVersion = this.lastResourceVersion;
    copy.lastAppliedByUid = new Map(this.lastAppliedByUid);
    for (const [kind, objects] of this.objectsByKind) copy.objectsByKind.set(kind, new Map(objects));
    return copy;
  }

  get timestamp(): string {
    return new Date(this.nowMs).toISOString().replace(".000", "");
  }

  find<T extends KubeObject = Stored>(kind: string, name = ""): T | undefined {
    return this.objectsByKind.get(kind)?.get(name) as T | undefined;
  }

  all<T extends KubeObject>(kind: string): T[] {
    return [...(this.objectsByKind.get(kind)?.values() ?? [])] as T[];
  }

  /** Stores an object without validating it. */
  store<T extends Stored>(object: T): T {
    const { kind, metadata } = object;
    const previous = this.find<T>(kind, metadata.name);
    if (previous && isDeepStrictEqual(previous, object)) return previous;
    const isSameSpec = previous && isDeepStrictEqual(previous.spec, object.spec);
    const resourceVersion = String(++this.lastResourceVersion);
    const {
      uid,
      creationTimestamp,
      generation = 0,
    } = previous?.metadata ?? {
      uid: `${resourceVersion.padStart(8, "0")}-0000-4000-8000-000000000000`,
      creationTimestamp: this.timestamp,
    };
    const stored = merge(object, {
      metadata: {
        resourceVersion,
        uid,
        creationTimestamp,
        generation: isSameSpec ? generation : generation + 1,
      },
    });
    const objects = this.objectsByKind.get(kind) ?? new Map<string, Stored>();
    this.objectsByKind.set(kind, objects.set(metadata.name, stored));
    if (metadata.deletionTimestamp !== undefined && !metadata.finalizers?.length) {
      objects.delete(metadata.name);
      this.listDependents(stored).forEach((dependent) => this.remove(dependent));
    }
    this.onChange(stored, previous);
    return stored;
  }

  update<T extends KubeObject>(object: T, patch: object): T {
    return this.store(merge(object, patch));
  }

  remove(object: KubeObject): void {
    this.update(object, {
      metadata: { deletionTimestamp: object.metadata.deletionTimestamp ?? this.timestamp },
    });
  }

  /** Validates and stores an object. Throws a KubeError if it is rejected. */
  write<T extends KubeObject>(object: T): T {
    validateObject(this, object);
    return this.store(applyPodDefaults(object));
  }

  async get<T extends KubeObject>({
    kind,
    name,
    namespace = NAMESPACE,
  }: KubeObjectRef): Promise<T | undefined> {
    return namespace === NAMESPACE ? this.find<T>(kind, name) : undefined;
  }

  async list<T extends KubeObject>(query: KubeListQuery): Promise<T[]> {
    const { kind, namespace = NAMESPACE, labels = {}, requiredLabels = [], fields = {} } = query;
    const read = (object: unknown, path: string) =>
      path.split(".").reduce((parent, key) => (parent as Fields | undefined)?.[key], object);
    return this.all<T>(kind).filter(
      (object) =>
        namespace === NAMESPACE &&
        requiredLabels.every((key) => object.metadata.labels?.[key] !== undefined) &&
        Object.entries(labels).every(([key, value]) => object.metadata.labels?.[key] === value) &&
        Object.entries(fields).every(([path, value]) => read(object, path) === value),
    );
  }

  async create(object: KubeObject): Promise<KubeObject | false> {
    return !this.find(object.kind, object.metadata.name) && this.write(object);
  }

  async dryRunCreate<T extends KubeObject>(object: T): Promise<T> {
    validateObject(this, object);
    return applyPodDefaults(object);
  }

  async apply<T extends KubeObject>(request: T): Promise<T> {
    const { resourceVersion, ...metadata } = request.metadata;
    const object = { ...request, metadata } as T;
    const previous = this.find<T>(object.kind, object.metadata.name);
    if (previous && resourceVersion !== undefined && resourceVersion !== previous.metadata.resourceVersion)
      throw new KubeError(409, `apply ${object.kind} ${metadata.name}`, "the object has been modified");
    const changes = computeMergePatch(this.lastAppliedByUid.get(previous?.metadata.uid), object) ?? {};
    const stored = this.write(merge(merge(previous, changes), object)!);
    this.lastAppliedByUid.set(stored.metadata.uid, object);
    return stored;
  }

  async patch<T extends KubeObject>({ kind, name }: KubeObjectRef, change: object): Promise<T> {
    const previous = this.find<T>(kind, name);
    if (!previous) throw new KubeError(404, `patch ${kind} ${name}`, "not found");
    const patched = merge(previous, change);
    if (patched.metadata.resourceVersion !== previous.metadata.resourceVersion)
      throw new KubeError(409, `patch ${kind} ${name}`, "the object has been modified");
    return this.write(patched);
  }

  patchStatus(ref: KubeObjectRef, status: object, resourceVersion?: string): Promise<KubeObject> {
    return this.patch(ref, { metadata: { resourceVersion }, status });
  }

  async resize(ref: KubeObjectRef, { name, resources }: ContainerResizeRequest): Promise<void> {
    const containers = this.find<Pod>("Pod", ref.name)?.spec?.containers.map((container) =>
      container.name === name ? merge(container, { resources }) : container,
    );
    await this.patch(ref, { spec: { containers } });
  }

  async delete({ kind, name }: KubeObjectRef, uid?: string, options?: KubeDeleteOptions): Promise<void> {
    const object = this.find(kind, name);
    if (!object || (uid !== undefined && uid !== object.metadata.uid)) return;
    if (kind !== "Pod") return this.remove(object);
    const isHeld = this.isOnLostNode(object as Pod) && options?.graceSeconds !== 0;
    this.remove(this.update(object, { metadata: { finalizers: isHeld ? [KUBELET_FINALIZER] : null } }));
  }

  isOnLostNode({ spec }: Pod): boolean {
    const node = this.find<KubeNode>("Node", spec?.nodeName);
    return spec?.nodeName !== undefined && !(node && isNodeReady(node));
  }

  async deleteAndOrphan(ref: KubeObjectRef, uid?: string): Promise<void> {
    const owner = this.find(ref.kind, ref.name);
    if (!owner || (uid !== undefined && uid !== owner.metadata.uid)) return;
    for (const dependent of this.listDependents(owner))
      this.update(dependent, { metadata: { ownerReferences: null } });
    this.remove(owner);
  }

  private listDependents(owner: KubeObject): KubeObject[] {
    return [...this.objectsByKind.keys()]
      .flatMap((kind) => this.all(kind))
      .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid));
  }
}
