/**
 * Manages the ConfigMaps that hold Porpoise's code in each cluster's namespace. They are created before any
 * workload that needs them, because pods can start while the controller is down, and deleted once nothing
 * refers to them.
 */
import type { V1PodSpec } from "@kubernetes/client-node";
import { LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import type { RbacPermission } from "../../../api/kinds/permissions";
import {
  buildBundleConfigMap,
  listBundleChunks,
  type BundleChunk,
  type ProgramBundle,
} from "../../../api/wire/packages";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { overrideKubeMethods } from "../../../lib/kube/wrap";

/** How often pending pods are checked for missing ConfigMaps, as after their namespace was recreated. */
export const PACKAGE_CHECK_INTERVAL_MS = 30_000;
/** How long a ConfigMap is assumed to exist after it was last seen. */
export const PACKAGE_CACHE_TTL_MS = 300_000;
/** Pruning is infrequent, because it reads all workloads and pods. */
const PRUNE_INTERVAL_MS = 3_600_000;
/** A recently created or requested ConfigMap is not pruned, because its workload may not exist yet. */
const PRUNE_GRACE_MS = 600_000;

const CONFIG_MAP = { apiVersion: "v1", kind: "ConfigMap" } as const;
const WORKLOAD_KINDS = [
  { apiVersion: "apps/v1", kind: "StatefulSet" },
  { apiVersion: "apps/v1", kind: "Deployment" },
  { apiVersion: "apps/v1", kind: "DaemonSet" },
  { apiVersion: "batch/v1", kind: "Job" },
  { apiVersion: "v1", kind: "Pod" },
] as const;

export const PACKAGE_CONFIGMAP_PERMISSIONS: readonly RbacPermission[] = [
  {
    apiVersion: "v1",
    kinds: ["ConfigMap"],
    verbs: ["list", "create", "delete"],
    reason:
      "delivers Porpoise's code to pods when there is no Porpoise image, and deletes the code of earlier releases",
  },
  ...WORKLOAD_KINDS.map(({ apiVersion, kind }): RbacPermission => ({
    apiVersion,
    kinds: [kind],
    verbs: ["list"],
    reason: "determines which code ConfigMaps are still in use",
  })),
];

export interface CodePackageSource {
  readonly packages: readonly ProgramBundle[];
  /** Reads a package file of the installation. */
  read(file: string): Buffer;
  nowMs(): number;
}

export class PackageConfigMapManager {
  private readonly chunks: ReadonlyMap<string, BundleChunk>;
  /** Keyed by "namespace/name". */
  private readonly lastSeenMs = new Map<string, number>();
  private lastPrunedMs: number;

  constructor(
    private readonly kube: KubeClient,
    private readonly source: CodePackageSource,
  ) {
    this.lastPrunedMs = source.nowMs();
    this.chunks = new Map(source.packages.flatMap(listBundleChunks).map((chunk) => [chunk.configMap, chunk]));
  }

  /** Returns a client that creates a workload's ConfigMaps before it writes the workload. */
  wrapClient(): KubeClient {
    const { kube } = this;
    return overrideKubeMethods(kube, {
      apply: async (object) => {
        await this.ensureForWorkload(object);
        return kube.apply(object);
      },
      create: async (object) => {
        await this.ensureForWorkload(object);
        return kube.create(object);
      },
    });
  }

  /** Throws a KubeError if a ConfigMap is rejected, for example by a quota or RBAC. */
  private async ensureForWorkload(object: KubeObject): Promise<void> {
    const { namespace = "" } = object.metadata;
    const wanted = listProjectedConfigMaps(object).filter((name) => this.chunks.has(name));
    const nowMs = this.source.nowMs();
    const isKnown = (name: string) =>
      nowMs - (this.lastSeenMs.get(`${namespace}/${name}`) ?? 0) < PACKAGE_CACHE_TTL_MS;
    if (wanted.every(isKnown)) return;
    const existing = await this.listExistingNames(namespace);
    for (const name of wanted) await this.ensureConfigMap(namespace, name, existing.has(name));
  }

  private async ensureConfigMap(namespace: string, name: string, exists: boolean): Promise<void> {
    const chunk = this.chunks.get(name);
    if (!chunk) return;
    const data = exists ? "" : this.source.read(chunk.file).toString("base64");
    if (!exists) await this.kube.create(buildBundleConfigMap(chunk, { data, namespace }));
    this.lastSeenMs.set(`${namespace}/${name}`, this.source.nowMs());
  }

  private async listExistingNames(namespace: string): Promise<ReadonlySet<string>> {
    const maps = await this.kube.list({
      ...CONFIG_MAP,
      namespace,
      requiredLabels: [LABEL.package],
      metadataOnly: true,
    });
    return new Set(maps.map(({ metadata }) => metadata.name));
  }

  /** Recreates the ConfigMaps that pending pods need, and prunes unused ones. */
  async maintain(): Promise<void> {
    await this.restore();
    const nowMs = this.source.nowMs();
    if (nowMs - this.lastPrunedMs < PRUNE_INTERVAL_MS) return;
    this.lastPrunedMs = nowMs;
    await this.prune();
  }

  private async prune(): Promise<void> {
    const maps = await this.kube.list({ ...CONFIG_MAP, requiredLabels: [LABEL.package], metadataOnly: true });
    const spaces = new Set(maps.map(({ metadata }) => metadata.namespace ?? ""));
    for (const namespace of spaces) {
      const old = maps.filter(({ metadata }) => metadata.namespace === namespace && this.isOld(metadata));
      if (old.length === 0) continue;
      const named = await this.listReferencedNames(namespace);
      for (const { metadata } of old.filter(({ metadata: { name } }) => !named.has(name))) {
        this.lastSeenMs.delete(`${namespace}/${metadata.name}`);
        await this.kube.delete({ ...CONFIG_MAP, namespace, name: metadata.name }, metadata.uid);
      }
    }
  }

  private isOld({ namespace = "", name, creationTimestamp }: KubeObject["metadata"]): boolean {
    const createdMs = creationTimestamp === undefined ? 0 : Date.parse(creationTimestamp);
    const lastMs = Math.max(createdMs, this.lastSeenMs.get(`${namespace}/${name}`) ?? 0);
    return this.source.nowMs() - lastMs > PRUNE_GRACE_MS;
  }

  private async listReferencedNames(namespace: string): Promise<ReadonlySet<string>> {
    const lists = await Promise.all(WORKLOAD_KINDS.map((kind) => this.kube.list({ ...kind, namespace })));
    return new Set(lists.flat().flatMap(listProjectedConfigMaps));
  }

  /** If a ConfigMap in use was deleted, the next pod that needs it stays Pending. */
  private async restore(): Promise<void> {
    const fields = { "status.phase": "Pending" };
    const waiting = await this.kube.list({
      apiVersion: "v1",
      kind: "Pod",
      // Jobs that access only a store have no cluster label.
      labels: { [LABEL.managedBy]: MANAGER_NAME },
      fields,
    });
    for (const pod of waiting) {
      for (const name of listProjectedConfigMaps(pod))
        this.lastSeenMs.delete(`${pod.metadata.namespace ?? ""}/${name}`);
      await this.ensureForWorkload(pod);
    }
  }
}

interface Workload extends KubeObject {
  readonly spec?: V1PodSpec & { readonly template?: { readonly spec?: V1PodSpec } };
}

/** Packages are always mounted through projected volumes. */
function listProjectedConfigMaps(object: KubeObject): readonly string[] {
  const { spec } = object as Workload;
  const volumes = (spec?.template?.spec ?? spec)?.volumes ?? [];
  const sources = volumes.flatMap(({ projected }) => projected?.sources ?? []);
  return sources.flatMap(({ configMap }) => configMap?.name ?? []);
}
