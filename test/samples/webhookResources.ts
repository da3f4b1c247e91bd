/** Test helpers that build resources in namespace retail, fake the API server, and run admission. */
import { API_VERSION } from "../../api/kinds/names";
import type { PorpoiseResource } from "../../api/kinds/object";
import { formatValidationProblem } from "../../api/kinds/problem";
import type { AdmissionHandlers } from "../../webhooks/common/admission";
import type { AdmissionReader } from "../../webhooks/common/reader";

interface Sample {
  readonly kind: string;
  readonly spec?: object;
  readonly metadata?: Partial<PorpoiseResource["metadata"]>;
  readonly status?: object;
}

/** Builds an object in namespace retail. */
export function buildSampleResource({ kind, spec = {}, metadata, status }: Sample): PorpoiseResource {
  return {
    apiVersion: API_VERSION,
    kind,
    metadata: { name: "shop-api", namespace: "retail", ...metadata },
    spec,
    ...(status && { status }),
  };
}

/** Builds cluster shop in namespace retail. */
export const buildRetailCluster = (spec: object = {}, status?: object): PorpoiseResource =>
  buildSampleResource({ kind: "MySQLCluster", spec, metadata: { name: "shop" }, ...(status && { status }) });

/** Builds cluster shop in namespace platform. */
export const buildPlatformCluster = (allowedNamespaces: readonly string[]): PorpoiseResource =>
  buildSampleResource({
    kind: "MySQLCluster",
    spec: { allowedNamespaces },
    metadata: { name: "shop", namespace: "platform" },
  });

export function createFakeReader(...objects: readonly PorpoiseResource[]): AdmissionReader {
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

export const unavailableReader: AdmissionReader = { get: async () => undefined, list: async () => undefined };

/** Returns the messages for a creation or update, except any that rejects the whole kind as unsupported. */
export async function getAdmissionMessages(
  { review }: AdmissionHandlers,
  next: PorpoiseResource,
  {
    previous,
    reader = createFakeReader(buildRetailCluster()),
  }: { previous?: PorpoiseResource; reader?: AdmissionReader } = {},
): Promise<string[]> {
  return (await review(next, previous, reader)).map(formatValidationProblem);
}

export async function getDeletionMessages(
  { reviewDeletion }: AdmissionHandlers,
  object: PorpoiseResource,
  reader: AdmissionReader = createFakeReader(buildRetailCluster()),
): Promise<string[]> {
  return (await reviewDeletion(object, reader)).map(formatValidationProblem);
}
