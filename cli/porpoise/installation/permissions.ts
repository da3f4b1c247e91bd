/** Checks the user's permissions before any change, to avoid a partial installation. */
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { CLI_EXIT_CODES, CliError } from "../../plugin/framework/errors";

/** The most privileged resources that an installation creates. */
const REQUIRED_RESOURCES: readonly (readonly [group: string, resource: string])[] = [
  ["apiextensions.k8s.io", "customresourcedefinitions"],
  ["admissionregistration.k8s.io", "mutatingwebhookconfigurations"],
  ["rbac.authorization.k8s.io", "clusterrolebindings"],
];

interface Review extends KubeObject {
  readonly status?: { readonly allowed?: boolean };
}

/** @throws CliError that lists the missing permissions */
export async function assertInstallPermissions(
  kube: Pick<KubeClient, "create">,
  context: string,
): Promise<void> {
  const answers = await Promise.all(
    REQUIRED_RESOURCES.map(([group, resource]) =>
      kube.create({
        apiVersion: "authorization.k8s.io/v1",
        kind: "SelfSubjectAccessReview",
        metadata: { name: "" },
        spec: { resourceAttributes: { verb: "create", group, resource } },
      } as KubeObject),
    ),
  );
  const missing = REQUIRED_RESOURCES.filter((_, at) => (answers[at] as Review).status?.allowed === false);
  if (missing.length === 0) return;
  const what = missing.map(([, resource]) => resource).join(", ");
  throw new CliError(
    `the user of context ${context} does not have permission to create ${what}, which the installation requires. ` +
      "Select a cluster-admin context with --context, or ask your Kubernetes administrator",
    CLI_EXIT_CODES.forbidden,
  );
}
