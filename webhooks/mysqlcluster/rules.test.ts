/** Tests the rules for fields that depend on other fields or other objects. */
import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import {
  warnMissingReferences,
  warnUndefinedStores,
  listReferencedObjects,
  validateSourceClusterAccess,
  rejectSelfAsSource,
  validateBackupStoreAccess,
} from "./references";
import type { ClusterAdmissionFacts } from "./rule";
import { buildShopCluster, runRule } from "../../test/samples/webhookCluster";
import { validateServices } from "./services";
import { validateExtraStorage } from "./storageExtra";
import { warnMissingCertificateHost, validateCertificateRenewal } from "./tls";

type Table = [name: string, spec: MySQLClusterSpec, expected: string[]][];

test.each<Table[number]>([
  ["accepts custom ports", { services: { primary: { port: 3307 }, replicas: { port: 3307 } } }, []],
  [
    "rejects the X Protocol port",
    { services: { primary: { port: 33060 } } },
    ["spec.services.primary.port: is already in use on this Service; got 33060. Choose a different value."],
  ],
  [
    "rejects a port that the proxy uses",
    { proxy: { service: { port: 3308 } } },
    ["spec.proxy.service.port: is already in use on this Service; got 3308. Choose a different value."],
  ],
  [
    "rejects a duplicate node port",
    {
      services: { primary: { nodePort: 30001 } },
      readReplicas: [{ name: "bi", service: { nodePort: 30001 } }],
    },
    [
      "spec.readReplicas[0].service.nodePort: is already used by services.primary; got 30001. Choose a different value.",
    ],
  ],
  [
    "rejects externalTrafficPolicy on a ClusterIP Service",
    { services: { primary: { externalTrafficPolicy: "Local" } } },
    [
      "spec.services.primary.externalTrafficPolicy: requires type NodePort or LoadBalancer; got Local. Remove it, or set type.",
    ],
  ],
  [
    "rejects two IP families on a single-stack Service",
    {
      services: {
        primary: { ipFamilyPolicy: "PreferDualStack", ipFamilies: ["IPv6", "IPv4"] },
        replicas: { ipFamilies: ["IPv4", "IPv6"] },
      },
    },
    [
      "spec.services.replicas.ipFamilies: two IP families require ipFamilyPolicy PreferDualStack or RequireDualStack; got IPv4, IPv6. Set ipFamilyPolicy.",
    ],
  ],
  [
    "rejects a reserved label",
    { readReplicas: [{ name: "r", service: { labels: { "porpoise.dev/cluster": "x" } } }] },
    [
      "spec.readReplicas[0].service.labels[porpoise.dev/cluster]: is reserved; got porpoise.dev/cluster. Choose a different value.",
    ],
  ],
])("Services: %s", (_, spec, expected) => expect(runRule(validateServices, spec)).toEqual(expected));

test("rejects changing the primary IP family of a Service", () => {
  const buildSpec = (...ipFamilies: ("IPv4" | "IPv6")[]) => ({
    services: { primary: { ipFamilyPolicy: "PreferDualStack" as const, ipFamilies } },
  });
  expect(runRule(validateServices, buildSpec("IPv6", "IPv4"), buildSpec("IPv4"))).toEqual([
    "spec.services.primary.ipFamilies: the primary IP family (IPv4) cannot be changed; got IPv6, IPv4. List IPv4 first.",
  ]);
  expect(runRule(validateServices, buildSpec("IPv4", "IPv6"), buildSpec("IPv4"))).toEqual([]);
});

test("rejects changing the class of an existing load balancer", () => {
  const buildSpec = (loadBalancerClass: string, type: "LoadBalancer" | "ClusterIP" = "LoadBalancer") => ({
    services: { primary: { type, loadBalancerClass } },
  });
  expect(runRule(validateServices, buildSpec("b"), buildSpec("a"))).toEqual([
    "spec.services.primary.loadBalancerClass: cannot be changed while the load balancer exists; got a -> b. Set type: ClusterIP first, then switch back with the new class.",
  ]);
  expect(runRule(validateServices, buildSpec("b"), { services: { primary: {} } })).toEqual([]);
});

test("requires renewBefore to be shorter than the certificate's duration", () => {
  expect(runRule(validateCertificateRenewal, {})).toEqual([]);
  expect(runRule(validateCertificateRenewal, { tls: { duration: "48h", renewBefore: "2d" } })).toEqual([
    "spec.tls.renewBefore: must be shorter than duration 48h; got 2d. Use about a third of the duration.",
  ]);
});

test("warns if an external certificate omits the host in the application Secret", () => {
  const spec = (...sans: string[]) => ({ tls: { secretName: "corp", sans } });
  const messages = runRule(warnMissingCertificateHost, spec("db.example.com"));
  expect(messages).toEqual([
    expect.stringMatching(/^advice: tls\.sans does not include shop\.\w+\.svc, the host in Secret shop-app/),
  ]);
  expect(runRule(warnMissingCertificateHost, spec("db.example.com"), spec("db.example.com"))).toEqual([]);
  for (const service of ["shop", "shop-primary"])
    expect(
      runRule(warnMissingCertificateHost, spec("db.example.com", `${service}.retail.svc.cluster.local`)),
    ).toEqual([]);
  expect(runRule(warnMissingCertificateHost, { tls: { sans: ["db.example.com"] } })).toEqual([]);
  expect(runRule(warnMissingCertificateHost, { tls: { secretName: "corp" } })).toEqual([]);
});

