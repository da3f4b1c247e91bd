/** Refuses an upgrade that would skip the previous release for a running MySQL pod. */
import { LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import { isPodTooOld, PREVIOUS_RELEASE } from "../../../api/wire/olderPods";
import type { Pod } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";

/** `namespaces` is empty if Porpoise watches all of them. @throws Error that lists the pods */
export async function assertNoOlderPods(
  kube: Pick<KubeClient, "list">,
  namespaces: readonly string[],
): Promise<void> {
  const labels = { [LABEL.managedBy]: MANAGER_NAME, [LABEL.component]: "instance" };
  const older = (await kube.list<Pod>({ apiVersion: "v1", kind: "Pod", labels }))
    .filter(isPodTooOld)
    .map(({ metadata }) => metadata)
    .filter(({ namespace = "" }) => namespaces.length === 0 || namespaces.includes(namespace));
  if (older.length === 0) return;
  throw new Error(
    [
      `nothing was changed, because a Porpoise release before ${PREVIOUS_RELEASE} created these MySQL pods:`,
      ...older.map((pod) => `  ${pod.namespace}/${pod.name} of cluster ${pod.labels?.[LABEL.cluster]}`),
      `Upgrade to ${PREVIOUS_RELEASE} first, and run "kubectl porpoise restart CLUSTER" for each cluster.`,
      "Alternatively, set spec.stopped on these clusters, upgrade, and start them again.",
    ].join("\n"),
  );
}
