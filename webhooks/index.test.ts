/** Tests the admission handlers with Pepr's own request classes. */
import { PeprMutateRequest, PeprValidateRequest } from "pepr";
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../api/kinds/mysqlcluster";
import type { PorpoiseResource } from "../api/kinds/object";
import type { MySQLClusterKind } from "../kinds";
import { ADMISSION_RULES_BY_KIND } from "../test/kit/controller/admissions";
import {
  admissionLookups,
  createDeletionHandler,
  createValidationHandler,
  createMutationHandler,
} from "./index";
import { buildShopCluster } from "../test/samples/webhookCluster";

// The namespace has no policy, and no other object can be read.
admissionLookups.source = {
  ...admissionLookups.source,
  get: async (kind) => (kind === "Namespace" ? null : undefined),
};

type AdmissionRequest = ConstructorParameters<typeof PeprValidateRequest<MySQLClusterKind>>[0];

function buildRequest(
  operation: "CREATE" | "UPDATE" | "DELETE",
  next?: PorpoiseResource,
  previous?: PorpoiseResource,
): AdmissionRequest {
  const group = { group: "porpoise.dev", version: "v1" };
  return {
    uid: "1",
    kind: { ...group, kind: "MySQLCluster" },
    resource: { ...group, resource: "mysqlclusters" },
    name: "shop",
    operation,
    userInfo: { username: "ada" },
    // The API server sends null instead of omitting the field.
    object: next === undefined ? null : structuredClone(next),
    oldObject: previous === undefined ? null : structuredClone(previous),
  } as unknown as AdmissionRequest;
}
const { MySQLCluster, MySQLBackup } = ADMISSION_RULES_BY_KIND;
const review = (admissionRequest: AdmissionRequest) =>
  createValidationHandler(MySQLCluster)(new PeprValidateRequest(admissionRequest));
const create = (spec: MySQLClusterSpec) => review(buildRequest("CREATE", buildShopCluster(spec)));
const mutateMetadata = async (
  rules: (typeof ADMISSION_RULES_BY_KIND)[keyof typeof ADMISSION_RULES_BY_KIND],
  admissionRequest: AdmissionRequest,
) => {
  const mutation = new PeprMutateRequest(admissionRequest);
  await createMutationHandler(rules)(mutation);
  return mutation.Raw.metadata;
};
const buildBackup = (annotations: Record<string, string> = {}): PorpoiseResource => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLBackup",
  metadata: { name: "nightly", namespace: "retail", annotations },
  spec: { cluster: "shop" },
});

test("sets the finalizer and the cluster label on a new cluster", async () => {
  expect(await mutateMetadata(MySQLCluster, buildRequest("CREATE", buildShopCluster()))).toMatchObject({
    finalizers: ["porpoise.dev/cleanup"],
    labels: { "porpoise.dev/cluster": "shop" },
  });
});

test("records the authenticated user on a new backup, replacing a forged annotation", async () => {
  const forged = buildBackup({ "porpoise.dev/requested-by": "bob" });
  expect(await mutateMetadata(MySQLBackup, buildRequest("CREATE", forged))).toMatchObject({
    finalizers: ["porpoise.dev/cleanup"],
    labels: { "porpoise.dev/cluster": "shop" },
    annotations: { "porpoise.dev/requested-by": "ada" },
  });
});

test("keeps the requester when a backup is updated, and does not restore a removed finalizer", async () => {
  const [before, after] = [buildBackup({ "porpoise.dev/requested-by": "bob" }), buildBackup({ note: "x" })];
  const metadata = await mutateMetadata(MySQLBackup, buildRequest("UPDATE", after, before));
  expect(metadata?.annotations).toEqual({ note: "x", "porpoise.dev/requested-by": "bob" });
  expect(metadata?.finalizers).toEqual([]);
});

test("allows a two-instance cluster and returns advice as a warning", async () => {
  expect(await create({ instances: 2 })).toMatchObject({
    allowed: true,
    warnings: ["advice: 2 instances without a witness cannot fail over automatically. Add witness: {}."],
  });
});

test("denies an invalid cluster with status 422 and the rule's message", async () => {
  expect(await create({ config: { log_bin: false } })).toMatchObject({
    allowed: false,
    statusCode: 422,
    statusMessage: expect.stringMatching(/^spec\.config\.log_bin: /),
  });
});

test("returns the plan of a cluster update as warnings", async () => {
  const update = buildRequest(
    "UPDATE",
    buildShopCluster({ config: { max_connections: 800 } }),
    buildShopCluster(),
  );
  expect(await review(update)).toMatchObject({
    allowed: true,
    warnings: ["plan: online: config.max_connections default -> 800 on 3 instances"],
  });
});

test("denies the deletion of a protected cluster", async () => {
  const deletion = buildRequest("DELETE", undefined, buildShopCluster({ deletion: { protect: true } }));
  expect(await createDeletionHandler(MySQLCluster)(new PeprValidateRequest(deletion))).toMatchObject({
    allowed: false,
    statusMessage: "shop has deletion protection enabled. Set spec.deletion.protect: false first.",
  });
});

test("denies with status 500 and a readable message when a rule throws", async () => {
  const broken = buildShopCluster({ resources: { limits: { memory: "much" } } });
  const { allowed, statusCode, statusMessage } = await review(buildRequest("CREATE", broken));
  expect([allowed, statusCode]).toEqual([false, 500]);
  expect(statusMessage).toMatch(
    /^Porpoise could not validate this request: invalid quantity "much".*report it\.$/,
  );
});
