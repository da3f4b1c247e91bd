/** Tests what objects from allowed and disallowed namespaces may request. */
import { describe, expect, test } from "vitest";
import type { PorpoiseResource } from "../../api/kinds/object";
import type { AdmissionHandlers } from "./admission";
import { databaseAdmission as database } from "../mysqldatabase/admission";
import { userAdmission as user } from "../mysqluser/admission";
import {
  unavailableReader,
  getAdmissionMessages,
  buildSampleResource,
  createFakeReader,
} from "../../test/samples/webhookResources";

const cluster = (spec: object) =>
  buildSampleResource({ kind: "MySQLCluster", spec, metadata: { name: "shop", namespace: "platform" } });
const admitted = createFakeReader(cluster({ allowedNamespaces: ["retail"] }));
const trusted = createFakeReader(cluster({ allowedNamespaces: ["*"], trustedNamespaces: ["retail"] }));

const selectHandlers = (kind: string): AdmissionHandlers => (kind === "MySQLDatabase" ? database : user);
const buildTenantResource = (
  kind: string,
  spec: object,
  more: Partial<PorpoiseResource> = {},
): PorpoiseResource => ({
  ...buildSampleResource({ kind, spec: { cluster: "shop", clusterNamespace: "platform", ...spec } }),
  ...more,
});
const grant = (scope: string, ...privileges: string[]) => ({ grants: [{ scope, privileges }] });
const preset = (scope: string, name: string) => ({ grants: [{ scope, preset: name }] });

const buildDenial = (path: string, got: string, remedy: string): string =>
  `spec.${path}: requires a namespace that the cluster trusts; got ${got}. ${remedy}, or add retail to trustedNamespaces of platform/shop.`;
const scope = (got: string): string =>
  buildDenial("grants[0].scope", got, "Limit the scope to application databases");

const PRIVILEGED_REQUESTS: { kind?: string; spec: object; expected: string }[] = [
  { spec: preset("*.*", "admin"), expected: scope("*.*") },
  { spec: preset("*.*", "readOnly"), expected: scope("*.*") },
  { spec: grant("*.*", "PROCESS", "CREATE USER"), expected: scope("*.*") },
  {
    spec: { grants: [{ scope: "*.*", preset: "monitor", grantOption: true }] },
    expected: buildDenial("grants[0].scope", "*.*", "Remove grantOption"),
  },
  { spec: preset("%.*", "readOnly"), expected: scope("%.*") },
  { spec: preset("porpoİse.*", "readOnly"), expected: scope("porpoİse.*") },
  { spec: preset("mysql.user", "readOnly"), expected: scope("mysql.user") },
  { spec: grant("s%.*", "CREATE VIEW"), expected: scope("s%.*") },
  {
    spec: { roles: ["dba"] },
    expected: buildDenial("roles[0]", "dba", "List the role's privileges in spec.grants"),
  },
  { spec: { adopt: true }, expected: buildDenial("adopt", "true", "Remove it") },
  { kind: "MySQLDatabase", spec: { adopt: true }, expected: buildDenial("adopt", "true", "Remove it") },
];

describe.each(PRIVILEGED_REQUESTS)("$expected", ({ kind = "MySQLUser", spec, expected }) => {
  const next = buildTenantResource(kind, spec);
  const review = (reader = admitted, object = next, previous?: PorpoiseResource) =>
    getAdmissionMessages(selectHandlers(kind), object, { reader, ...(previous && { previous }) });

  test("is rejected except in a trusted namespace or the cluster's own", async () => {
    expect(await review()).toEqual([expected]);
    expect(await review(trusted)).toEqual([]);
    const home = buildSampleResource({
      kind,
      spec: { cluster: "shop", ...spec },
      metadata: { namespace: "platform" },
    });
    expect(await review(admitted, home)).toEqual([]);
  });

  test("does not block an edit of other fields, and is rejected at revalidation unless it is a past adoption", async () => {
    expect(
      await review(admitted, buildTenantResource(kind, { ...spec, deletionPolicy: "retain" }), next),
    ).toEqual([]);
    const status = { phase: "Ready", hosts: ["%"] };
    const stored = buildTenantResource(kind, spec, {
      metadata: { ...next.metadata, resourceVersion: "7" },
      status,
    });
    expect(await review(admitted, stored)).toEqual("adopt" in spec ? [] : [expected]);
    expect(await review(admitted, { ...stored, status: { phase: "Pending" } })).toEqual([expected]);
  });

  test("is accepted only on creation while the cluster is unknown, leaving the decision to the controller", async () => {
    for (const reader of [unavailableReader, createFakeReader()]) {
      const problems = await getAdmissionMessages(selectHandlers(kind), next, { reader });
      expect(problems.filter((line) => !line.startsWith("advice: "))).toEqual([]);
      expect(await review(reader, next, buildTenantResource(kind, {}))).toContain(expected);
    }
  });
});

test("rejects widening an existing global grant from another namespace", async () => {
  const review = (next: object, before: object) =>
    getAdmissionMessages(user, buildTenantResource("MySQLUser", next), {
      previous: buildTenantResource("MySQLUser", before),
      reader: admitted,
    });
  expect(await review(preset("*.*", "admin"), preset("*.*", "monitor"))).toEqual([scope("*.*")]);
  expect(await review(preset("*.*", "admin"), preset("*.*", "readOnly"))).toEqual([scope("*.*")]);
  // Writing out a default is not a change.
  const written = { grants: [{ scope: "*.*", preset: "cdc", grantOption: false }], locked: true };
  expect(await review(preset("*.*", "cdc"), written)).toEqual([]);
});

test.each<{ kind?: string; spec: object }>([
  { spec: preset("orders.*", "owner") },
  { spec: preset("tenant_%.*", "readWrite") },
  { spec: preset("orders.lines", "readOnly") },
  { spec: preset("*.*", "monitor") },
  { spec: grant("*.*", "process", "replication_client") },
  { spec: preset("sys.*", "readOnly") },
  { spec: { ensure: "absent" } },
  { kind: "MySQLDatabase", spec: { deletionPolicy: "delete", readOnly: true } },
])("accepts $spec from an allowed namespace", async ({ kind = "MySQLUser", spec }) => {
  expect(
    await getAdmissionMessages(selectHandlers(kind), buildTenantResource(kind, spec), { reader: admitted }),
  ).toEqual([]);
});

test.each(["MySQLUser", "MySQLDatabase"])(
  "returns only the access error for a %s from a disallowed namespace, and reads only the cluster",
  async (kind) => {
    const otherResource = buildSampleResource({
      kind,
      spec: { cluster: "shop" },
      metadata: { namespace: "platform" },
    });
    const baseReader = createFakeReader(cluster({ allowedNamespaces: ["sales"] }), otherResource);
    const requests: string[] = [];
    const reader = {
      get: async <T>(...[resourceKind, ...args]: Parameters<typeof baseReader.get>) => (
        requests.push(resourceKind),
        baseReader.get<T>(resourceKind, ...args)
      ),
      list: async <T>(...[resourceKind, ...args]: Parameters<typeof baseReader.list>) => (
        requests.push(resourceKind),
        baseReader.list<T>(resourceKind, ...args)
      ),
    };
    const next = buildTenantResource(kind, {
      adopt: true,
      name: otherResource.metadata.name,
      encrypted: true,
    });
    expect(await getAdmissionMessages(selectHandlers(kind), next, { reader })).toEqual([
      "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.",
    ]);
    expect(requests).toEqual(["MySQLCluster"]);
  },
);
