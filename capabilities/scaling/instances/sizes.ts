/** Adjusts an observed instance for an in-place resize of CPU and memory. */
import type { ContainerResources } from "../../../api/plan/resize";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import type { ObservedInstance } from "../../core/cluster/instance";
import { buildMysqlResources } from "../../core/cluster/pods/resources";
import { evaluatePodResize } from "../../core/cluster/pods/podResize";
import type { Pod, StatefulSet } from "../../../lib/kube/objects";
import { computePodRevision, type MemberPodInput } from "./pod";
import { listOptionsNeedingRestart } from "../../../api/plan/effectiveOptions";

type ResizeFields = Pick<ObservedInstance, "pod" | "target" | "pendingResize">;

interface ResizeSources {
  readonly input: MemberPodInput;
  readonly existing: StatefulSet | undefined;
  readonly pod: Pod | undefined;
}

/** Returns only the fields to override. A witness is never resized in place. */
export function observeInstanceResize(
  { pod, target }: ResizeFields,
  { input, existing: statefulSet, pod: found }: ResizeSources,
): ResizeFields {
  const { cluster, member } = input;
  if (!pod || !target || member.kind === "witness") return {};
  const computeRevision = (own: ContainerResources): string => {
    const spec = { ...cluster.spec, resources: own } as DefaultedCluster["spec"];
    return computePodRevision({ ...input, cluster: { ...cluster, spec } });
  };
  const desiredResources = buildMysqlResources(cluster);
  const { revision, pendingResize, resizeFailure } = evaluatePodResize({
    pod: found,
    statefulSet,
    revision: target.revision,
    desiredResources,
    computeRevision,
  });
  if (revision === undefined) return {};
  return {
    pod: { ...pod, revision },
    ...(resizeFailure !== undefined && { target: { ...target, resizeFailure } }),
    // A pod that will be restarted anyway gets its new resources then.
    ...(pendingResize && !isRestartPending({ pod, target }) && { pendingResize }),
  };
}

function isRestartPending({ pod, target }: ResizeFields): boolean {
  const options = listOptionsNeedingRestart(pod?.startupOptions ?? {}, target?.options ?? {});
  return target?.restart !== undefined || options.length > 0;
}
