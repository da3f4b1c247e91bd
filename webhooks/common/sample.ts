/** Test helpers that build resources in namespace retail, fake the API server, and run admission. */
import { API_VERSION } from "../../api/kinds/names";
import type { ApiObject } from "../../api/kinds/object";
import { formatProblem } from "../../api/kinds/problem";
import type { Admission } from "./admission";
import type { Reader } from "./reader";

interface Sample {
  readonly kind: string;
  readonly spec?: object;
  readonly metadata?: Partial<ApiObject["metadata"]>;
  readonly status?: object;
}

/** Builds an object in namespace retail. */
export function sample({ kind, spec = {}, metadata, status }: Sample): ApiObject {
  return {
    apiVersion: API_VERSION,
    kind,
    metadata: { name: "shop-api", namespace: "retail", ...metadata },
    spec,
    ...(status && { status }),
  };
}

/** Builds cluster shop in namespace retail. */
export const shopCluster = (spec: object = {}, status?: object): ApiObject =>
  sample({ kind: "MySQLCluster", spec, metadata: { name: "shop" }, ...(status && { status }) });

/** Builds cluster shop in namespace platform. */
export const platformCluster = (allowedNamespaces: readonly string[]): ApiObject =>
  sample({
    kind: "MySQLCluster",
    spec: { allowedNamespaces },
    metadata: { name: "shop", namespace: "platform" },
  });

/** Returns a reader that finds exactly these objects. */
export function world(...objects: readonly ApiObject[]): Reader {
  const here = (kind: string, namespace: string | undefined) =>
    objects.filter(
      (one) => one.kind === kind && (namespace === undefined || one.metadata.namespace === namespace),
    );
  return {
    get: async <T>(kind: string, namespace: string | undefined, name: string) =>
      (here(kind, namespace).find(({ metadata }) => metadata.name === name) ?? null) as T | null,
    list: async <T>(kind: string, namespace?: string) => here(kind, namespace) as unknown as readonly T[],
  };
}

/** A reader whose reads all fail. */
export const deaf: Reader = { get: async () => undefined, list: async () => undefined };

/** Returns the messages for a creation or update, except any that rejects the whole kind as unsupported. */
export async function said(
  { review }: Admission,
  next: ApiObject,
  { previous, reader = world(shopCluster()) }: { previous?: ApiObject; reader?: Reader } = {},
): Promise<string[]> {
  const lines = (await review(next, previous, reader)).map(formatProblem);
  return lines.filter((line) => !/^\w+: not supported yet; /.test(line));
}

export async function saidToDeletion(
  { reviewDeletion }: Admission,
  object: ApiObject,
  reader: Reader = world(shopCluster()),
): Promise<string[]> {
  return (await reviewDeletion(object, reader)).map(formatProblem);
}
