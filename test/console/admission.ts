/** Runs the real admission rules for a fake API server, so that the tests see real change plans. */
import { applyClusterDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { PorpoiseResource } from "../../api/kinds/object";
import type { KubeObject } from "../../lib/kube/objects";
import { KubeError } from "../../lib/kube/port";
import type { FakeKube } from "../kit/controller/fakes";
import { runAdmissionReview } from "../../webhooks/decision";
import { createReaderWithDeadline } from "../../webhooks/common/reader";
import { createApiServerSource, type AdmissionKubeClient } from "../../webhooks/common/source";
import { backupAdmission as backup } from "../../webhooks/mysqlbackup/admission";
import { clusterAdmission as cluster } from "../../webhooks/mysqlcluster/admission";
import { operationAdmission as operation } from "../../webhooks/mysqloperation/admission";
import { restoreAdmission as restore } from "../../webhooks/mysqlrestore/admission";

const ADMISSIONS = {
  MySQLBackup: backup,
  MySQLCluster: cluster,
  MySQLOperation: operation,
  MySQLRestore: restore,
} as const;

/** Fills in the schema defaults, as the API server does before admission. */
const applySchemaDefaults = (object: KubeObject): PorpoiseResource => {
  if (object.kind !== "MySQLCluster") return object as PorpoiseResource;
  const made = object as MySQLCluster;
  return { ...made, spec: applyClusterDefaults(made.spec) };
};

/**
 * @returns the admission warnings
 * @throws KubeError if the object is denied
 */
export async function runAdmissionRules(
  kube: FakeKube,
  next: KubeObject,
  previous?: KubeObject,
): Promise<readonly string[]> {
  const rules = ADMISSIONS[next.kind as keyof typeof ADMISSIONS];
  // Admission has its own permissions, so this client ignores the user's.
  const client: AdmissionKubeClient = {
    get: async ({ kind, namespace, name }) =>
      kube.find(`${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`),
    list: async ({ kind, namespace }) =>
      kube.all(kind).filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace),
  };
  const answer = await runAdmissionReview(() =>
    rules.review(
      applySchemaDefaults(next),
      previous && applySchemaDefaults(previous),
      createReaderWithDeadline(createApiServerSource(() => client)),
      true,
    ),
  );
  if (answer.allowed) return answer.warnings;
  const message = `admission webhook "pepr-porpoise.pepr.dev" denied the request: ${answer.message}`;
  throw new KubeError(422, `create ${next.kind}`, message);
}
