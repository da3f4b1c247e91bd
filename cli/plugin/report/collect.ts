/** Collects the files of a diagnostic report, and lists whatever the user cannot read. */
import { CONTROLLER_PODS, resourceNames, API_VERSION } from "../../../api/kinds/names";
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { isForbiddenError } from "../../../lib/kube/errors";
import type { StoredKubeEvent } from "../../../lib/kube/events";
import { SecretRedactor } from "../../../lib/kube/log";
import type { Pod, Secret } from "../../../lib/kube/objects";
import type { KubeListQuery } from "../../../lib/kube/port";
import { toCliError } from "../framework/errors";
import { noOpColouriser, formatYamlDocuments } from "../framework/output";
import type { CliKubeClient } from "../framework/command";
import { listKnownMemberNames } from "../logs/read";
import { fetchRelatedResources } from "../status/clusterResources";
import { formatClusterStatus } from "../status/page";
import {
  fetchClusterVersions,
  fetchControllerVersion,
  fetchKubernetesVersion,
  formatVersionTable,
} from "../versions/versions";
import { redactKubeObject } from "./redactObject";
import { redactPodLogLine, redactSensitiveText } from "./redactText";

export interface DiagnosticFile {
  readonly name: string;
  readonly text: string;
}

export interface DiagnosticReport {
  readonly files: readonly DiagnosticFile[];
  /** What could not be read, and why. */
  readonly missing: readonly string[];
}

export interface DiagnosticReportRequest {
  readonly api: CliKubeClient;
  readonly cluster: MySQLCluster;
  readonly nowMs: number;
  /** Kubernetes log parameters that limit the size of each log. */
  readonly logs: Readonly<Record<string, string>>;
}

