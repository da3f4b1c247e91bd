/** Wraps the Kubernetes client to record metrics for its requests. */
import { wrapKube } from "./wrap";
import { type Kube, KubeError } from "./port";

export interface ApiCall {
  readonly verb: "apply" | "create" | "get" | "list" | "patch" | "patch-status" | "resize" | "delete";
  readonly kind: string;
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  readonly seconds: number;
}

export function meteredKube(kube: Kube, hear: (call: ApiCall) => void): Kube {
  const count = async <T>(
    verb: ApiCall["verb"],
    { kind }: { readonly kind: string },
    call: Promise<T>,
    /** Derives the HTTP status from the client's return value. */
    statusOf: (answer: T) => number = () => 200,
  ): Promise<T> => {
    const startMs = performance.now();
    const told = (status: number) =>
      hear({ verb, kind, status, seconds: (performance.now() - startMs) / 1_000 });
    try {
      const answer = await call;
      told(statusOf(answer));
      return answer;
    } catch (error) {
      told(error instanceof KubeError ? error.status : 0);
      throw error;
    }
  };
  return wrapKube(kube, {
    apply: (object) => count("apply", object, kube.apply(object)),
    create: (object) => count("create", object, kube.create(object), (made) => (made ? 201 : 409)),
    get: (ref) => count("get", ref, kube.get<never>(ref), (found) => (found === undefined ? 404 : 200)),
    list: (query) => count("list", query, kube.list<never>(query)),
    patch: (ref, change) => count("patch", ref, kube.patch<never>(ref, change)),
    resize: (pod, container) => count("resize", pod, kube.resize(pod, container)),
    patchStatus: (ref, status, read) => count("patch-status", ref, kube.patchStatus(ref, status, read)),
    delete: (ref, uid, grace) => count("delete", ref, kube.delete(ref, uid, grace)),
  });
}
