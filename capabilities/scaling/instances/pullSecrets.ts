/**
 * Detects missing `spec.imagePullSecrets`. The kubelet ignores them, and the registry's error does not reveal
 * the cause. The Secrets are read only while an image pull is failing.
 */
import type { ReconcileContext } from "../../core/reconciler/context";
import type { KubeObject } from "../../../lib/kube/objects";
import type { ObservedInstance } from "../../core/cluster/instance";

/** Adds the missing Secrets to the message of each pod whose image pull is failing. */
export async function explainImagePullFailures(
  { kube, namespace, cluster }: Pick<ReconcileContext, "kube" | "namespace" | "cluster">,
  instances: readonly ObservedInstance[],
): Promise<readonly ObservedInstance[]> {
  const names = [...new Set((cluster.spec.imagePullSecrets ?? []).map(({ name }) => name))];
  if (names.length === 0 || !instances.some(hasImagePullFailure)) return instances;
  const missing = await Promise.all(
    names.map(async (name) => {
      const found = await kube.get<KubeObject>({ apiVersion: "v1", kind: "Secret", namespace, name });
      return found ? [] : [name];
    }),
  ).then((each) => each.flat());
  if (missing.length === 0) return instances;
  const [noun, verb] = missing.length === 1 ? ["Secret", "does"] : ["Secrets", "do"];
  const reason = `${noun} ${missing.join(", ")} in spec.imagePullSecrets ${verb} not exist.`;
  return instances.map((instance) => {
    const { pod } = instance;
    if (!pod?.problem || !hasImagePullFailure(instance)) return instance;
    return {
      ...instance,
      pod: { ...pod, problem: { ...pod.problem, message: `${reason} ${pod.problem.message}` } },
    };
  });
}

const hasImagePullFailure = ({ pod }: ObservedInstance): boolean => pod?.problem?.reason === "ImagePull";
