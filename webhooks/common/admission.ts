/** Admission logic that all kinds share: when the rules run, and which metadata a new object gets. */
import { ANNOTATION, FINALIZER, LABEL } from "../../api/kinds/labels";
import type { ApiObject, ClusterRef } from "../../api/kinds/object";
import type { Problem } from "../../api/kinds/problem";
import { sortedJson } from "../../api/kinds/sortedJson";
import { adviseManagers } from "./managers";
import type { Reader, UserInfo } from "./reader";

/** The input of a rule. `previous` is absent on creation and when the controller revalidates an object. */
export interface Change<T, F> {
  readonly next: T;
  readonly previous?: T;
  readonly facts: F;
}

/** Rules are pure functions. */
export type Rule<T, F> = (change: Change<T, F>) => readonly Problem[];

/** The admission handlers of one kind. */
export interface Admission {
  /** Whether updates are mutated too, to preserve metadata that only admission may write. */
  readonly guardsMetadata: boolean;
  /** Returns the metadata that admission writes into the object. */
  readonly defaults: (object: ApiObject<string, ClusterRef>, request: RequestInfo) => MetadataDefaults;
  /** Returns the annotations to store, for a kind where they depend on the author's permissions. */
  readonly annotate?: (
    next: ApiObject,
    previous: ApiObject | undefined,
    user: UserInfo,
    reader: Reader,
  ) => Promise<Record<string, string>>;
  /** Returns the errors, advice and plan for a creation or an update. */
  readonly review: (
    next: ApiObject,
    previous: ApiObject | undefined,
    reader: Reader,
    /** The request is a server-side dry run. */
    isDryRun?: boolean,
  ) => Promise<readonly Problem[]>;
  /** Returns the errors, advice and plan for a deletion. */
  readonly reviewDeletion: (object: ApiObject, reader: Reader) => Promise<readonly Problem[]>;
}

export interface RequestInfo {
  /** The user name that the API server authenticated. */
  readonly user: string;
  /** The stored object. Absent on creation. */
  readonly previous?: ApiObject;
}

export interface MetadataDefaults {
  readonly finalizers?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Defines admission for a kind that refers to a cluster. */
export interface KindRules<T extends ApiObject<string, ClusterRef>, F> {
  /** Whether deleting an object requires cleanup outside Kubernetes. */
  readonly hasFinalizer: boolean;
  /** Whether the kind is a one-off action, which records the user who requested it. */
  readonly isAct: boolean;
  /** The rules, in the order in which their messages are shown. */
  readonly rules: readonly Rule<T, F>[];
  readonly readFacts: (change: { readonly next: T; readonly previous?: T }, reader: Reader) => Promise<F>;
  /** Reviews a deletion. By default, a deletion produces no messages. */
  readonly deletion?: (object: T, reader: Reader) => Promise<readonly Problem[]>;
}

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
 * An object that is being deleted is never rejected, and neither is an edit that leaves the spec unchanged (a
 * label or the finalizer). Otherwise a rule from a later release could lock an existing object.
 */
export function isJudged(next: ApiObject, previous: ApiObject | undefined): boolean {
  if (next.metadata.deletionTimestamp !== undefined) return false;
  return previous === undefined || sortedJson(previous.spec) !== sortedJson(next.spec);
}

/** Adds the finalizer, the cluster label and, for one-off actions, the requester, which users cannot set. */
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
