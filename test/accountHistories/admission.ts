/** Stores a resource as the API server would: after the CRD's defaults and rules, and the real webhooks. */
import type { AccountResource } from "../../capabilities/accounts/users/resources";
import { decideAdmission } from "../../webhooks/decision";
import { validateUser } from "../../webhooks/mysqluser/admission";
import { ADMISSION_RULES_BY_KIND } from "../kit/controller/admissions";
import type { FakeKube } from "../kit/controller/apiServer";
import { applySchemaDefaults, SPEC_SCHEMAS, validateSchema } from "../models/cluster/schema";
import { createFakeReader } from "../samples/webhookResources";
import { CLUSTER_NAMESPACE } from "./model/steps";

export interface ResourceName {
  readonly kind: AccountResource["kind"];
  readonly namespace: string;
  readonly name: string;
}

export const findResource = (kube: FakeKube, { kind, namespace, name }: ResourceName) =>
  kube.find<AccountResource>(`${kind} ${namespace}/${name}`);

/** Admission refuses restricted hosts behind a proxy. The histories check that even such an account gains nothing. */
const omitProxy = <T extends { readonly spec?: object }>(cluster: T): T => ({
  ...cluster,
  spec: { ...cluster.spec, proxy: undefined },
});

export const validateUserWithoutProxy: typeof validateUser = (user, cluster, others) =>
  validateUser(user, cluster && omitProxy(cluster), others);

/** Returns the reason if the request is denied. */
export async function applyResource(
  kube: FakeKube,
  id: ResourceName,
  fields: object,
): Promise<string | undefined> {
  const { kind, namespace, name } = id;
  const [schema = {}, { buildDefaults, review }] = [SPEC_SCHEMAS[kind], ADMISSION_RULES_BY_KIND[kind]];
  const previous = findResource(kube, id);
  const cluster = {
    cluster: "shop",
    ...(namespace !== CLUSTER_NAMESPACE && { clusterNamespace: CLUSTER_NAMESPACE }),
  };
  const spec = applySchemaDefaults(schema, { ...cluster, ...fields });
  const violations = validateSchema(schema, spec, previous?.spec);
  if (violations.length > 0) return violations.join("; ");
  const request = {
    apiVersion: "porpoise.dev/v1",
    kind,
    metadata: { name, namespace },
    ...previous,
    spec,
  } as AccountResource;
  const next = previous
    ? request
    : { ...request, metadata: { name, namespace, ...buildDefaults(request, { user: "test" }) } };
  const reader = createFakeReader(
    ...kube.all<AccountResource>(kind),
    ...kube.all<AccountResource>("MySQLCluster").map(omitProxy),
  );
  const decision = decideAdmission(await review(next, previous, reader));
  if (!decision.allowed) return decision.message;
  kube.put({ ...(findResource(kube, id) ?? next), spec } as AccountResource);
  return undefined;
}

export async function applyOrThrow(kube: FakeKube, id: ResourceName, fields: object): Promise<void> {
  const denial = await applyResource(kube, id, fields);
  if (denial !== undefined) throw new Error(`admission rejected ${id.kind} ${id.name}: ${denial}`);
}

export async function deleteResource(kube: FakeKube, id: ResourceName): Promise<void> {
  const stored = findResource(kube, id);
  if (!stored) throw new Error(`${id.kind} ${id.name} has disappeared`);
  const reader = createFakeReader(...kube.all<AccountResource>("MySQLCluster"));
  const decision = decideAdmission(await ADMISSION_RULES_BY_KIND[id.kind].reviewDeletion(stored, reader));
  if (!decision.allowed)
    throw new Error(`admission rejected the deletion of ${id.name}: ${decision.message}`);
  kube.remove(findResource(kube, id) ?? stored);
}
