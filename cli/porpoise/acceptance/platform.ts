/** Checks the operator and the StorageClass, and creates the temporary namespace. */
import type { V1Deployment, V1StorageClass } from "@kubernetes/client-node";
import { applyClusterDefaults } from "../../../api/kinds/mysqlcluster";
import { readInstallationImages, resolveComponentImage } from "../../../api/mysql/images";
import type { KubeObject, Secret, TypedKubeObject } from "../../../lib/kube/objects";
import { CONTROLLER_DEPLOYMENT_NAME, type KubernetesManifest } from "../../install/manifest";
import { buildNonRootBinding } from "../../install/openshift";
import { buildRunningProgress, buildSucceededProgress } from "../../plugin/actions/progress";
import { CliError } from "../../plugin/framework/errors";
import { captureKubectlOutput } from "../../plugin/framework/kubectl";
import { diagnoseWebhooks } from "../installation/doctor";
import {
  fetchOperatorDeployment,
  formatOperatorRelease,
  getReleaseFromDeployment,
} from "../installation/release";
import { findMissingCsiDriver } from "../quickstart/checks";
import { describeKubernetesNodes, inspectKubernetesCluster } from "../quickstart/inspect";
import { CheckFailure } from "./report";
import { waitForOutcome, type AcceptanceRun } from "./testRun";
import type { NamespacedName } from "../../plugin/actions/names";

const ACCEPTANCE_NAMESPACE_LABEL = "porpoise.dev/acceptance-test";
export const POD_SECURITY_LABEL = "pod-security.kubernetes.io/enforce";

export async function checkOperator({ api, call, state }: AcceptanceRun): Promise<string> {
  // Later checks need kubectl, so its absence is reported before anything is created.
  await captureKubectlOutput(call.host, ["version", "--client"], "");
  const controller = await fetchOperatorDeployment<TypedKubeObject<V1Deployment>>(
    api,
    CONTROLLER_DEPLOYMENT_NAME,
  );
  if (!controller) throw new CheckFailure("Porpoise is not installed", "Run porpoise install.");
  if (!controller.status?.availableReplicas) throw new CliError("The controller's pod is not ready");
  const variables = controller.spec?.template.spec?.containers[0]?.env ?? [];
  const environment = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
  if (environment["PORPOISE_NAMESPACES"])
    throw new CheckFailure(
      `Porpoise watches only ${environment["PORPOISE_NAMESPACES"]}, so it would ignore a temporary namespace`,
      "Run the test with an installation that watches all namespaces.",
    );
  const diagnosis = await diagnoseWebhooks(api, (line) => call.output.printNotice(line));
  if (diagnosis) throw new CliError(diagnosis.problem);
  const images = readInstallationImages(environment);
  state.defaultImage = resolveComponentImage("engine", applyClusterDefaults({}), images);
  const release = formatOperatorRelease(getReleaseFromDeployment(controller as KubernetesManifest));
  return `Porpoise ${release} is running on ${describeKubernetesNodes(await inspectKubernetesCluster(api))}`;
}

export const readStorageClass = ({ api }: AcceptanceRun, name: string) =>
  api.get<TypedKubeObject<V1StorageClass>>({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", name });

export async function checkStorageClass(run: AcceptanceRun): Promise<string> {
  const { storageClasses, csiDrivers } = await inspectKubernetesCluster(run.api);
  const { storageClass: wanted } = run;
  const chosen = storageClasses.find(({ name, isDefault }) =>
    wanted === undefined ? isDefault : name === wanted,
  );
  if (!chosen)
    throw new CheckFailure(
      wanted === undefined ? "There is no default StorageClass" : `StorageClass ${wanted} does not exist`,
      `Set --storage-class to an existing class (${storageClasses.map(({ name }) => name).join(", ") || "there is none"}).`,
    );
  const { name, provisioner } = chosen;
  const missing = findMissingCsiDriver(provisioner, csiDrivers);
  if (missing !== undefined)
    throw new CheckFailure(
      `StorageClass ${name} needs the CSI driver ${missing}, which is not installed`,
      "Install the driver, or choose another StorageClass.",
    );
  if (!run.skip.includes("expansion") && (await readStorageClass(run, name))?.allowVolumeExpansion !== true)
    throw new CheckFailure(
      `StorageClass ${name} does not allow volume expansion`,
      "Set allowVolumeExpansion: true if its driver supports that, or choose another class. To accept volumes of a fixed size, pass --skip=expansion.",
    );
  return `StorageClass ${name} uses the provisioner ${provisioner}`;
}

export async function createNamespace(run: AcceptanceRun): Promise<string> {
  const { api, namespace, pullSecret } = run;
  const labels = { [ACCEPTANCE_NAMESPACE_LABEL]: "true", [POD_SECURITY_LABEL]: "restricted" };
  const created = await api.create({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: namespace, labels },
  });
  if (!created)
    throw new CheckFailure(
      `Namespace ${namespace} already exists`,
      "Set --test-namespace to an unused name, because the test deletes its namespace.",
    );
  run.state.namespace = created;
  if ((await inspectKubernetesCluster(api)).isOpenShift) await api.apply(buildNonRootBinding(namespace));
  if (pullSecret) await copySecret(run, pullSecret);
  // Kubernetes rejects pods until it has created this account.
  return waitForOutcome(run, async () =>
    (await api.get({ apiVersion: "v1", kind: "ServiceAccount", namespace, name: "default" }))
      ? buildSucceededProgress(`Created namespace ${namespace}`)
      : buildRunningProgress("Waiting for the default ServiceAccount"),
  );
}

/** Reads one of the user's objects. @throws CheckFailure if it does not exist */
export async function readRequiredObject<T extends KubeObject>(
  { api }: AcceptanceRun,
  type: Pick<KubeObject, "apiVersion" | "kind">,
  { namespace, name }: NamespacedName,
): Promise<T> {
  const found = await api.get<T>({ ...type, namespace, name });
  if (found) return found;
  throw new CheckFailure(
    `${type.kind} ${namespace}/${name} does not exist`,
    "Create it, or correct its name.",
  );
}

/** Copies a Secret into the temporary namespace. Annotations are left out, because controllers act on them. */
export async function copySecret(run: AcceptanceRun, source: NamespacedName): Promise<void> {
  const kind = { apiVersion: "v1", kind: "Secret" };
  const { type, data } = await readRequiredObject<Secret>(run, kind, source);
  const copy: Secret = { ...kind, metadata: { name: source.name, namespace: run.namespace }, type, data };
  await run.api.create(copy);
}

export const listPullSecrets = ({ pullSecret }: AcceptanceRun): { name: string }[] | undefined =>
  pullSecret && [{ name: pullSecret.name }];
