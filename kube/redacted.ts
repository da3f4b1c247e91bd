/** Keeps Secret values out of events and status messages (log.ts does the same for logs). */
import type { Secrecy } from "./log";
import { wrapKube } from "./wrap";
import type { KubeObject, Ref } from "./objects";
import { type Kube, KubeError } from "./port";

/**
 * Wraps the client so that every Secret that passes through is registered with the redactor, and event
 * messages and API errors, which end up in the status, are redacted.
 */
export function redactedKube(kube: Kube, secrecy: Secrecy): Kube {
  const noted = <T extends KubeObject | undefined>(object: T): T => {
    if (object?.kind === "Secret") secrecy.learn(object);
    return object;
  };
  const clean = <T extends KubeObject>(object: T): T => {
    const { message } = object as { readonly message?: unknown };
    if (object.kind !== "Event" || typeof message !== "string") return noted(object);
    return { ...object, message: secrecy.hide(message) };
  };
  const quiet = <T>(answer: Promise<T>): Promise<T> =>
    answer.catch((error: unknown) => {
      throw discreetError(error, secrecy);
    });
  return wrapKube(kube, {
    apply: async (object) => noted(await quiet(kube.apply(clean(object)))),
    create: (object) => quiet(kube.create(clean(object))),
    get: async (ref) => noted(await kube.get(ref)) as never,
    list: async (query) => (await kube.list(query)).map((object) => noted(object)) as never,
    patch: async <T extends KubeObject>(ref: Ref, change: object) =>
      noted(await quiet(kube.patch<T>(ref, change))),
    resize: (pod, container) => quiet(kube.resize(pod, container)),
    patchStatus: (ref, status, read) => quiet(kube.patchStatus(ref, status, read)),
    delete: (ref, uid, grace) => quiet(kube.delete(ref, uid, grace)),
  });
}

function discreetError(error: unknown, secrecy: Secrecy): unknown {
  if (!(error instanceof KubeError)) return error;
  const { status, what, reason, retryAfterMs } = error;
  const hidden = secrecy.hide(reason);
  return hidden === reason ? error : new KubeError(status, what, hidden, { retryAfterMs });
}
