/** Collects the files of a diagnostic report, and lists whatever the user cannot read. */
import { CONTROLLER, names, API_VERSION } from "../../../api/kinds/names";
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { isRefusal } from "../../../kube/errors";
import type { ToldEvent } from "../../../kube/events";
import { Secrecy } from "../../../kube/log";
import type { Pod, Secret } from "../../../kube/objects";
import type { Query } from "../../../kube/port";
import { failureOf } from "../frame/failure";
import { plain, yamlOf } from "../frame/output";
import type { Api } from "../frame/verb";
import { instancesOf } from "../logs/read";
import { factsOf } from "../status/facts";
import { pageOf } from "../status/page";
import { clusterVersions, controllerVersion, kubernetesVersion, versionLines } from "../versions/versions";
import { discreetObject } from "./object";
import { discreetLog, discreet } from "./text";

export interface ReportFile {
  readonly name: string;
  readonly text: string;
}

export interface Report {
  readonly files: readonly ReportFile[];
  /** What could not be read, and why. */
  readonly missing: readonly string[];
}

export interface ReportWish {
  readonly api: Api;
  readonly cluster: MySQLCluster;
  readonly nowMs: number;
  /** Kubernetes log parameters that limit the size of each log. */
  readonly logs: Readonly<Record<string, string>>;
}

