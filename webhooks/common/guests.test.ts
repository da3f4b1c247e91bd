/** Tests what objects from allowed and disallowed namespaces may request. */
import { describe, expect, test } from "vitest";
import type { ApiObject } from "../../api/kinds/object";
import type { Admission } from "./admission";
import { admission as database } from "../mysqldatabase/admission";
import { admission as user } from "../mysqluser/admission";
import { deaf, said, sample, world } from "./sample";

const cluster = (spec: object) =>
  sample({ kind: "MySQLCluster", spec, metadata: { name: "shop", namespace: "platform" } });
const admitted = world(cluster({ allowedNamespaces: ["retail"] }));
const trusted = world(cluster({ allowedNamespaces: ["*"], trustedNamespaces: ["retail"] }));

const admissionOf = (kind: string): Admission => (kind === "MySQLDatabase" ? database : user);
const guest = (kind: string, spec: object, more: Partial<ApiObject> = {}): ApiObject => ({
  ...sample({ kind, spec: { cluster: "shop", clusterNamespace: "platform", ...spec } }),
  ...more,
});
const grant = (scope: string, ...privileges: string[]) => ({ grants: [{ scope, privileges }] });
const preset = (scope: string, name: string) => ({ grants: [{ scope, preset: name }] });

const tell = (path: string, got: string, instead: string): string =>
  `spec.${path}: requires a namespace that the cluster trusts; got ${got}. ${instead}, or add retail to trustedNamespaces of platform/shop.`;
const scope = (got: string): string =>
  tell("grants[0].scope", got, "Limit the scope to application databases");

const TOO_MUCH: { kind?: string; spec: object; says: string }[] = [
  { spec: preset("*.*", "admin"), says: scope("*.*") },
  { spec: preset("*.*", "readOnly"), says: scope("*.*") },
  { spec: grant("*.*", "PROCESS", "CREATE USER"), says: scope("*.*") },
  { spec: preset("%.*", "readOnly"), says: scope("%.*") },
  { spec: preset("mysql.user", "readOnly"), says: scope("mysql.user") },
  { spec: grant("s%.*", "CREATE VIEW"), says: scope("s%.*") },
  { spec: { roles: ["dba"] }, says: tell("roles[0]", "dba", "List the role's privileges in spec.grants") },
  { spec: { adopt: true }, says: tell("adopt", "true", "Remove it") },
  { kind: "MySQLDatabase", spec: { adopt: true }, says: tell("adopt", "true", "Remove it") },
];

describe.each(TOO_MUCH)("$says", ({ kind = "MySQLUser", spec, says }) => {
  const next = guest(kind, spec);
  const ask = (reader = admitted, object = next, previous?: ApiObject) =>
    said(admissionOf(kind), object, { reader, ...(previous && { previous }) });

  test("is rejected except in a trusted namespace or the cluster's own", async () => {
    expect(await ask()).toEqual([says]);
    expect(await ask(trusted)).toEqual([]);
    const home = sample({ kind, spec: { cluster: "shop", ...spec }, metadata: { namespace: "platform" } });
    expect(await ask(admitted, home)).toEqual([]);
  });

  test("is kept by an object that already has it, even when other fields change", async () => {
    expect(await ask(admitted, guest(kind, { ...spec, deletionPolicy: "retain" }), next)).toEqual([]);
    const status = { phase: "Ready", hosts: ["%"] };
    const stored = guest(kind, spec, { metadata: { ...next.metadata, resourceVersion: "7" }, status });
    expect(await ask(admitted, stored)).toEqual([]);
    expect(await ask(admitted, { ...stored, status: { phase: "Pending" } })).toEqual([says]);
  });

  test("is accepted only on creation while the cluster is unknown, leaving the decision to the controller", async () => {
    for (const reader of [deaf, world()]) {
      const problems = await said(admissionOf(kind), next, { reader });
      expect(problems.filter((line) => !line.startsWith("advice: "))).toEqual([]);
      expect(await ask(reader, next, guest(kind, {}))).toContain(says);
    }
  });
});

test("rejects widening an existing global grant from another namespace", async () => {
  const ask = (next: object, before: object) =>
    said(user, guest("MySQLUser", next), { previous: guest("MySQLUser", before), reader: admitted });
  expect(await ask(preset("*.*", "admin"), preset("*.*", "monitor"))).toEqual([scope("*.*")]);
  expect(await ask(preset("*.*", "admin"), preset("*.*", "readOnly"))).toEqual([scope("*.*")]);
  // Writing out a default is not a change.
  const written = { grants: [{ scope: "*.*", preset: "cdc", grantOption: false }], locked: true };
  expect(await ask(preset("*.*", "cdc"), written)).toEqual([]);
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
  expect(await said(admissionOf(kind), guest(kind, spec), { reader: admitted })).toEqual([]);
});

test.each(["MySQLUser", "MySQLDatabase"])(
  "returns only the access error for a %s from a disallowed namespace, and reads only the cluster",
  async (kind) => {
    const theirs = sample({ kind, spec: { cluster: "shop" }, metadata: { namespace: "platform" } });
    const there = world(cluster({ allowedNamespaces: ["sales"] }), theirs);
    const asked: string[] = [];
    const reader = {
      get: async <T>(...[of, ...named]: Parameters<typeof there.get>) => (
        asked.push(of),
        there.get<T>(of, ...named)
      ),
      list: async <T>(...[of, ...named]: Parameters<typeof there.list>) => (
        asked.push(of),
        there.list<T>(of, ...named)
      ),
    };
    const next = guest(kind, { adopt: true, name: theirs.metadata.name, encrypted: true });
    expect(await said(admissionOf(kind), next, { reader })).toEqual([
      "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.",
    ]);
    expect(asked).toEqual(["MySQLCluster"]);
  },
);
