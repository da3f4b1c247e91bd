import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { getMysqlMemoryBytes, type MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { listDeclaredMembers } from "../../../api/kinds/members";
import { computeEffectiveOptions } from "../../core/cluster/options/myCnf";
import { resolveClusterForGroup } from "../../core/cluster/cluster";
import { readControllerSettings } from "../../core/cluster/settings";
import {
  expectToMatchGoldenFile,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../../test/kit/controller/fakes";
import { buildPodRbacObjects } from "./podRbac";
import { buildVoterDisruptionBudget } from "./disruptionBudget";
import { computePodRevision } from "./pod";
import { buildStatefulSet } from "./statefulset";
import { findPodProblem } from "../../core/cluster/pods/podProblem";

const golden = (name: string) => join(__dirname, "testdata", name);

function buildMemberSet(spec: MySQLClusterSpec = {}, name = "shop-0", uid?: string) {
  const whole = buildSampleCluster(spec, uid === undefined ? {} : { uid });
  const member = listDeclaredMembers(whole).find((one) => one.name === name)!;
  const cluster = resolveClusterForGroup(whole, member.group);
  const options = computeEffectiveOptions(cluster.spec.config, getMysqlMemoryBytes(cluster));
  return buildStatefulSet({ cluster, member, options, settings: SAMPLE_CONTROLLER_SETTINGS });
}

test("builds the StatefulSet for a default cluster", () => {
  expectToMatchGoldenFile([buildMemberSet()], golden("smallest.yaml"));
});

test("changes only the agent's topology setting for Group Replication", () => {
  expectToMatchGoldenFile([buildMemberSet({ topology: "group" })], golden("group.yaml"));
});

test("loads the bundles from a ConfigMap when there is no Porpoise image", () => {
  const cluster = buildSampleCluster();
  const [member] = listDeclaredMembers(cluster);
  const packages = [{ name: "agent", digest: "ab".repeat(32), pieces: 1 }] as const;
  const images = readControllerSettings({ PORPOISE_IMAGE: "any" }).images;
  const imageless = { ...SAMPLE_CONTROLLER_SETTINGS, images: { ...images, porpoise: "" }, packages };
  expectToMatchGoldenFile(
    [buildStatefulSet({ cluster, member, options: {}, settings: imageless })],
    golden("imageless.yaml"),
  );
});

test("applies the user's settings to the pod", () => {
  const spec: MySQLClusterSpec = {
    version: "9.7.4",
    image: "example/mysql:9.7.4",
    imagePullSecrets: [{ name: "registry" }],
    resources: { requests: { cpu: 4, memory: "16Gi" }, limits: { memory: "16Gi" } },
    storage: { size: "200Gi", storageClass: "fast" },
    config: { max_connections: 800, "innodb-buffer-pool-size": "70%", skip_name_resolve: true },
    pod: {
      labels: { team: "retail", "porpoise.dev/instance": "forged" },
      annotations: { note: "x" },
      antiAffinity: "required",
      topologyKey: "topology.kubernetes.io/zone",
      nodeSelector: { disk: "nvme" },
      tolerations: [{ key: "db", operator: "Exists" }],
      priorityClassName: "high",
      terminationGracePeriodSeconds: 300,
      env: [{ name: "TZ", value: "UTC" }],
    },
    deletion: { volumes: "delete" },
  };
  expectToMatchGoldenFile([buildMemberSet(spec, "shop-2")], golden("full.yaml"));
});

test("mounts the encryption key and an in-memory keyring, except on the witness", () => {
  const spec: MySQLClusterSpec = {
    instances: 2,
    witness: {},
    encryption: { keyring: { secretName: "vault" } },
  };
  expectToMatchGoldenFile([buildMemberSet(spec)], golden("encrypted.yaml"));
  expect(buildMemberSet(spec, "shop-witness")).toEqual(
    buildMemberSet({ instances: 2, witness: {} }, "shop-witness"),
  );
});

test("sets limits on every container, but only the user's limits on mysqld", () => {
  const limitsOf = (name: string, spec: MySQLClusterSpec = {}) => {
    const { initContainers = [], containers = [] } = buildMemberSet(spec, name).spec?.template.spec ?? {};
    return [...initContainers, ...containers].map(({ resources }) => resources?.limits);
  };
  const both = { requests: { cpu: "500m", memory: "1Gi" }, limits: { cpu: 1, memory: "1Gi" } };
  const given = { cpu: "1", memory: "1Gi" };
  expect(limitsOf("shop-0", { resources: both })).toEqual([given, given]);
  expect(limitsOf("shop-0")).toEqual([{ cpu: "500m", memory: "1Gi" }, undefined]);
  expect(limitsOf("shop-0", { resources: { requests: { cpu: 4 } } })[0]).toMatchObject({ cpu: "4" });
  const small = { cpu: "500m", memory: "384Mi" };
  expect(limitsOf("shop-witness", { instances: 2, witness: {} })).toEqual([small, small]);
});

test("gives a witness a small volume, small resources, its role and its own pod settings", () => {
  const pod = { antiAffinity: "required" as const, nodeSelector: { zone: "c" } };
  const spec: MySQLClusterSpec = {
    instances: 2,
    resources: { requests: { memory: "16Gi" } },
    storage: { size: "200Gi", storageClass: "fast" },
    pod: { nodeSelector: { disk: "nvme" }, priorityClassName: "high" },
    witness: { pod },
  };
  expectToMatchGoldenFile([buildMemberSet(spec, "shop-witness")], golden("witness.yaml"));
});

test.each([
  [{ cpu: "500m" }, { cpu: "500m", memory: "192Mi" }, { cpu: "500m", memory: "384Mi" }],
  [
    { cpu: "1", memory: "512Mi" },
    { cpu: "1", memory: "512Mi" },
    { cpu: "1", memory: "512Mi" },
  ],
])("a witness that requests %j keeps the other defaults, with sufficient limits", (own, requests, limits) => {
  const { spec } = buildMemberSet(
    { instances: 2, witness: { resources: { requests: own } } },
    "shop-witness",
  );
  expect(spec?.template.spec?.containers[0]?.resources).toEqual({ requests, limits });
});

test.each([
  ["500Mi", "1Gi"],
  ["4Gi", "4Gi"],
  ["200Gi", "10Gi"],
])("with instances of %s, a new witness gets a volume of %s", (size, storage) => {
  const { spec } = buildMemberSet({ instances: 2, witness: {}, storage: { size } }, "shop-witness");
  expect(spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests).toEqual({ storage });
});

test("a read replica has its pool's resources, volume and my.cnf", () => {
  const spec: MySQLClusterSpec = {
    readReplicas: [
      {
        name: "reports",
        instances: 2,
        resources: { requests: { memory: "4Gi" }, limits: { memory: "4Gi" } },
        storage: { size: "50Gi" },
        pod: { labels: { team: "bi" } },
      },
    ],
  };
  expectToMatchGoldenFile([buildMemberSet(spec, "shop-reports-1")], golden("pool.yaml"));
});

const [ZONE, HOST] = ["topology.kubernetes.io/zone", "kubernetes.io/hostname"];

test.each<[MySQLClusterSpec["pod"], string[]]>([
  [{}, [ZONE, HOST]],
  [{ antiAffinity: "required" }, [ZONE]],
  [{ antiAffinity: "none" }, []],
  [{ topologyKey: ZONE }, [ZONE]],
  [{ topologySpreadConstraints: [] }, [HOST]],
])("members with the pod settings %j prefer to differ in %j", (pod, keys) => {
  const { podAntiAffinity } = buildMemberSet({ pod }).spec?.template.spec?.affinity ?? {};
  const terms = podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  expect(terms.map(({ podAffinityTerm }) => podAffinityTerm.topologyKey)).toEqual(keys);
});

describe("the user's affinity", () => {
  const [must, may] = [
    "requiredDuringSchedulingIgnoredDuringExecution",
    "preferredDuringSchedulingIgnoredDuringExecution",
  ] as const;
  const term = { labelSelector: { matchLabels: { app: "batch" } }, topologyKey: "kubernetes.io/hostname" };
  const nodeAffinity = { [must]: { nodeSelectorTerms: [] } };
  /**
   * Returns the number of required and preferred terms, and whether the user's term comes last in either
   * list.
   */
  const termsOf = (antiAffinity: "none" | "preferred" | "required", own: object) => {
    const pod = { antiAffinity, affinity: { nodeAffinity, podAntiAffinity: own as Record<string, unknown> } };
    const { affinity } = buildMemberSet({ pod }).spec?.template.spec ?? {};
    expect(affinity?.nodeAffinity).toEqual(nodeAffinity);
    const { [must]: hard = [], [may]: soft = [] } = affinity?.podAntiAffinity ?? {};
    const isThere = hard.at(-1) === term || soft.at(-1)?.podAffinityTerm === term;
    return [hard.length, soft.length, isThere];
  };

  test.each([
    ["none", { [must]: [term] }, [1, 0, true]],
    ["preferred", { [must]: [term] }, [1, 2, true]],
    ["preferred", { [may]: [{ weight: 1, podAffinityTerm: term }] }, [0, 3, true]],
    ["required", { [must]: [term] }, [2, 1, true]],
    ["required", { [may]: [{ weight: 1, podAffinityTerm: term }] }, [1, 2, true]],
    ["required", {}, [1, 1, false]],
  ] as const)("is merged with antiAffinity: %s, given %j", (antiAffinity, own, terms) => {
    expect(termsOf(antiAffinity, own)).toEqual(terms);
  });
});

test.each<[string, MySQLClusterSpec, MySQLClusterSpec, boolean]>([
  ["nothing", {}, {}, true],
  ["an option", {}, { config: { innodb_page_cleaners: 2 } }, true],
  ["the disruption budget", {}, { pdb: { maxUnavailable: 2 } }, true],
  ["a witness", { instances: 2 }, { instances: 2, witness: {} }, true],
  [
    "keys in another order",
    { pod: { labels: { a: "1", b: "2" } } },
    { pod: { labels: { b: "2", a: "1" } } },
    true,
  ],
  ["memory", {}, { resources: { requests: { memory: "2Gi" } } }, false],
  ["the image", {}, { image: "x" }, false],
  ["the version, from the series to its patch", {}, { version: "9.7.4" }, true],
  ["the version, to another series", {}, { version: "10.7" }, false],
  ["a toleration", {}, { pod: { tolerations: [{ key: "db" }] } }, false],
])("changes the pod revision only if a restart is needed: %s", (_, before, after, same) => {
  const revision = (spec: MySQLClusterSpec) =>
    buildMemberSet(spec).spec?.template.metadata?.annotations?.["porpoise.dev/revision"];
  expect(revision(before) === revision(after)).toBe(same);
});

test("keeps the pod revision across a Porpoise upgrade, so that MySQL is not restarted", () => {
  const cluster = buildSampleCluster();
  const other = {
    ...SAMPLE_CONTROLLER_SETTINGS,
    images: { ...SAMPLE_CONTROLLER_SETTINGS.images, porpoise: "localhost/porpoise/porpoise:0.2.0" },
  };
  expect(computePodRevision({ cluster, settings: other })).toBe(
    computePodRevision({ cluster, settings: SAMPLE_CONTROLLER_SETTINGS }),
  );
});

test("grants the pods only the expected permissions", () => {
  const location = {
    cluster: buildSampleCluster(),
    name: "shop",
    namespace: "retail",
    clusterDomain: "cluster.local",
  };
  expectToMatchGoldenFile(
    buildPodRbacObjects(location, { instances: ["shop-0", "shop-1", "shop-2"] }),
    golden("access.yaml"),
  );
});

test("keeps an existing claim template, which Kubernetes does not allow to change", () => {
  const before = buildMemberSet({ storage: { size: "10Gi" } });
  const cluster = buildSampleCluster({ storage: { size: "20Gi", storageClass: "other" } });
  const [member] = listDeclaredMembers(cluster);
  const after = buildStatefulSet(
    { cluster, member, options: {}, settings: SAMPLE_CONTROLLER_SETTINGS },
    before,
  );
  expect(after.spec?.volumeClaimTemplates).toEqual(before.spec?.volumeClaimTemplates);
});

test("server ids differ between instances and between clusters", () => {
  const spec = { instances: 9, readReplicas: [{ name: "reports", instances: 2 }, { name: "eu" }] };
  const id = (uid: string, name: string) => {
    const env = buildMemberSet(spec, name, uid).spec?.template.spec?.containers[0]?.env ?? [];
    return Number(env.find((one) => one.name === "PORPOISE_SERVER_ID")?.value);
  };
  const instances = ["shop-0", "shop-1", "shop-8", "shop-reports-0", "shop-reports-1", "shop-eu-0"];
  const ids = ["a", "b", "c"].flatMap((uid) => instances.map((name) => id(uid, name)));
  expect(new Set(ids).size).toBe(18);
  expect(ids.every((one) => one >= 1 && one < 2 ** 32)).toBe(true);
});

test.each([
  { voters: 1, maxUnavailable: 1, stay: 0 },
  { voters: 2, maxUnavailable: 1, stay: 0 },
  { voters: 3, maxUnavailable: 1, stay: 2 },
  { voters: 5, maxUnavailable: 1, stay: 4 },
  { voters: 5, maxUnavailable: 2, stay: 3 },
  { voters: 1, maxUnavailable: 0, stay: 1 },
  { voters: 2, maxUnavailable: 0, stay: 2 },
  { voters: 3, maxUnavailable: 0, stay: 3 },
  { voters: 3, maxUnavailable: 9, stay: 0 },
])(
  "sets minAvailable to $stay for $voters voters and maxUnavailable $maxUnavailable",
  ({ voters, maxUnavailable, stay }) => {
    const location = {
      cluster: buildSampleCluster(),
      name: "shop",
      namespace: "retail",
      clusterDomain: "cluster.local",
    };
    // Unlike maxUnavailable, minAvailable also works when a member's pod does not exist.
    const { spec } = buildVoterDisruptionBudget(location, { voters, maxUnavailable });
    expect(spec).toMatchObject({ minAvailable: stay });
    expect(spec?.maxUnavailable).toBeUndefined();
  },
);

test("excludes read replicas from the disruption budget", () => {
  const location = {
    cluster: buildSampleCluster(),
    name: "shop",
    namespace: "retail",
    clusterDomain: "cluster.local",
  };
  const budget = buildVoterDisruptionBudget(location, { voters: 3, maxUnavailable: 1, pools: ["reports"] });
  expect(budget.spec?.selector?.matchExpressions).toEqual([
    { key: "porpoise.dev/pool", operator: "NotIn", values: ["reports"] },
  ]);
});

test.each([
  {
    name: "no node fits",
    status: { conditions: [{ type: "PodScheduled", status: "False", message: "0/3 nodes" }] },
    reason: "Unschedulable",
  },
  { name: "missing image", status: { containerStatuses: [waiting("ErrImagePull")] }, reason: "ImagePull" },
  {
    name: "missing init container image",
    status: {
      initContainerStatuses: [waiting("ImagePullBackOff")],
      containerStatuses: [waiting("PodInitializing")],
    },
    reason: "ImagePull",
  },
  {
    name: "crash loop",
    status: { containerStatuses: [waiting("CrashLoopBackOff")] },
    reason: "CrashLoopBackOff",
  },
  {
    name: "still starting",
    status: { containerStatuses: [waiting("ContainerCreating")] },
    reason: undefined,
  },
  { name: "no status", status: undefined, reason: undefined },
])("classifies a pod problem: $name", ({ status, reason }) => {
  expect(findPodProblem({ status: status as never })?.reason).toBe(reason);
});

function waiting(reason: string) {
  return { name: "c", state: { waiting: { reason, message: "why" } } };
}
