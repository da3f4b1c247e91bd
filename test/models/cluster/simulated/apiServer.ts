/** Adds to the in-memory API server what the model needs: validation, lost nodes and a clock that it sets. */
import { isNodeReady, type KubeNode } from "../../../../capabilities/core/restarts/preflight/nodeFit";
import type { KubeObject, KubeObjectRef, Pod } from "../../../../lib/kube/objects";
import type { KubeDeleteOptions } from "../../../../lib/kube/port";
import { FakeKube } from "../../../kit/controller/apiServer";
import { applyPodDefaults, validateObject } from "./validation";

export const NAMESPACE = "retail";

/** Stands for the confirmation that a kubelet gives before a terminating pod is removed. */
export const KUBELET_FINALIZER = "kubelet";

export class ValidatingKube extends FakeKube {
  clockMs = Date.parse("2026-11-21T12:00:00Z");
  override readonly nowMs = (): number => this.clockMs;

  copy(): ValidatingKube {
    const copy = new ValidatingKube();
    copy.clockMs = this.clockMs;
    copy.copyStateFrom(this);
    return copy;
  }

  /** Finds an object that is in the model's only namespace, or that has no namespace. */
  findByName<T extends KubeObject>(kind: string, name = ""): T | undefined {
    return this.find<T>(`${kind} ${NAMESPACE}/${name}`) ?? this.find<T>(`${kind} ${name}`);
  }

  isOnLostNode({ spec }: Pod): boolean {
    const node = this.findByName<KubeNode>("Node", spec?.nodeName);
    return spec?.nodeName !== undefined && !(node && isNodeReady(node));
  }

  override async delete(ref: KubeObjectRef, uid?: string, options?: KubeDeleteOptions): Promise<void> {
    const pod = ref.kind === "Pod" ? this.findByName<Pod>("Pod", ref.name) : undefined;
    if (pod && (uid === undefined || uid === pod.metadata.uid)) {
      const isHeld = this.isOnLostNode(pod) && options?.graceSeconds !== 0;
      this.update(pod, { metadata: { finalizers: isHeld ? [KUBELET_FINALIZER] : null } });
    }
    await super.delete(ref, uid, options);
  }

  protected override runAdmission<T extends KubeObject>(object: T): T {
    validateObject(this, object);
    return applyPodDefaults(object);
  }
}