/** The kinds that are selected by the cluster's label. */
const CLUSTER_KINDS: readonly Pick<KubeListQuery, "apiVersion" | "kind" | "metadataOnly">[] = [
  // The report lists the Secrets without their contents.
  { apiVersion: "v1", kind: "Secret", metadataOnly: true },
  ...["Pod", "PersistentVolumeClaim", "Service", "ConfigMap"].map((kind) => ({ apiVersion: "v1", kind })),
  ...["StatefulSet", "Deployment", "DaemonSet"].map((kind) => ({ apiVersion: "apps/v1", kind })),
  { apiVersion: "batch/v1", kind: "Job" },
  { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice" },
  { apiVersion: "policy/v1", kind: "PodDisruptionBudget" },
  { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy" },
];

/** The kinds that are collected for the whole namespace, because unrelated objects can block the cluster. */
const NAMESPACE_KINDS: readonly Pick<KubeListQuery, "apiVersion" | "kind">[] = [
  ...[
    ...["MySQLOperation", "MySQLBackup", "MySQLRestore", "MySQLBackupSchedule", "MySQLBackupStore"],
    ...["MySQLUser", "MySQLDatabase"],
  ].map((kind) => ({ apiVersion: API_VERSION, kind })),
  ...["ResourceQuota", "LimitRange"].map((kind) => ({ apiVersion: "v1", kind })),
];

export async function collectDiagnostics(request: DiagnosticReportRequest): Promise<DiagnosticReport> {
  const { api, cluster } = request;
  const { namespace, name } = cluster.metadata;
  const missing: string[] = [];
  /** On failure, records the error in `missing` and returns undefined. */
  const attempt = async <T>(description: string, act: () => Promise<T>): Promise<T | undefined> => {
    try {
      return await act();
    } catch (error) {
      missing.push(
        `${description}: ${isForbiddenError(error) ? "permission denied" : toCliError(error).message}`,
      );
      return undefined;
    }
  };
  const redactor = await buildSecretRedactor(api, namespace, attempt);
  const objects = async (query: KubeListQuery): Promise<DiagnosticFile[]> => {
    const list = (await attempt(pluraliseKind(query.kind), () => api.list(query))) ?? [];
    if (list.length === 0) return [];
    return [{ name: `objects/${query.kind}.yaml`, text: formatYamlDocuments(list.map(redactKubeObject)) }];
  };
  const each = await Promise.all([
    collectSummary(request),
    ...CLUSTER_KINDS.map((kind) => objects({ ...kind, namespace, labels: { [LABEL.cluster]: name } })),
    ...NAMESPACE_KINDS.map((kind) => objects({ ...kind, namespace })),
    collectEvents(request, attempt),
    ...listKnownMemberNames(cluster).map((instance) => collectMemberLogs(request, instance, attempt)),
    collectControllerLogs(request, attempt),
  ]);
  const own = { name: "objects/MySQLCluster.yaml", text: formatYamlDocuments(redactKubeObject(cluster)) };
  const files = [own, ...each.flat()].map((file) => ({ ...file, text: redactor.redact(file.text) }));
  return { files, missing: missing.sort().map((line) => redactor.redact(redactSensitiveText(line))) };
}

const pluraliseKind = (kind: string): string => `${kind.replace(/y$/, "ie")}s`;

type Attempt = <T>(description: string, act: () => Promise<T>) => Promise<T | undefined>;

/** Reads the Secrets only to redact their values from the other files. */
async function buildSecretRedactor(
  api: CliKubeClient,
  namespace: string,
  attempt: Attempt,
): Promise<SecretRedactor> {
  const redactor = new SecretRedactor();
  const query = { apiVersion: "v1", kind: "Secret", namespace };
  const secrets = await attempt("Secrets (read only to redact their values)", () => api.list<Secret>(query));
  for (const secret of secrets ?? []) redactor.addSecret(secret);
  return redactor;
}

async function collectSummary({ api, cluster, nowMs }: DiagnosticReportRequest): Promise<DiagnosticFile[]> {
  const [facts, versions, ...components] = await Promise.all([
    fetchRelatedResources(api, cluster, nowMs),
    fetchClusterVersions(api, cluster),
    fetchKubernetesVersion(api),
    fetchControllerVersion(api),
  ]);
  const text = (lines: readonly string[]): string => `${lines.map(redactSensitiveText).join("\n")}\n`;
  return [
    { name: "status.txt", text: text(formatClusterStatus(facts, noOpColouriser)) },
    { name: "versions.txt", text: text(formatVersionTable(components, [versions], noOpColouriser)) },
  ];
}

/** Collects the events of the cluster and of the objects that are named after it. */
async function collectEvents(
  { api, cluster }: DiagnosticReportRequest,
  attempt: Attempt,
): Promise<DiagnosticFile[]> {
  const { namespace, name } = cluster.metadata;
  const query = { apiVersion: "v1", kind: "Event", namespace };
  const all = (await attempt("Events", () => api.list<StoredKubeEvent>(query))) ?? [];
  const related = all.filter(({ involvedObject }) => {
    const objectName = involvedObject?.name ?? "";
    return objectName === name || objectName.startsWith(`${name}-`) || objectName.startsWith(`data-${name}-`);
  });
  return related.length === 0
    ? []
    : [{ name: "events.yaml", text: formatYamlDocuments(related.map(redactKubeObject)) }];
}

async function collectMemberLogs(
  { api, cluster, logs }: DiagnosticReportRequest,
  instance: string,
  attempt: Attempt,
): Promise<DiagnosticFile[]> {
  const { namespace } = cluster.metadata;
  const pod = { apiVersion: "v1", kind: "Pod", namespace, name: resourceNames.pod(instance) };
  const read = async (query: Readonly<Record<string, string>>): Promise<string> => {
    const lines: string[] = [];
    const onLine = (line: string): void => void lines.push(line);
    await api.streamPodLog(pod, { container: "mysql", ...logs, ...query }, { onLine });
    return `${lines.map(redactPodLogLine).join("\n")}\n`;
  };
  const now = await attempt(`logs of ${instance}`, () => read({}));
  // A container that has never restarted has no previous log, so this is not reported as missing.
  const before = await read({ previous: "true" }).catch(() => undefined);
  return [
    ...(now === undefined ? [] : [{ name: `logs/${instance}.log`, text: now }]),
    ...(before === undefined ? [] : [{ name: `logs/${instance}.previous.log`, text: before }]),
  ];
}

/** Omits entries about other clusters, which may belong to other tenants. */
async function collectControllerLogs(
  { api, cluster, logs }: DiagnosticReportRequest,
  attempt: Attempt,
): Promise<DiagnosticFile[]> {
  const { namespace, app } = CONTROLLER_PODS;
  const own = `${cluster.metadata.namespace}/${cluster.metadata.name}`;
  const query = { apiVersion: "v1", kind: "Pod", namespace, labels: { app } };
  const pods = (await attempt("logs of the controller", () => api.list<Pod>(query))) ?? [];
  const each = pods.map(async (pod): Promise<DiagnosticFile[]> => {
    const { name } = pod.metadata;
    const container = pod.spec?.containers[0]?.name ?? "";
    const lines: string[] = [];
    const onLine = (text: string): void => {
      if (isRelevantLogEntry(text, own)) lines.push(redactPodLogLine(text));
    };
    const ref = { apiVersion: "v1", kind: "Pod", namespace, name };
    const read = await attempt(`logs of ${name}`, () =>
      api.streamPodLog(ref, { ...logs, container }, { onLine }).then(() => true),
    );
    return read ? [{ name: `controller/${name}.log`, text: `${lines.join("\n")}\n` }] : [];
  });
  return (await Promise.all(each)).flat();
}

function isRelevantLogEntry(line: string, cluster: string): boolean {
  try {
    const { cluster: named } = JSON.parse(line) as { readonly cluster?: unknown };
    return named === undefined || named === cluster;
  } catch {
    return false;
  }
}
