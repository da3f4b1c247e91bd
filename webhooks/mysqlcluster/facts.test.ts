import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { Reader } from "../common/reader";
import { readFacts } from "./facts";
import { shop } from "./sample";

const CLASSES = [
  { metadata: { name: "fast" }, allowVolumeExpansion: true },
  { metadata: { name: "local", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } } },
];
const OTHER = shop({}, { metadata: { name: "shop-eu" } });
const OBJECTS: Readonly<Record<string, unknown>> = {
  "StorageClass fast": CLASSES[0],
  "MySQLCluster retail/dc2": {},
  "MySQLCluster retail/shop-eu": OTHER,
  "MySQLCluster platform/main": { spec: { allowedNamespaces: ["sales"] } },
};

/** A Kubernetes cluster with these; `asked` is what somebody wanted to know. */
function world(): { readonly reader: Reader; readonly asked: string[] } {
  const asked: string[] = [];
  const reader: Reader = {
    get: async <T>(kind: string, namespace: string | undefined, name: string) => {
      const key = `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`;
      asked.push(key);
      return Promise.resolve((OBJECTS[key] ?? null) as T | null);
    },
    list: async <T>(kind: string) => {
      asked.push(kind);
      return Promise.resolve(CLASSES as readonly unknown[] as readonly T[]);
    },
  };
  return { reader, asked };
}
const blind: Reader = {
  get: async () => Promise.resolve(undefined),
  list: async () => Promise.resolve(undefined),
};
const small = shop({ storage: { size: "10Gi" } });

test.each([
  [
    "the named class",
    { storage: { size: "20Gi", storageClass: "fast" } },
    { name: "fast", expandable: true },
  ],
  ["the default class", { storage: { size: "20Gi" } }, { name: "local", expandable: false }],
  ["a class that is not there", { storage: { size: "20Gi", storageClass: "gone" } }, undefined],
])("growth on %s", async (_, spec, storageClass) =>
  expect((await readFacts(shop(spec), small, world().reader)).storageClass).toEqual(storageClass),
);

test.each<[string, MySQLClusterSpec, string[]]>([
  ["a cluster that is there", { replicaOf: { cluster: "dc2" } }, []],
  ["a Secret: not for admission to read", { imagePullSecrets: [{ name: "other" }] }, []],
  ["a class", { storage: { storageClass: "slow" } }, ["StorageClass slow"]],
  ["a cluster", { replicaOf: { cluster: "dc1" } }, ["MySQLCluster dc1"]],
  ["an issuer: not ours to read", { tls: { issuer: { name: "corp" } } }, []],
])("what is missing: %s", async (_, spec, names) => {
  const { missing = [] } = await readFacts(shop(spec), undefined, world().reader);
  expect(missing.map(({ kind, name }) => `${kind} ${name}`)).toEqual(names);
});

test("whom another namespace's cluster admits", async () => {
  const spec = { replicaOf: { cluster: "main", namespace: "platform" } };
  const { targets } = await readFacts(shop(spec), undefined, world().reader);
  expect(targets).toEqual({ "MySQLCluster platform/main": { spec: { allowedNamespaces: ["sales"] } } });
});

test("nobody is asked for what no rule would use, and for nothing twice", async () => {
  const { reader, asked } = world();
  const clone = { cluster: "dc1" };
  const named = shop({ replicaOf: clone, bootstrap: { clone } });
  await readFacts(named, named, reader);
  await readFacts(shop({ version: "9.8" }), small, reader);
  expect(asked).toEqual([]);
  await readFacts(named, undefined, reader);
  const neighbours = ["primary", "replicas", "instances", "link"].map(
    (one) => `MySQLCluster retail/shop-${one}`,
  );
  expect(asked).toEqual(["MySQLCluster retail/dc1", ...neighbours]);
});

test("clusters whose Services may have a name of this one's", async () => {
  const spec = { readReplicas: [{ name: "eu" }] };
  expect((await readFacts(shop(spec), undefined, world().reader)).neighbours).toEqual([OTHER]);
  const { reader, asked } = world();
  expect((await readFacts(shop(spec), small, reader)).neighbours).toEqual([OTHER]);
  expect(asked).toEqual(["MySQLCluster retail/shop-eu"]);
});

test("an empty map that comes is a change of the spec", async () => {
  const named = { replicaOf: { cluster: "other" } };
  const { missing = [] } = await readFacts(shop({ ...named, witness: {} }), shop(named), world().reader);
  expect(missing.map(({ name }) => name)).toEqual(["other"]);
});

test("a fact that cannot be read is absent", async () => {
  const grown = shop({ storage: { size: "20Gi", storageClass: "fast" }, replicaOf: { cluster: "a" } });
  expect(await readFacts(grown, small, blind)).toEqual({});
});
