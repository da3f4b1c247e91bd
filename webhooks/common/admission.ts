/** What is the same in the admission of every kind: when rules are asked, and what a new object is given. */
import { ANNOTATION, FINALIZER, LABEL } from "../../api/kinds/labels";
import type { ApiObject, ClusterRef } from "../../api/kinds/object";
import type { Problem } from "../../api/kinds/problem";
import { sortedJson } from "../../api/kinds/sortedJson";
import { adviseManagers } from "./managers";
import type { Reader, UserInfo } from "./reader";

/** A request as the rules see it. `previous` is absent at creation and in the controller's re-check. */
export interface Change<T, F> {
  readonly next: T;
  readonly previous?: T;
  readonly facts: F;
}

/** Pure. */
export type Rule<T, F> = (change: Change<T, F>) => readonly Problem[];

/** A kind's admission, as index.ts binds it. */
export interface Admission {
  /** Whether an update is given defaults too: what only admission may write is kept as it was. */
  readonly guardsMetadata: boolean;
  /** What admission writes into the object's metadata. */
  readonly defaults: (object: ApiObject<string, ClusterRef>, request: RequestInfo) => MetadataDefaults;
  /** The annotations to store, for a kind where they depend on the author's rights. */
  readonly annotate?: (
    next: ApiObject,
    previous: ApiObject | undefined,
    user: UserInfo,
    reader: Reader,
  ) => Promise<Record<string, string>>;
  /** Everything about a creation or an update. */
  readonly review: (
    next: ApiObject,
    previous: ApiObject | undefined,
    reader: Reader,
    /** Nothing is written: somebody wants to know what would be. */
    isDryRun?: boolean,
  ) => Promise<readonly Problem[]>;
  /** Everything about a deletion. */
  readonly reviewDeletion: (object: ApiObject, reader: Reader) => Promise<readonly Problem[]>;
}

export interface RequestInfo {
  /** Who asks, as the API server knows him. */
  readonly user: string;
  /** The object before; absent at creation. */
  readonly previous?: ApiObject;
}

export interface MetadataDefaults {
  readonly finalizers?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** What a kind about a cluster says of itself. */
export interface KindRules<T extends ApiObject<string, ClusterRef>, F> {
  /** Whether something outside Kubernetes is to be tidied up when an object goes. */
  readonly hasFinalizer: boolean;
  /** An act says who asked for it. */
  readonly isAct: boolean;
  /** In the order in which a user reads them. */
  readonly rules: readonly Rule<T, F>[];
  readonly readFacts: (change: { readonly next: T; readonly previous?: T }, reader: Reader) => Promise<F>;
  /** Default: nothing to say. */
  readonly deletion?: (object: T, reader: Reader) => Promise<readonly Problem[]>;
}

/** The admission of a kind about a cluster. */
export function admissionOf<T extends ApiObject<string, ClusterRef>, F>(kind: KindRules<T, F>): Admission {
  return {
    guardsMetadata: kind.isAct,
    defaults: (object, request) => metadataDefaults(object, request, kind),
    review: async (next, previous, reader) => {
      if (!isJudged(next, previous)) return [];
      const change = { next: next as T, ...(previous && { previous: previous as T }) };
      const facts = await kind.readFacts(change, reader);
      return [...adviseManagers(next, previous), ...kind.rules.flatMap((rule) => rule({ ...change, facts }))];
    },
    reviewDeletion: async (object, reader) => kind.deletion?.(object as T, reader) ?? [],
  };
}

/**
 * What is being deleted, and an edit that leaves the spec alone (a label, the finalizer), is never refused: a
 * rule that came later must not lock an object that exists.
 */
export function isJudged(next: ApiObject, previous: ApiObject | undefined): boolean {
  if (next.metadata.deletionTimestamp !== undefined) return false;
  return previous === undefined || sortedJson(previous.spec) !== sortedJson(next.spec);
}

/** Finalizer, label of the cluster and, on acts, who asked; nobody but admission writes the last. */
function metadataDefaults(
  { metadata, spec }: ApiObject<string, ClusterRef>,
  { user, previous }: RequestInfo,
  { hasFinalizer, isAct }: { readonly hasFinalizer: boolean; readonly isAct: boolean },
): MetadataDefaults {
  const asker = previous === undefined ? user : previous.metadata.annotations?.[ANNOTATION.requestedBy];
  const written = Object.entries(metadata.annotations ?? {});
  const annotations = Object.fromEntries(written.filter(([key]) => key !== ANNOTATION.requestedBy));
  const acts = isAct && asker !== undefined && { [ANNOTATION.requestedBy]: asker };
  const found = metadata.finalizers ?? [];
  const isNew = previous === undefined && hasFinalizer && !found.includes(FINALIZER);
  return {
    finalizers: isNew ? [...found, FINALIZER] : found,
    labels: previous === undefined ? { ...metadata.labels, [LABEL.cluster]: spec.cluster } : metadata.labels,
    annotations: isAct ? { ...annotations, ...acts } : metadata.annotations,
  };
}
