/**
 * Every operation type and every field that names a namespace, as the CRDs declare them, has an access rule that
 * admission enforces. A new one fails here until somebody decides what other namespaces may do with it.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import { ACCESS_RULES, findAccessDenial, type CrossNamespaceAction } from "../../../api/kinds/access";
import { API_VERSION } from "../../../api/kinds/names";
import { formatAdmissionDenial } from "../../../api/kinds/problem";
import { ADMISSION_RULES_BY_KIND } from "../../kit/controller/admissions";
import { createReaderWithDeadline } from "../../../webhooks/common/reader";

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly enum?: readonly string[];
}

interface Crd {
  readonly spec: { names: { kind: string }; versions: { schema: { openAPIV3Schema: Schema } }[] };
}

function listFields(path: string, schema: Schema = {}): [string, Schema][] {
  const element = schema.items ?? schema.additionalProperties;
  return [
    [path, schema],
    ...(element ? listFields(`${path}[]`, element) : []),
    ...Object.entries(schema.properties ?? {}).flatMap(([name, child]) =>
      listFields(`${path}.${name}`, child),
    ),
  ];
}

const CRDS = join(__dirname, "../../../crds");
const FIELDS = new Map(
  readdirSync(CRDS).flatMap((file) => {
    const { names, versions } = (load(readFileSync(join(CRDS, file), "utf8")) as Crd).spec;
    return versions.flatMap(({ schema }) =>
      listFields(names.kind, schema.openAPIV3Schema.properties?.["spec"]),
    );
  }),
);

/** The weakest grant with which admission does not refuse a tenant's object for lack of access. */
async function grantNeeded(kind: string, spec: object, target: object = {}): Promise<string | undefined> {
  const object = { apiVersion: API_VERSION, kind, metadata: { name: "guest", namespace: "west" }, spec };
  const grants = {
    none: {},
    allowed: { allowedNamespaces: ["west"] },
    trusted: { trustedNamespaces: ["west"] },
  };
  for (const [grant, lists] of Object.entries(grants)) {
    const reader = createReaderWithDeadline({
      get: async (_, namespace, name) =>
        namespace === "east" ? { metadata: { name, namespace }, spec: { ...target, ...lists } } : null,
      list: async () => [],
    });
    const rules = ADMISSION_RULES_BY_KIND[kind as keyof typeof ADMISSION_RULES_BY_KIND];
    const problems = await rules.review(object, undefined, reader);
    if (!/(allowed|trusted)Namespaces/.test(formatAdmissionDenial(problems) ?? "")) return grant;
  }
  return undefined;
}

const ABOUT = { cluster: "shop", clusterNamespace: "east" };
const SOURCE = { cluster: "shop", namespace: "east" };

describe("fields that name a namespace", () => {
  const REFERENCES: readonly (readonly [field: string, action: CrossNamespaceAction, spec: object])[] = [
    ["MySQLCluster.replicaOf.namespace", "replicate", { replicaOf: SOURCE }],
    ["MySQLCluster.bootstrap.clone.namespace", "clone", { bootstrap: { clone: SOURCE } }],
    [
      "MySQLCluster.backup.stores[].ref.namespace",
      "useStore",
      { backup: { stores: [{ name: "main", ref: { name: "shared", namespace: "east" } }] } },
    ],
    ["MySQLBackup.clusterNamespace", "reference", ABOUT],
    ["MySQLBackupSchedule.clusterNamespace", "reference", { ...ABOUT, schedule: "0 3 * * *" }],
    ["MySQLDatabase.clusterNamespace", "reference", ABOUT],
    ["MySQLUser.clusterNamespace", "reference", ABOUT],
    ["MySQLOperation.clusterNamespace", "reference", { ...ABOUT, type: "stop" }],
    ["MySQLRestore.clusterNamespace", "restore", { ...ABOUT, backup: "nightly", confirm: "shop" }],
  ];
  /** With these an owner grants access; they ask for none. */
  const GRANTS = [
    "MySQLBackupStore.allowedNamespaces",
    "MySQLCluster.allowedNamespaces",
    "MySQLCluster.trustedNamespaces",
    "MySQLCluster.networkPolicy.clients[].namespaceSelector",
    "MySQLCluster.networkPolicy.monitoring[].namespaceSelector",
  ];

  test("each field in the CRDs has a rule", () => {
    const declared = [...FIELDS.keys()].filter((path) => /namespace\w*$/i.test(path));
    expect(declared.sort()).toEqual([...GRANTS, ...REFERENCES.map(([field]) => field)].sort());
  });

  test.each(REFERENCES)("admission applies to %s the rule %s", async (field, action, spec) => {
    const [kind = ""] = field.split(".");
    expect(await grantNeeded(kind, spec)).toBe(ACCESS_RULES[action] === "allowed" ? "allowed" : "trusted");
  });
});

describe("operations", () => {
  const types = FIELDS.get("MySQLOperation.type")?.enum ?? [];
  const needs = (spec: object, target?: object) =>
    grantNeeded("MySQLOperation", { ...ABOUT, ...spec }, target);

  test("each type in the CRD has a rule", () => {
    const rules = Object.keys(ACCESS_RULES).filter((action) => action.startsWith("operation:"));
    expect(types.map((type) => `operation:${type}`).sort()).toEqual(rules.sort());
  });

  test.each(types)("admission enforces the rule of type %s", async (type) => {
    expect(await needs({ type })).toBe(
      ["reconfigure", "promote", "skip"].includes(type) ? "trusted" : "allowed",
    );
  });

  test.each([...FIELDS.keys()].filter((path) => /^MySQLOperation\.\w+\.(image|\w*Loss)$/.test(path)))(
    "%s needs a trusted namespace",
    async (path) => {
      const [, type = "", field = ""] = path.split(".");
      expect(await needs({ type, [type]: { [field]: field === "image" ? "mysql:9.7" : true } })).toBe(
        "trusted",
      );
    },
  );

  test("an allowed namespace may check a migration, but checkOnly opens no other promotion to it", async () => {
    const check = { type: "promote", promote: { checkOnly: true } };
    expect(await needs(check, { replicaOf: { endpoints: [{ host: "db" }] } })).toBe("allowed");
    expect(await needs(check, { replicaOf: { cluster: "other" } })).toBe("trusted");
  });
});

test("an action without a rule is denied even to a trusted namespace", () => {
  const target = { metadata: { name: "shop", namespace: "east" }, spec: { trustedNamespaces: ["*"] } };
  const guest = { metadata: { namespace: "west" } };
  const denial = findAccessDenial(guest, "operation:new" as CrossNamespaceAction, target);
  expect(denial?.reason).toBe("NoRule");
});
