/** Adjusts an observed instance for an in-place resize of CPU and memory. */
import type { Resources } from "../../api/plan/resize";
import type { Cluster } from "../cluster/cluster";
import type { ObservedInstance } from "../cluster/instance";
import { restartNeeded } from "../cluster/optionChanges";
import { resources } from "../cluster/pods/resources";
import { sizingOf } from "../cluster/sizing";
import type { Pod, StatefulSet } from "../../kube/objects";
import { templateRevision, type InstanceInput } from "./pod";

type Sized = Pick<ObservedInstance, "pod" | "target" | "sizing">;

interface SizedPod {
  readonly input: InstanceInput;
  readonly existing: StatefulSet | undefined;
  readonly pod: Pod | undefined;
}

/** Returns only the fields to override. A witness is never resized in place. */
export function withSize({ pod, target }: Sized, { input, existing, pod: found }: SizedPod): Sized {
  const { cluster, member } = input;
  if (!pod || !target || member.kind === "witness") return {};
  const revisionWith = (own: Resources): string => {
    const spec = { ...cluster.spec, resources: own } as Cluster["spec"];
    return templateRevision({ ...input, cluster: { ...cluster, spec } });
  };
  const wanted = resources(cluster);
  const { revision, sizing, resizeFailed } = sizingOf({
    pod: found,
    existing,
    revision: target.revision,
    wanted,
    revisionWith,
  });
  if (revision === undefined) return {};
  return {
    pod: { ...pod, revision },
    ...(resizeFailed !== undefined && { target: { ...target, resizeFailed } }),
    // A pod that will be restarted anyway gets its new resources then.
    ...(sizing && !isRestarted({ pod, target }) && { sizing }),
  };
}

function isRestarted({ pod, target }: Sized): boolean {
  const options = restartNeeded(pod?.startedWith ?? {}, target?.options ?? {});
  return target?.restart !== undefined || options.length > 0;
}
