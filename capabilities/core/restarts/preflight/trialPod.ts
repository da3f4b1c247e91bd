/**
 * Builds and evaluates the trial pod, which pulls a replacement's images and runs mysqld without any data. It
 * mounts no Secret or claim, and never runs the commands of a user's containers. Pure.
 */
import { createHash } from "node:crypto";
import type { V1Container, V1ContainerStatus, V1PodSpec } from "@kubernetes/client-node";
import { ANNOTATION, LABEL } from "../../../../api/kinds/labels";
import { toCanonicalJson } from "../../../../api/kinds/sortedJson";
import type { Pod } from "../../../../lib/kube/objects";
import { VAULT_INJECTOR_PREFIX } from "../../cluster/pods/keyProvider";
import { renderMyCnf } from "../../cluster/options/myCnf";
import { isHiddenValue } from "../../../../api/mysql/hiddenValue";
import { findPodProblem, SCHEDULER_TIMEOUT_MS } from "../../cluster/pods/podProblem";
import { buildAnnotationVolumeItem } from "../../cluster/pods/volumes";
import {
  listContainers,
  type PreflightBlocker,
  type PodWithSpec,
  type Replacement,
} from "../../reconciler/preflight/replacement";
import type { MyCnfOptions } from "../../../../api/plan/effectiveOptions";

export const TRIAL_COMPONENT = "preflight";

const MYSQL = "mysql";
const INSTALLER = "porpoise";
/** Validates the option file in the annotation porpoise.dev/new-options. */
const NEW_OPTIONS = "new-options";
/** A control: if mysqld also rejects porpoise.dev/current-options, the trial proves nothing. */
const CURRENT_OPTIONS = "current-options";
const RESOURCES = { requests: { cpu: "10m", memory: "32Mi" }, limits: { cpu: "500m", memory: "256Mi" } };
/** Allows for a slow image pull. The trial continues after this time, but is reported as stalled. */
const START_TIMEOUT_MS = 600_000;
const EXIT_NOT_STARTED = 128;
const EXIT_KILLED = 137;

export interface OptionChange {
  readonly current: MyCnfOptions;
  readonly next: MyCnfOptions;
}

export function buildTrialPod({ current, next }: Replacement, options?: OptionChange): PodWithSpec {
  const { name, namespace, uid = "" } = current.metadata;
  const files = options ? { [NEW_OPTIONS]: options.next, [CURRENT_OPTIONS]: options.current } : {};
  const annotations = Object.fromEntries(
    Object.entries(files).map(([file, values]) => [`porpoise.dev/${file}`, renderTrialOptions(values)]),
  );
  const spec = buildTrialSpec({ current, next }, Object.keys(files));
  const revision = createHash("sha256")
    .update(toCanonicalJson([uid, spec, annotations]) ?? "")
    .digest("hex");
  const labels = Object.entries(next.metadata.labels ?? {}).filter(
    ([key]) => key === LABEL.cluster || !isPorpoiseKey(key),
  );
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: `${name}-${TRIAL_COMPONENT}`,
      namespace,
      labels: { ...Object.fromEntries(labels), [LABEL.component]: TRIAL_COMPONENT },
      annotations: {
        ...selectUserAnnotations(next, spec),
        ...annotations,
        [ANNOTATION.revision]: revision.slice(0, 10),
      },
      // Kubernetes deletes the trial together with the pod that is being replaced.
      ownerReferences: [{ apiVersion: "v1", kind: "Pod", name, uid, controller: true }],
    },
    spec,
  };
}

const APPARMOR_PREFIX = "container.apparmor.security.beta.kubernetes.io/";

export const isPorpoiseKey = (key: string): boolean => key.startsWith("porpoise.dev/");

/**
 * Policies and injectors read these. Kubernetes rejects an AppArmor profile for a container that is absent, and
 * the Vault Agent Injector rejects a pod without a ServiceAccount token.
 */
