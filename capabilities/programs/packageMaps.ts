/**
 * Manages the ConfigMaps that hold Porpoise's code in each cluster's namespace. They are created before any
 * workload that needs them, because pods can start while the controller is down, and deleted once nothing
 * refers to them.
 */
import type { V1PodSpec } from "@kubernetes/client-node";
import { LABEL } from "../../api/kinds/labels";
import type { Right } from "../../api/kinds/rights";
import { packageConfigMap, piecesOf, type PackagePiece, type ProgramPackage } from "../../api/wire/packages";
import type { KubeObject } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import { wrapKube } from "../../kube/wrap";

/** How often pending pods are checked for missing ConfigMaps, as after their namespace was recreated. */
export const LOOK_MS = 30_000;
/** How long a ConfigMap is assumed to exist after it was last seen. */
export const KNOWN_MS = 300_000;
/** Pruning is infrequent, because it reads all workloads and pods. */
const TIDY_MS = 3_600_000;
/** A recently created or requested ConfigMap is not pruned, because its workload may not exist yet. */
const SPARED_MS = 600_000;

const CONFIG_MAP = { apiVersion: "v1", kind: "ConfigMap" } as const;
const OWNERS = [
  { apiVersion: "apps/v1", kind: "StatefulSet" },
  { apiVersion: "apps/v1", kind: "Deployment" },
  { apiVersion: "batch/v1", kind: "Job" },
  { apiVersion: "v1", kind: "Pod" },
] as const;

export const PACKAGE_RIGHTS: readonly Right[] = [
  {
    apiVersion: "v1",
    kinds: ["ConfigMap"],
    verbs: ["list", "create", "delete"],
    why: "delivers Porpoise's code to pods when there is no Porpoise image, and deletes the code of earlier releases",
  },
  ...OWNERS.map(({ apiVersion, kind }): Right => ({
    apiVersion,
    kinds: [kind],
    verbs: ["list"],
    why: "determines which code ConfigMaps are still in use",
  })),
];

export interface PackageSource {
  readonly packages: readonly ProgramPackage[];
  /** Reads a package file of the installation. */
  read(file: string): Buffer;
  nowMs(): number;
}

export class PackageMaps {
  private readonly pieces: ReadonlyMap<string, PackagePiece>;
  /** Keyed by "namespace/name". */
  private readonly known = new Map<string, number>();
  private tidiedMs: number;

  constructor(
    private readonly kube: Kube,
    private readonly source: PackageSource,
  ) {
    this.tidiedMs = source.nowMs();
    this.pieces = new Map(source.packages.flatMap(piecesOf).map((piece) => [piece.configMap, piece]));
  }

  /** Returns a client that creates a workload's ConfigMaps before it writes the workload. */
  door(): Kube {
    const { kube } = this;
    return wrapKube(kube, {
      apply: async (object) => {
        await this.provideFor(object);
        return kube.apply(object);
      },
      create: async (object) => {
        await this.provideFor(object);
        return kube.create(object);
      },
    });
  }

  /** Throws a KubeError if a ConfigMap is rejected, for example by a quota or RBAC. */
  private async provideFor(object: KubeObject): Promise<void> {
    const { namespace = "" } = object.metadata;
    const wanted = namedBy(object).filter((name) => this.pieces.has(name));
    const nowMs = this.source.nowMs();
    const isKnown = (name: string) => nowMs - (this.known.get(`${namespace}/${name}`) ?? 0) < KNOWN_MS;
    if (wanted.every(isKnown)) return;
    const there = await this.namesIn(namespace);
    for (const name of wanted) await this.provide(namespace, name, there.has(name));
  }

  private async provide(namespace: string, name: string, isThere: boolean): Promise<void> {
    const piece = this.pieces.get(name);
    if (!piece) return;
    const data = isThere ? "" : this.source.read(piece.file).toString("base64");
    if (!isThere) await this.kube.create(packageConfigMap(piece, { data, namespace }));
    this.known.set(`${namespace}/${name}`, this.source.nowMs());
  }

  private async namesIn(namespace: string): Promise<ReadonlySet<string>> {
    const maps = await this.kube.list({
      ...CONFIG_MAP,
      namespace,
      labelled: [LABEL.package],
      metadataOnly: true,
    });
    return new Set(maps.map(({ metadata }) => metadata.name));
  }

  /** Recreates the ConfigMaps that pending pods need, and prunes unused ones. */
  async look(): Promise<void> {
    await this.restore();
    const nowMs = this.source.nowMs();
    if (nowMs - this.tidiedMs < TIDY_MS) return;
    this.tidiedMs = nowMs;
    await this.tidy();
  }

  private async tidy(): Promise<void> {
    const maps = await this.kube.list({ ...CONFIG_MAP, labelled: [LABEL.package], metadataOnly: true });
    const spaces = new Set(maps.map(({ metadata }) => metadata.namespace ?? ""));
    for (const namespace of spaces) {
      const old = maps.filter(({ metadata }) => metadata.namespace === namespace && this.isOld(metadata));
      if (old.length === 0) continue;
      const named = await this.namedIn(namespace);
      for (const { metadata } of old.filter(({ metadata: { name } }) => !named.has(name))) {
        this.known.delete(`${namespace}/${metadata.name}`);
        await this.kube.delete({ ...CONFIG_MAP, namespace, name: metadata.name }, metadata.uid);
      }
    }
  }

  private isOld({ namespace = "", name, creationTimestamp }: KubeObject["metadata"]): boolean {
    const madeMs = creationTimestamp === undefined ? 0 : Date.parse(creationTimestamp);
    const lastMs = Math.max(madeMs, this.known.get(`${namespace}/${name}`) ?? 0);
    return this.source.nowMs() - lastMs > SPARED_MS;
  }

  private async namedIn(namespace: string): Promise<ReadonlySet<string>> {
    const lists = await Promise.all(OWNERS.map((kind) => this.kube.list({ ...kind, namespace })));
    return new Set(lists.flat().flatMap(namedBy));
  }

  /** If a ConfigMap in use was deleted, the next pod that needs it stays Pending. */
  private async restore(): Promise<void> {
    const fields = { "status.phase": "Pending" };
    const waiting = await this.kube.list({
      apiVersion: "v1",
      kind: "Pod",
      labelled: [LABEL.cluster],
      fields,
    });
    for (const pod of waiting) {
      for (const name of namedBy(pod)) this.known.delete(`${pod.metadata.namespace ?? ""}/${name}`);
      await this.provideFor(pod);
    }
  }
}

interface WithPods extends KubeObject {
  readonly spec?: V1PodSpec & { readonly template?: { readonly spec?: V1PodSpec } };
}

/** Packages are always mounted through projected volumes. */
function namedBy(object: KubeObject): readonly string[] {
  const { spec } = object as WithPods;
  const volumes = (spec?.template?.spec ?? spec)?.volumes ?? [];
  const sources = volumes.flatMap(({ projected }) => projected?.sources ?? []);
  return sources.flatMap(({ configMap }) => configMap?.name ?? []);
}
