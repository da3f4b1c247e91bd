import { expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { AdmissionReader } from "../common/reader";
import { readClusterAdmissionFacts } from "./facts";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import { unavailableReader } from "../../test/samples/webhookResources";

const CLASSES = [
  { metadata: { name: "fast" }, allowVolumeExpansion: true },
  { metadata: { name: "local", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } } },
];
const OTHER = buildShopCluster({}, { metadata: { name: "shop-eu" } });
const ENCRYPTED = { encryption: { keyring: { secretName: "key" } } };
const OBJECTS: Readonly<Record<string, unknown>> = {
  "StorageClass fast": CLASSES[0],
  "MySQLCluster retail/dc2": {},
  "MySQLCluster retail/vault": buildShopCluster(ENCRYPTED, { metadata: { name: "vault" } }),
  "MySQLCluster platform/vault": buildShopCluster(ENCRYPTED, {
    metadata: { name: "vault", namespace: "platform" },
  }),
  "MySQLCluster retail/shop-eu": OTHER,
  "MySQLCluster platform/main": { spec: { allowedNamespaces: ["sales"] } },
};

/** Returns a reader of these objects. `requests` logs its requests. */
function createRecordingReader(): { readonly reader: AdmissionReader; readonly requests: string[] } {
  const requests: string[] = [];
  const reader: AdmissionReader = {
    get: async <T>(kind: string, namespace: string | undefined, name: string) => {
      const key = `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`;
      requests.push(key);
      return Promise.resolve((OBJECTS[key] ?? null) as T | null);
    },
    list: async <T>(kind: string) => {
      requests.push(kind);
      return Promise.resolve(CLASSES as readonly unknown[] as readonly T[]);
    },
  };
  return { reader, requests };
}
const readFacts = (spec: MySQLClusterSpec, previous?: MySQLCluster) =>
  readClusterAdmissionFacts(buildShopCluster(spec), previous, createRecordingReader().reader);
const small = buildShopCluster({ storage: { size: "10Gi" } });

test.each([
  [
    "the named class",
    { storage: { size: "20Gi", storageClass: "fast" } },
    { name: "fast", expandable: true },
  ],
  ["the default class", { storage: { size: "20Gi" } }, { name: "local", expandable: false }],
  ["a missing class", { storage: { size: "20Gi", storageClass: "gone" } }, undefined],
])("looks up %s when volumes grow", async (_, spec, storageClass) =>
  expect((await readFacts(spec, small)).storageClass).toEqual(storageClass),
);

test.each<[string, MySQLClusterSpec, string[]]>([
  ["an existing cluster", { replicaOf: { cluster: "dc2" } }, []],
  ["a Secret, which admission does not read", { imagePullSecrets: [{ name: "other" }] }, []],
  ["a missing StorageClass", { storage: { storageClass: "slow" } }, ["StorageClass slow"]],
  ["a missing cluster", { replicaOf: { cluster: "dc1" } }, ["MySQLCluster dc1"]],
  ["an Issuer, which admission does not read", { tls: { issuer: { name: "corp" } } }, []],
])("checks a reference to %s", async (_, spec, names) => {
  const { missingObjects = [] } = await readFacts(spec);
  expect(missingObjects.map(({ kind, name }) => `${kind} ${name}`)).toEqual(names);
});

test("reads the allowed namespaces of a cluster in another namespace", async () => {
  const spec = { replicaOf: { cluster: "main", namespace: "platform" } };
  const { accessTargets } = await readFacts(spec);
  expect(accessTargets).toEqual({ "MySQLCluster platform/main": { spec: { allowedNamespaces: ["sales"] } } });
});

test.each<[string, MySQLClusterSpec, number]>([
  ["a plain replica cluster", { replicaOf: { cluster: "vault" } }, 1],
  ["a plain clone", { bootstrap: { clone: { cluster: "vault" } } }, 1],
  ["an encrypted replica cluster", { ...ENCRYPTED, replicaOf: { cluster: "vault" } }, 0],
  ["a namespace that it does not allow", { replicaOf: { cluster: "vault", namespace: "platform" } }, 0],
])("looks for an encrypted source on behalf of %s", async (_, spec, count) => {
  expect((await readFacts(spec)).encryptedSources ?? []).toHaveLength(count);
});

test("reads only the objects that a rule needs, each once", async () => {
  const { reader, requests } = createRecordingReader();
  const clone = { cluster: "dc1" };
  const named = buildShopCluster({ replicaOf: clone, bootstrap: { clone } });
  await readClusterAdmissionFacts(named, named, reader);
  await readClusterAdmissionFacts(buildShopCluster({ version: "9.8" }), small, reader);
  expect(requests).toEqual([]);
  await readClusterAdmissionFacts(named, undefined, reader);
  const neighbours = ["primary", "replicas", "instances", "link"].map(
    (one) => `MySQLCluster retail/shop-${one}`,
  );
  expect(requests).toEqual([
    "MySQLCluster retail/dc1",
    ...neighbours,
    "PersistentVolumeClaim",
    "PersistentVolumeClaim",
  ]);
});

test("reads the clusters whose Service names could collide", async () => {
  const spec = { readReplicas: [{ name: "eu" }] };
  expect((await readFacts(spec)).similarClusters).toEqual([OTHER]);
  const { reader, requests } = createRecordingReader();
  expect((await readClusterAdmissionFacts(buildShopCluster(spec), small, reader)).similarClusters).toEqual([
    OTHER,
  ]);
  expect(requests).toEqual(["MySQLCluster retail/shop-eu"]);
});

test("treats adding an empty map as a spec change", async () => {
  const named = { replicaOf: { cluster: "other" } };
  const { missingObjects = [] } = await readFacts({ ...named, witness: {} }, buildShopCluster(named));
  expect(missingObjects.map(({ name }) => name)).toEqual(["other"]);
});

test("omits facts that cannot be read", async () => {
  const grown = buildShopCluster({
    storage: { size: "20Gi", storageClass: "fast" },
    replicaOf: { cluster: "a" },
  });
  expect(await readClusterAdmissionFacts(grown, small, unavailableReader)).toEqual({});
});
