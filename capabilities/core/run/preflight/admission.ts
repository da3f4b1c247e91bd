/** Asks the API server whether it would admit a replacement pod. */
import type { V1PodSpec, V1ResourceQuota } from "@kubernetes/client-node";
import { classifyPodRejection, type PodRejection } from "../../../../lib/kube/errors";
import type { TypedKubeObject } from "../../../../lib/kube/objects";
import type { ReconcileContext } from "../context";
import {
  findPendingResize,
  formatNanos,
  getAllocatedSpec,
  sumResource,
  toNanos,
  type Obstacle,
  type PodWithSpec,
  type Replacement,
} from "./replacement";
import { matchesRequirement } from "./selectors";

interface Admission {
  /** The pod with its defaults and mutations, if the dry run succeeded. */
  readonly admitted?: PodWithSpec;
  readonly obstacle?: Obstacle;
  /** Only a quota objected, which is the last admission step. It counted both the old pod and the new one. */
  readonly exceedsQuota?: true;
}

const FIELD_BY_SUBJECT: Partial<Record<PodRejection["subject"], string>> = {
  serviceAccount: "pod.serviceAccountName",
  priorityClass: "pod.priorityClassName",
  runtimeClass: "pod.runtimeClassName",
  resources: "resources",
};

/** Throws transient errors, so that the reconcile is retried and the running pod is kept. */
export async function dryRunPod(
  { kube, log }: Pick<ReconcileContext, "kube" | "log">,
  pod: PodWithSpec,
): Promise<Admission> {
  try {
    return { admitted: await kube.dryRunCreate(pod) };
  } catch (error) {
    const rejection = classifyPodRejection(error);
    if (!rejection) throw error;
    const { subject, message } = rejection;
    if (subject === "quota") return { exceedsQuota: true };
    if (subject === "permission") {
      log?.warn({ error: message }, "skipping the dry run of a replacement pod");
      return {};
    }
    const field = FIELD_BY_SUBJECT[subject] ?? "pod";
    return {
      obstacle: { field, cause: `the API server rejects the pod: ${message}`, remedy: "Fix the cause" },
    };
  }
}

export type ResourceQuota = TypedKubeObject<V1ResourceQuota>;

/** Finds a quota that the new pod exceeds even after the old pod has released its share. Pure. */
export function findExceededQuota(
  quotas: readonly ResourceQuota[],
  { current, next }: Replacement,
): Obstacle | undefined {
  // A quota charges for a pending resize, unless the node has declared it infeasible.
  const charged =
    findPendingResize(current)?.reason === "Infeasible" ? getAllocatedSpec(current) : current.spec;
  for (const quota of quotas.filter((candidate) => isInScope(candidate, next.spec)))
    for (const [key, hard] of Object.entries(quota.status?.hard ?? {})) {
      const released = isInScope(quota, charged) ? getCharge(charged, key) : 0n;
      const available = toNanos(hard) - toNanos(quota.status?.used?.[key]) + released;
      const needed = getCharge(next.spec, key);
      if (needed === 0n || needed <= available) continue;
      return {
        field: "resources",
        cause: `the pod needs ${key} ${formatNanos(needed)}, but ResourceQuota ${quota.metadata.name} leaves ${formatNanos(available)}`,
        remedy: "Raise the quota",
      };
    }
  return undefined;
}

function getCharge(spec: V1PodSpec, key: string): bigint {
  if (key === "pods") return toNanos("1");
  const part = key.startsWith("limits.") ? "limits" : "requests";
  return sumResource(spec, part, key.replace(/^(requests|limits)\./, ""));
}

/** The pods that are checked always have resource requests and never have a deadline. */
function isInScope({ spec }: ResourceQuota, { priorityClassName }: V1PodSpec): boolean {
  const scopes = [
    ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: "Exists" })),
    ...(spec?.scopeSelector?.matchExpressions ?? []),
  ];
  return scopes.every((scope) =>
    scope.scopeName === "PriorityClass"
      ? matchesRequirement(scope, priorityClassName)
      : ["NotTerminating", "NotBestEffort"].includes(scope.scopeName),
  );
}