function selectUserAnnotations({ metadata }: PodWithSpec, trial: V1PodSpec): Record<string, string> {
  const applies = (key: string): boolean =>
    key.startsWith(APPARMOR_PREFIX)
      ? trial.containers.some(({ name }) => key === `${APPARMOR_PREFIX}${name}`)
      : !isPorpoiseKey(key) && !key.startsWith(VAULT_INJECTOR_PREFIX);
  return Object.fromEntries(Object.entries(metadata.annotations ?? {}).filter(([key]) => applies(key)));
}

export const buildNodeTerm = (nodeName: string) => ({
  matchFields: [{ key: "metadata.name", operator: "In", values: [nodeName] }],
});

function buildTrialSpec({ current, next: { spec } }: Replacement, files: readonly string[]): V1PodSpec {
  const { nodeName } = current.spec;
  const items = files.map((file) => buildAnnotationVolumeItem(file, `porpoise.dev/${file}`));
  return {
    restartPolicy: "Never",
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    // Nothing sets this condition, so a Service that selects the user's labels never routes to the trial.
    readinessGates: [{ conditionType: "porpoise.dev/serving" }],
    serviceAccountName: spec.serviceAccountName,
    imagePullSecrets: spec.imagePullSecrets,
    securityContext: spec.securityContext,
    runtimeClassName: spec.runtimeClassName,
    schedulerName: spec.schedulerName,
    nodeSelector: spec.nodeSelector,
    tolerations: spec.tolerations,
    affinity: {
      nodeAffinity: {
        ...spec.affinity?.nodeAffinity,
        // The replacement then finds its images on the node, which shortens the restart.
        preferredDuringSchedulingIgnoredDuringExecution:
          nodeName === undefined ? [] : [{ weight: 100, preference: buildNodeTerm(nodeName) }],
      },
    },
    containers: listContainers(spec).flatMap((container, index) =>
      buildTrialContainers(container, index, files),
    ),
    ...(files.length > 0 && { volumes: [{ name: "options", downwardAPI: { items } }] }),
  };
}

function buildTrialContainers(original: V1Container, index: number, files: readonly string[]): V1Container[] {
  const { name, image, imagePullPolicy, securityContext } = original;
  const common = { image, imagePullPolicy, securityContext, resources: RESOURCES };
  // An image without this command fails to start, which also proves that it was pulled.
  if (name !== MYSQL)
    return [{ ...common, name: name === INSTALLER ? name : `image-${index}`, command: ["true"] }];
  const env = original.env?.filter((variable) => ["PATH", "LD_LIBRARY_PATH"].includes(variable.name));
  const mysql = { ...common, env, terminationMessagePolicy: "FallbackToLogsOnError" };
  return [
    { ...mysql, name, command: ["mysqld", "--version"] },
    ...files.map((file) => ({
      ...mysql,
      name: file,
      command: buildValidationCommand("mysqld", `/options/${file}`),
      volumeMounts: [{ name: "options", mountPath: "/options", readOnly: true }],
    })),
  ];
}

/** Exits with 1 if mysqld logs an error. mysqld itself exits with 0 for an invalid InnoDB option (measured on 9.7.4). */
export const buildValidationCommand = (mysqld: string, file: string): string[] => [
  "sh",
  "-c",
  `! "$0" "$@" 2>&1 | grep -F '[ERROR]'`,
  mysqld,
  `--defaults-file=${file}`,
  "--validate-config",
  "--secure-file-priv=NULL",
];

/** The trial has none of the instance's directories, Secrets and plugins, so it omits their values and allows unknown names. */
export function renderTrialOptions(options: MyCnfOptions): string {
  const portable = Object.entries(options).filter(
    ([, value]) => !value.includes("/") && !isHiddenValue(value),
  );
  return renderMyCnf(
    Object.fromEntries(portable.map(([name, value]) => [name.replace(/^(loose_)?/, "loose_"), value])),
  );
}

