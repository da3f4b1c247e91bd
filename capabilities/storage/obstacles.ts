/**
 * Checks StorageClasses and ResourceQuotas before volumes are expanded, so that an impossible expansion is
 * not started and a cluster-wide one does not stop halfway. Pure.
 */
import { canonicalQuantity, formatQuantity, parseQuantity } from "../../api/kinds/quantity";
import type { KubeObject } from "../../kube/objects";
import type { Wish } from "./wish";

export interface StorageClass extends KubeObject {
  readonly allowVolumeExpansion?: boolean;
}

export interface ResourceQuota extends KubeObject {
  readonly spec?: { readonly scopes?: readonly string[]; readonly scopeSelector?: object };
  readonly status?: {
    readonly hard?: Readonly<Record<string, string>>;
    readonly used?: Readonly<Record<string, string>>;
  };
}

/** A list that could not be read is empty and blocks nothing. The API server enforces the limits anyway. */
export interface Surroundings {
  readonly classes: readonly StorageClass[];
  readonly quotas: readonly ResourceQuota[];
}

/** Marks the plans that a limit blocks, and returns all plans with the due ones in execution order. */
export function admitted(wishes: readonly Wish[], { classes, quotas }: Surroundings): readonly Wish[] {
  const possible = wishes.map((wish) => (wish.isDue ? withClass(wish, classes) : wish));
  const due = possible.filter(({ isDue }) => isDue);
  const left = quotas.flatMap(boundsOf);
  const urgent = due.filter(({ isUrgent }) => isUrgent).sort((a, b) => freeShare(a) - freeShare(b));
  const first = urgent.map((wish) => withQuota([wish], left)).flat();
  const others = withQuota(
    due.filter(({ isUrgent }) => !isUrgent),
    left,
  );
  return [...first, ...others, ...possible.filter(({ isDue }) => !isDue)];
}

const freeShare = ({ volume: { disk } }: Wish): number => (disk ? disk.freeBytes / disk.totalBytes : 1);

const held = (wish: Wish, waitsFor: string): Wish => ({ ...wish, isDue: false, isStuck: true, waitsFor });

function withClass(wish: Wish, classes: readonly StorageClass[]): Wish {
  const { storageClass } = wish.volume;
  const found = classes.find(({ metadata }) => metadata.name === storageClass);
  if (found === undefined || found.allowVolumeExpansion === true) return wish;
  return held(wish, `StorageClass ${found.metadata.name} to allow expansion (allowVolumeExpansion)`);
}

/** The storage that remains under one quota limit. */
interface Bound {
  readonly quota: string;
  /** Absent if the limit applies to all classes. */
  readonly storageClass?: string;
  leftBytes: number;
}

const OF_ALL = "requests.storage";
const OF_CLASS = `.storageclass.storage.k8s.io/${OF_ALL}`;

/** Ignores scoped quotas, because only the API server knows which objects they cover. */
function boundsOf({ metadata, spec, status }: ResourceQuota): Bound[] {
  if (spec?.scopeSelector !== undefined || (spec?.scopes ?? []).length > 0) return [];
  return Object.entries(status?.hard ?? {}).flatMap(([name, hard]) => {
    if (name !== OF_ALL && !name.endsWith(OF_CLASS)) return [];
    const leftBytes = parseQuantity(hard) - parseQuantity(status?.used?.[name] ?? "0");
    const storageClass = name === OF_ALL ? {} : { storageClass: name.slice(0, -OF_CLASS.length) };
    return [{ quota: metadata.name, ...storageClass, leftBytes }];
  });
}

/** Reserves quota for all of the plans or for none, because a partly applied spec change is of no use. */
function withQuota(wishes: readonly Wish[], bounds: readonly Bound[]): readonly Wish[] {
  const needs = bounds.map((bound) => {
    const own = wishes.filter(({ volume }) => [undefined, volume.storageClass].includes(bound.storageClass));
    const bytes = own.reduce((sum, { volume, wantedBytes }) => sum + wantedBytes - volume.askedBytes, 0);
    return { bound, bytes };
  });
  const short = needs.find(({ bound, bytes }) => bytes > Math.max(0, bound.leftBytes));
  if (short === undefined) {
    needs.forEach(({ bound, bytes }) => (bound.leftBytes -= bytes));
    return wishes;
  }
  const { bound, bytes } = short;
  const left = formatQuantity(Math.max(0, bound.leftBytes));
  const why = `ResourceQuota ${bound.quota} to be raised (${left} available, ${canonicalQuantity(bytes)} needed)`;
  return wishes.map((wish) => held(wish, why));
}
