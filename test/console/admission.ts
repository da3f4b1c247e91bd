/** Runs the real admission rules for a fake API server, so that the tests see real change plans. */
import { withDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { ApiObject } from "../../api/kinds/object";
import type { KubeObject } from "../../kube/objects";
import { KubeError } from "../../kube/port";
import type { FakeKube } from "../../testkit/controller/fakes";
import { safely } from "../../webhooks/answer";
import { limitedReader } from "../../webhooks/common/reader";
import { sourceOf, type Client } from "../../webhooks/common/source";
import { admission as backup } from "../../webhooks/mysqlbackup/admission";
import { admission as cluster } from "../../webhooks/mysqlcluster/admission";
import { admission as operation } from "../../webhooks/mysqloperation/admission";
import { admission as restore } from "../../webhooks/mysqlrestore/admission";

const ADMISSIONS = {
  MySQLBackup: backup,
  MySQLCluster: cluster,
  MySQLOperation: operation,
  MySQLRestore: restore,
} as const;

/** Fills in the schema defaults, as the API server does before admission. */
const stored = (object: KubeObject): ApiObject => {
  if (object.kind !== "MySQLCluster") return object as ApiObject;
  const made = object as MySQLCluster;
  return { ...made, spec: withDefaults(made.spec) };
};

/**
 * @returns the admission warnings
 * @throws KubeError if the object is denied
 */
export async function admitted(
  kube: FakeKube,
  next: KubeObject,
  previous?: KubeObject,
): Promise<readonly string[]> {
  const rules = ADMISSIONS[next.kind as keyof typeof ADMISSIONS];
  // Admission has its own permissions, so this client ignores the user's.
  const client: Client = {
    get: async ({ kind, namespace, name }) =>
      kube.find(`${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`),
    list: async ({ kind, namespace }) =>
      kube.all(kind).filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace),
  };
  const answer = await safely(() =>
    rules.review(stored(next), previous && stored(previous), limitedReader(sourceOf(() => client)), true),
  );
  if (answer.allowed) return answer.warnings;
  const said = `admission webhook "pepr-porpoise.pepr.dev" denied the request: ${answer.message}`;
  throw new KubeError(422, `create ${next.kind}`, said);
}