/** The kinds that are selected by the cluster's label. */
const PARTS: readonly Pick<Query, "apiVersion" | "kind" | "metadataOnly">[] = [
  // The report lists the Secrets without their contents.
  { apiVersion: "v1", kind: "Secret", metadataOnly: true },
  ...["Pod", "PersistentVolumeClaim", "Service", "ConfigMap"].map((kind) => ({ apiVersion: "v1", kind })),
  ...["StatefulSet", "Deployment"].map((kind) => ({ apiVersion: "apps/v1", kind })),
  { apiVersion: "batch/v1", kind: "Job" },
  { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice" },
  { apiVersion: "policy/v1", kind: "PodDisruptionBudget" },
  { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy" },
];

/** The kinds that are collected for the whole namespace, because unrelated objects can block the cluster. */
const AROUND: readonly Pick<Query, "apiVersion" | "kind">[] = [
  ...[
    ...["MySQLOperation", "MySQLBackup", "MySQLRestore", "MySQLBackupSchedule", "MySQLBackupStore"],
    ...["MySQLUser", "MySQLDatabase"],
  ].map((kind) => ({ apiVersion: API_VERSION, kind })),
  ...["ResourceQuota", "LimitRange"].map((kind) => ({ apiVersion: "v1", kind })),
];

export async function gather(wish: ReportWish): Promise<Report> {
  const { api, cluster } = wish;
  const { namespace, name } = cluster.metadata;
  const missing: string[] = [];
  /** On failure, records the error in `missing` and returns undefined. */
  const attempt = async <T>(what: string, act: () => Promise<T>): Promise<T | undefined> => {
    try {
      return await act();
    } catch (error) {
      missing.push(`${what}: ${isRefusal(error) ? "permission denied" : failureOf(error).message}`);
      return undefined;
    }
  };
  const secrecy = await secretsOf(api, namespace, attempt);
  const objects = async (query: Query): Promise<ReportFile[]> => {
    const list = (await attempt(severalOf(query.kind), () => api.list(query))) ?? [];
    if (list.length === 0) return [];
    return [{ name: `objects/${query.kind}.yaml`, text: yamlOf(list.map(discreetObject)) }];
  };
  const each = await Promise.all([
    summary(wish),
    ...PARTS.map((kind) => objects({ ...kind, namespace, labels: { [LABEL.cluster]: name } })),
    ...AROUND.map((kind) => objects({ ...kind, namespace })),
    eventsOf(wish, attempt),
    ...instancesOf(cluster).map((instance) => logsOf(wish, instance, attempt)),
    controllerLogs(wish, attempt),
  ]);
  const own = { name: "objects/MySQLCluster.yaml", text: yamlOf(discreetObject(cluster)) };
  const files = [own, ...each.flat()].map(({ name: file, text }) => ({
    name: file,
    text: secrecy.hide(text),
  }));
  return { files, missing: missing.sort().map((line) => secrecy.hide(discreet(line))) };
}

const severalOf = (kind: string): string => `${kind.replace(/y$/, "ie")}s`;

type Attempt = <T>(what: string, act: () => Promise<T>) => Promise<T | undefined>;

/** Reads the Secrets only to redact their values from the other files. */
async function secretsOf(api: Api, namespace: string, attempt: Attempt): Promise<Secrecy> {
  const secrecy = new Secrecy();
  const query = { apiVersion: "v1", kind: "Secret", namespace };
  const secrets = await attempt("Secrets (read only to redact their values)", () => api.list<Secret>(query));
  for (const secret of secrets ?? []) secrecy.learn(secret);
  return secrecy;
}

async function summary({ api, cluster, nowMs }: ReportWish): Promise<ReportFile[]> {
  const [facts, versions, ...general] = await Promise.all([
    factsOf(api, cluster, nowMs),
    clusterVersions(api, cluster),
    kubernetesVersion(api),
    controllerVersion(api),
  ]);
  const text = (lines: readonly string[]): string => `${lines.map(discreet).join("\n")}\n`;
  return [
    { name: "status.txt", text: text(pageOf(facts, plain)) },
    { name: "versions.txt", text: text(versionLines(general, [versions], plain)) },
  ];
}

/** Collects the events of the cluster and of the objects that are named after it. */
async function eventsOf({ api, cluster }: ReportWish, attempt: Attempt): Promise<ReportFile[]> {
  const { namespace, name } = cluster.metadata;
  const query = { apiVersion: "v1", kind: "Event", namespace };
  const all = (await attempt("Events", () => api.list<ToldEvent>(query))) ?? [];
  const ours = all.filter(({ involvedObject }) => {
    const about = involvedObject?.name ?? "";
    return about === name || about.startsWith(`${name}-`) || about.startsWith(`data-${name}-`);
  });
  return ours.length === 0 ? [] : [{ name: "events.yaml", text: yamlOf(ours.map(discreetObject)) }];
}

async function logsOf(
  { api, cluster, logs }: ReportWish,
  instance: string,
  attempt: Attempt,
): Promise<ReportFile[]> {
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    namespace: cluster.metadata.namespace,
    name: names.pod(instance),
  };
  const read = async (query: Readonly<Record<string, string>>): Promise<string> => {
    const lines: string[] = [];
    await api.log(pod, { container: "mysql", ...logs, ...query }, { line: (line) => void lines.push(line) });
    return `${lines.map(discreetLog).join("\n")}\n`;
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
async function controllerLogs({ api, cluster, logs }: ReportWish, attempt: Attempt): Promise<ReportFile[]> {
  const { namespace, app } = CONTROLLER;
  const own = `${cluster.metadata.namespace}/${cluster.metadata.name}`;
  const query = { apiVersion: "v1", kind: "Pod", namespace, labels: { app } };
  const pods = (await attempt("logs of the controller", () => api.list<Pod>(query))) ?? [];
  const each = pods.map(async (pod): Promise<ReportFile[]> => {
    const { name } = pod.metadata;
    const container = pod.spec?.containers[0]?.name ?? "";
    const lines: string[] = [];
    const line = (text: string): void => {
      if (isAbout(text, own)) lines.push(discreetLog(text));
    };
    const ref = { apiVersion: "v1", kind: "Pod", namespace, name };
    const read = await attempt(`logs of ${name}`, () =>
      api.log(ref, { ...logs, container }, { line }).then(() => true),
    );
    return read ? [{ name: `controller/${name}.log`, text: `${lines.join("\n")}\n` }] : [];
  });
  return (await Promise.all(each)).flat();
}

function isAbout(line: string, cluster: string): boolean {
  try {
    const { cluster: named } = JSON.parse(line) as { readonly cluster?: unknown };
    return named === undefined || named === cluster;
  } catch {
    return false;
  }
}
