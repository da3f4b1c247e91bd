/** The watch cache must give the same results as the API server, without a request. */
import { expect, test } from "vitest";
import { databaseAdmission as database } from "../mysqldatabase/admission";
import { userAdmission as user } from "../mysqluser/admission";
import { createReaderWithDeadline, type AdmissionDataSource } from "./reader";
import {
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
} from "../../test/samples/webhookResources";
import {
  trimForAdmissionCache,
  withWatchCache,
  ADMISSION_CACHED_KINDS,
  type CachedObjectLister,
} from "./watchCache";

const stored = (kind: string, name: string, spec: object) =>
  buildSampleResource({ kind, spec: { cluster: "shop", ...spec }, metadata: { name, resourceVersion: "7" } });

/** Returns a reader and a log of the list requests that reach the API server. */
function server(known: CachedObjectLister) {
  const lists: string[] = [];
  const source: AdmissionDataSource = {
    get: async () => buildRetailCluster(),
    list: async (kind, namespace) => (lists.push(`${kind} in ${namespace ?? "all"}`), []),
  };
  return { lists, reader: createReaderWithDeadline(withWatchCache(known, source)) };
}

test.each([
  { admission: user, kind: "MySQLUser", subject: "api@%" },
  { admission: database, kind: "MySQLDatabase", subject: "api" },
])("rejects a second $kind for $subject without a list request", async ({ admission, kind, subject }) => {
  const first = trimForAdmissionCache(stored(kind, "first", { name: "api", grants: [{ scope: "a.*" }] }));
  const { lists, reader } = server((requestedKind, namespace) =>
    requestedKind === kind && namespace === "retail" ? [first] : undefined,
  );
  const next = buildSampleResource({
    kind,
    spec: { cluster: "shop", name: "api" },
    metadata: { name: "second" },
  });
  expect(await getAdmissionMessages(admission, next, { reader })).toEqual([
    `spec.name: ${subject} in cluster shop is already managed by ${kind} retail/first. Edit that resource instead.`,
  ]);
  expect(lists).toEqual([]);
});

test("falls back to the API server when the cache is unavailable", async () => {
  const { lists, reader } = server(() => undefined);
  expect(await getAdmissionMessages(user, stored("MySQLUser", "api", {}), { reader })).toEqual([]);
  expect(lists).toEqual(["MySQLUser in retail"]);
});

test("sends lists with a label selector to the API server", async () => {
  const { lists, reader } = server(() => []);
  await reader.list("MySQLOperation", "retail", "shop");
  expect(lists).toEqual(["MySQLOperation in retail"]);
});

test("caches only the fields that the rules read", () => {
  const one = stored("MySQLUser", "api", { hosts: ["%"], grants: [{ scope: "a.*" }], password: {} });
  const long = { ...one, metadata: { ...one.metadata, annotations: { note: "x".repeat(1_000) } } };
  expect(trimForAdmissionCache({ ...long, status: { phase: "Ready", conditions: [] } })).toEqual({
    apiVersion: one.apiVersion,
    kind: "MySQLUser",
    status: { phase: "Ready" },
    metadata: { name: "api", namespace: "retail", resourceVersion: "7" },
    spec: { cluster: "shop", hosts: ["%"] },
  });
  expect(ADMISSION_CACHED_KINDS).toContain("MySQLUser");
});
