/** Admission logic that all kinds share: when the rules run, and which metadata a new object gets. */
import { ANNOTATION, CLEANUP_FINALIZER, LABEL } from "../../api/kinds/labels";
import type { PorpoiseResource, ClusterRef } from "../../api/kinds/object";
import { createAdvice, type ValidationProblem } from "../../api/kinds/problem";
import { toCanonicalJson } from "../../api/kinds/sortedJson";
import { warnGitOpsConflicts } from "./fieldManagers";
import type { AdmissionReader, UserInfo } from "./reader";
import { hasReturnedWithoutStatus } from "../../api/wire/recordAnnotation";
import {
  findEarlierRun,
  REPEAT_REQUEST_REMEDY,
  REQUEST_HISTORY_NAME,
  runsOnlyOnce,
  type RequestHistory,
} from "../../api/wire/requestHistory";

/** The input of a rule. `previous` is absent on creation and when the controller revalidates an object. */
export interface AdmissionChange<T, F> {
  readonly next: T;
  readonly previous?: T;
  readonly facts: F;
}

/** Rules are pure functions. */
export type AdmissionRule<T, F> = (change: AdmissionChange<T, F>) => readonly ValidationProblem[];

export interface AdmissionHandlers {
  /** Whether updates are mutated too, to preserve metadata that only admission may write. */
  readonly guardsMetadata: boolean;
  /** Returns the metadata that admission writes into the object. */
  readonly buildDefaults: (
    object: PorpoiseResource<string, ClusterRef>,
    request: AdmissionRequestInfo,
  ) => MetadataDefaults;
  /** Returns the annotations to store, for a kind where they depend on the author's permissions. */
  readonly annotate?: (
    next: PorpoiseResource,
    previous: PorpoiseResource | undefined,
    user: UserInfo,
    reader: AdmissionReader,
  ) => Promise<Record<string, string>>;
  /** Returns the errors, advice and plan for a creation or an update. */
  readonly review: (
    next: PorpoiseResource,
    previous: PorpoiseResource | undefined,
    reader: AdmissionReader,
    isDryRun?: boolean,
  ) => Promise<readonly ValidationProblem[]>;
  /** Returns the errors, advice and plan for a deletion. */
  readonly reviewDeletion: (
    object: PorpoiseResource,
    reader: AdmissionReader,
    /** The user name that the API server authenticated. */
    user?: string,
  ) => Promise<readonly ValidationProblem[]>;
}

export interface AdmissionRequestInfo {
  /** The user name that the API server authenticated. */
  readonly user: string;
  /** The stored object. Absent on creation. */
  readonly previous?: PorpoiseResource;
}

export interface MetadataDefaults {
  readonly finalizers?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Defines admission for a kind that refers to a cluster. */
export interface AdmissionDefinition<T extends PorpoiseResource<string, ClusterRef>, F> {
  /** Whether deleting an object requires cleanup outside Kubernetes. */
  readonly hasFinalizer: boolean;
  /** Whether the kind is a one-off action, which records the user who requested it. */
  readonly isOneOff: boolean;
  /** The rules, in the order in which their messages are shown. */
  readonly rules: readonly AdmissionRule<T, F>[];
  readonly readFacts: (
    change: { readonly next: T; readonly previous?: T },
    reader: AdmissionReader,
  ) => Promise<F>;
  /** Reviews a deletion. By default, a deletion produces no messages. */
  readonly reviewDeletion?: (object: T, reader: AdmissionReader) => Promise<readonly ValidationProblem[]>;
}

export function createAdmissionHandlers<T extends PorpoiseResource<string, ClusterRef>, F>(
  kind: AdmissionDefinition<T, F>,
): AdmissionHandlers {
  return {
    guardsMetadata: kind.isOneOff,
    buildDefaults: (object, request) => buildMetadataDefaults(object, request, kind),
    review: async (next, stored, reader) => {
      const isCopy = (object: PorpoiseResource): boolean => kind.isOneOff && hasReturnedWithoutStatus(object);
      if (isCopy(next)) return stored ? [] : [warnRecreatedRecord(next)];
      if (kind.isOneOff && !stored && (await hasRunBefore(next, reader)))
        return [
          createAdvice(
            [],
            `This ${next.kind} was requested before and will not run again. ${REPEAT_REQUEST_REMEDY}`,
          ),
        ];
      // A copy skipped the rules, so an edit that would let it run is reviewed as a creation.
      const previous = stored && isCopy(stored) ? undefined : stored;
      if (!needsSpecValidation(next, previous)) return [];
      const change = { next: next as T, ...(previous && { previous: previous as T }) };
      const facts = await kind.readFacts(change, reader);
      return [
        ...warnGitOpsConflicts(next, previous),
        ...kind.rules.flatMap((rule) => rule({ ...change, facts })),
      ];
    },
    reviewDeletion: async (object, reader) => kind.reviewDeletion?.(object as T, reader) ?? [],
  };
}

/** The rules would reject many such requests, such as a start of a running cluster, and so fail the whole sync. */
async function hasRunBefore(request: PorpoiseResource, reader: AdmissionReader): Promise<boolean> {
  if (!runsOnlyOnce(request)) return false;
  const history = await reader.get<RequestHistory>(
    "ConfigMap",
    request.metadata.namespace,
    REQUEST_HISTORY_NAME,
  );
  return findEarlierRun(history, request) !== undefined;
}

const warnRecreatedRecord = ({ kind }: PorpoiseResource): ValidationProblem =>
  createAdvice(
    [],
    `This is a copy of an earlier ${kind} and will not run again. To repeat it, create one with only a name and spec.`,
  );

/**
 * An object that is being deleted is never rejected, and neither is an edit that leaves the spec unchanged (a
 * label or the finalizer). Otherwise a rule from a later release could lock an existing object.
 */
export function needsSpecValidation(next: PorpoiseResource, previous: PorpoiseResource | undefined): boolean {
  if (next.metadata.deletionTimestamp !== undefined) return false;
  return previous === undefined || toCanonicalJson(previous.spec) !== toCanonicalJson(next.spec);
}

/** Adds the finalizer, the cluster label and, for one-off actions, the requester, which users cannot set. */
function buildMetadataDefaults(
  { metadata, spec }: PorpoiseResource<string, ClusterRef>,
  { user, previous }: AdmissionRequestInfo,
  { hasFinalizer, isOneOff }: { readonly hasFinalizer: boolean; readonly isOneOff: boolean },
): MetadataDefaults {
  const requester = previous === undefined ? user : previous.metadata.annotations?.[ANNOTATION.requestedBy];
  const submitted = Object.entries(metadata.annotations ?? {});
  const annotations = Object.fromEntries(submitted.filter(([key]) => key !== ANNOTATION.requestedBy));
  const requestedBy = isOneOff && requester !== undefined && { [ANNOTATION.requestedBy]: requester };
  const found = metadata.finalizers ?? [];
  const isNew = previous === undefined && hasFinalizer && !found.includes(CLEANUP_FINALIZER);
  return {
    finalizers: isNew ? [...found, CLEANUP_FINALIZER] : found,
    labels: previous === undefined ? { ...metadata.labels, [LABEL.cluster]: spec.cluster } : metadata.labels,
    annotations: isOneOff ? { ...annotations, ...requestedBy } : metadata.annotations,
  };
}