test("rejects shrinking an extra volume", () => {
  const extra = (size: string) => ({ storage: { extra: [{ name: "logs", size, mountPath: "/logs" }] } });
  expect(runRule(validateExtraStorage, extra("2Gi"), extra("1Gi"))).toEqual([]);
  expect(runRule(validateExtraStorage, extra("1Gi"), extra("2Gi"))).toEqual([
    "spec.storage.extra[0].size: cannot shrink; got 2Gi -> 1Gi. Revert the change, or add a volume with a different name.",
  ]);
});

describe("referenced objects", () => {
  const everything: MySQLClusterSpec = {
    imagePullSecrets: [{ name: "registry" }],
    storage: { storageClass: "fast" },
    pod: { env: [{ name: "A", valueFrom: { secretKeyRef: { name: "env", key: "a" } } }] },
    readReplicas: [
      {
        name: "r",
        storage: { storageClass: "slow" },
        pod: {
          env: [{ name: "B", valueFrom: { secretKeyRef: { name: "maybe", key: "b", optional: true } } }],
        },
      },
    ],
    tls: { issuer: { name: "corp" }, secretName: "own" },
    encryption: { keyring: { secretName: "keys" } },
    bootstrap: { restore: { backup: "nightly" } },
    replicaOf: { cluster: "dc1", namespace: "east", secretName: "repl", tls: { caSecretName: "ca" } },
    backup: {
      stores: [{ name: "main", secretName: "s3", s3: { bucket: "abc", caSecretName: "s3-ca" } }],
      encryption: { secretName: "lock" },
    },
  };
  const names = listReferencedObjects(buildShopCluster(everything));

  test("lists every reference except Secrets, which admission does not read", () => {
    expect(names.map(({ kind, name }) => `${kind} ${name}`)).toEqual([
      "StorageClass fast",
      "StorageClass slow",
      "Issuer corp",
      "MySQLBackup nightly",
      "MySQLCluster dc1",
    ]);
  });

  test("warns about missing objects, but not about unreadable ones", () => {
    const facts = { missingObjects: names };
    expect(runRule(warnMissingReferences, everything)).toEqual([]);
    expect(runRule(warnMissingReferences, everything, undefined, facts)).toEqual([
      "advice: StorageClass fast does not exist. Porpoise will wait until it is created.",
      "advice: StorageClass slow does not exist. Porpoise will wait until it is created.",
      "advice: Issuer corp does not exist. Porpoise will wait until it is created.",
      "advice: MySQLBackup nightly does not exist. Porpoise will wait until it is created.",
      "advice: cluster east/dc1 does not exist. Porpoise will wait until it is created.",
    ]);
  });

  test("warns about a store that the spec does not define", () => {
    expect(
      runRule(warnUndefinedStores, { backup: { stores: [{ name: "a" }], archive: { store: "a" } } }),
    ).toEqual([]);
    expect(runRule(warnUndefinedStores, { backup: { archive: { store: "b" } } })).toEqual([
      "advice: store b does not exist. Porpoise will wait until it is created.",
    ]);
  });

  test.each<[string, readonly string[] | undefined, string[]]>([
    ["cannot be read", undefined, []],
    ["allows all namespaces", ["*"], []],
    ["allows this namespace", ["retail"], []],
    [
      "allows only other namespaces",
      ["sales"],
      [
        "spec.backup.stores[0].ref: MySQLBackupStore platform/shared does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shared.",
      ],
    ],
  ])("checks access to a MySQLBackupStore in another namespace that %s", (_, allowed, expected) => {
    const spec = { backup: { stores: [{ name: "main", ref: { name: "shared", namespace: "platform" } }] } };
    const store = {
      metadata: { name: "shared", namespace: "platform" },
      spec: { allowedNamespaces: allowed },
    };
    const facts = allowed && { accessTargets: { "MySQLBackupStore platform/shared": store } };
    expect(runRule(validateBackupStoreAccess, spec, undefined, facts)).toEqual(expected);
  });

  test("rejects a cluster that replicates from itself", () => {
    expect(runRule(rejectSelfAsSource, { replicaOf: { cluster: "shop", namespace: "east" } })).toEqual([]);
    expect(runRule(rejectSelfAsSource, { replicaOf: { cluster: "shop" } })).toEqual([
      "spec.replicaOf.cluster: a cluster cannot be its own source; got shop. Choose a different cluster.",
    ]);
  });

  const source = (spec: object): ClusterAdmissionFacts => ({
    accessTargets: {
      "MySQLCluster platform/main": { metadata: { name: "main", namespace: "platform" }, spec },
    },
  });
  const approvals = [{ action: "replicate", cluster: "platform/main" }] as const;

  test.each<[string, ClusterAdmissionFacts, string[]]>([
    ["not known", {}, []],
    ["trusted", source({ trustedNamespaces: ["retail"] }), []],
    ["allowed and approved", { ...source({ allowedNamespaces: ["*"] }), approvals }, []],
    [
      "only allowed",
      source({ allowedNamespaces: ["retail"] }),
      [
        "spec.replicaOf.namespace: platform/main does not trust namespace retail. Add retail to spec.trustedNamespaces of platform/main. Or apply this as a user who may edit platform/main.",
      ],
    ],
    [
      "approved but not admitted",
      { ...source({ allowedNamespaces: ["sales"] }), approvals },
      [
        "spec.replicaOf.namespace: platform/main does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/main.",
      ],
    ],
  ])("checks access to a source cluster in another namespace: %s", (_, facts, expected) => {
    const spec = { replicaOf: { cluster: "main", namespace: "platform" } };
    expect(runRule(validateSourceClusterAccess, spec, undefined, facts)).toEqual(expected);
  });
});