export type TrialResult = PreflightBlocker | "running" | "passed" | "unschedulable";

/** `wanted` is the trial as it was built, without containers that a webhook may have injected. */
export function evaluateTrial(stored: Pod, wanted: PodWithSpec, now: Date): TrialResult {
  const { phase, containerStatuses = [] } = stored.status ?? {};
  const { containers } = wanted.spec;
  const statuses = containerStatuses.filter((status) => containers.some(({ name }) => name === status.name));
  const blocker = statuses.map(findStartFailure).find(Boolean) ?? findRejectedOption(statuses);
  if (blocker) return blocker;
  if (statuses.filter(getExit).length === containers.length) return "passed";
  // A pod fails without running if its node rejects or evicts it.
  if (phase === "Failed" || findPodProblem(stored)?.reason === "Unschedulable") return "unschedulable";
  return findTimeout(stored, now) ?? "running";
}

/** Depending on the runtime, a container whose command does not exist either terminates or keeps waiting. */
function getExit({ state }: V1ContainerStatus): { exitCode: number; message?: string } | undefined {
  const { reason = "", message } = state?.waiting ?? {};
  const cannotStart = ["CreateContainerError", "RunContainerError"].includes(reason);
  return cannotStart ? { exitCode: EXIT_NOT_STARTED, message } : state?.terminated;
}

function findTimeout({ metadata, spec }: Pod, now: Date): PreflightBlocker | undefined {
  const ageMs = now.getTime() - Date.parse(metadata.creationTimestamp ?? "");
  const remedy = `See kubectl describe pod ${metadata.name} -n ${metadata.namespace}`;
  if (spec?.nodeName === undefined && ageMs > SCHEDULER_TIMEOUT_MS)
    return {
      field: "pod.schedulerName",
      cause: `scheduler ${spec?.schedulerName} has not scheduled the trial pod`,
      remedy,
    };
  return ageMs > START_TIMEOUT_MS
    ? { field: "pod", cause: "the trial pod has not started", remedy }
    : undefined;
}

function getImageField(container: string): string {
  if (container === INSTALLER) return "imagePullPolicy or imagePullSecrets";
  return /^image-[1-9]/.test(container) ? "pod.sidecars or pod.initContainers" : "image or version";
}

function findStartFailure(status: V1ContainerStatus): PreflightBlocker | undefined {
  const { name, image } = status;
  const field = getImageField(name);
  const problem = findPodProblem({ status: { containerStatuses: [status] } });
  // The kubelet alternates between two messages while it retries, so neither is quoted.
  if (problem?.reason === "ImagePull")
    return {
      field,
      cause: `image ${image} cannot be pulled`,
      remedy: "Check its name and spec.imagePullSecrets",
    };
  if (problem?.reason === "CreateContainerConfigError")
    return { field: "pod", cause: problem.message, remedy: "Correct the security context" };
  const { exitCode = 0, message = `exit code ${exitCode}` } = getExit(status) ?? {};
  if (name !== MYSQL || exitCode === 0 || exitCode === EXIT_KILLED) return undefined;
  const cause = `mysqld does not run in image ${image}: ${message}`;
  return { field, cause, remedy: "Use a MySQL server image" };
}

function findRejectedOption(statuses: readonly V1ContainerStatus[]): PreflightBlocker | undefined {
  const [next, current] = [NEW_OPTIONS, CURRENT_OPTIONS].map(
    (container) => statuses.find(({ name }) => name === container)?.state?.terminated,
  );
  if (next?.exitCode !== 1 || current?.exitCode !== 0) return undefined;
  const errors = [...(next.message ?? "").matchAll(/\[ERROR\] (?:\[\S+\] )*(.*)/g)].map(([, text]) => text);
  const cause = `mysqld rejects the options: ${errors.join(" ")}`;
  return { field: "config", cause, remedy: "Correct the option" };
}
