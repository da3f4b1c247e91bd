/** Tests through full reconciles that a mistake never removes a healthy pod, and that a revert recovers. */
import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject, Pod, StatefulSet } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";
import { sampleVariants } from "../../../test/kit/variants";

const buildNode = (name: string, memory = "24Gi") => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name, labels: { "kubernetes.io/hostname": name, "kubernetes.io/os": "linux" } },
  status: { allocatable: { cpu: "8", memory, "ephemeral-storage": "100Gi" } },
});

/** Runs every instance on node "a", whose kubelet never applies a resize. */
class ScheduledCluster extends OperationTestHarness {
  base: MySQLClusterSpec = {};
  voters: string[] = [];

  async advance(runs = 6): Promise<void> {
    for (let run = 0; run < runs; run++) {
      this.syncStatefulSets();
      for (const name of this.listStatefulSetNames()) await this.runKubelet(name);
      this.simulateHealthyMembers(this.voters, { mysqlVersion: "9.7.4" });
      await this.reconcile();
    }
  }

  async change(spec: object, runs?: number): Promise<void> {
    this.applySpec({ ...this.base, ...spec });
    await this.advance(runs);
  }

  patchPod(name: string, change: object) {
    return this.kube.patch({ apiVersion: "v1", kind: "Pod", namespace: "retail", name }, change);
  }

  add(kind: string, name: string, rest: object): void {
    this.kube.put({ apiVersion: "v1", kind, metadata: { name, namespace: "retail" }, ...rest });
  }

  trials = (): Pod[] => this.kube.all("Pod").filter(({ metadata }) => metadata.name.endsWith("-preflight"));
  restarted = () => this.listDeleteCalls("Pod").flatMap((call) => /retail\/(.*)-0$/.exec(call)?.[1] ?? []);

  /** Containers that are not listed exit successfully. */
  async finishTrial(states: Record<string, object> = {}, runs = 2): Promise<void> {
    expect(this.trials()).toHaveLength(1);
    await this.finishPod(this.trials()[0], states, runs);
  }

  findPod = (name: string) => this.kube.find<Pod>(`Pod retail/${name}`);

  /** Returns the pod that Kubernetes creates after the controller has seen the instance without one. */
  async evict(instance: string): Promise<Pod> {
    this.kube.objects.delete(`Pod retail/${instance}-0`);
    this.agents.members.delete(instance);
    await this.reconcile();
    this.restartController();
    this.syncStatefulSets();
    await this.patchPod(`${instance}-0`, { status: { phase: "Pending", conditions: [] } });
    await this.reconcileTimes(2);
    return this.findPod(`${instance}-0`)!;
  }

  async finishPod({ metadata, spec }: Pod, states: Record<string, object> = {}, runs = 2): Promise<void> {
    const containerStatuses = spec?.containers.map(({ name, image }) => ({
      name,
      image,
      state: states[name] ?? { terminated: { exitCode: 0 } },
    }));
    await this.patchPod(metadata.name, { spec: { nodeName: "a" }, status: { containerStatuses } });
    await this.advance(runs);
  }

  expectHeld(message: string): void {
    expect(this.restarted()).toEqual([]);
    expect(this.condition("Stalled")).toMatchObject({ status: "True", reason: "PreflightFailed" });
    expect(this.condition("Stalled").message).toContain(message);
  }

  async expectRevertToRecover(): Promise<void> {
    await this.change({});
    expect([this.restarted(), this.trials()]).toEqual([[], []]);
    expect([this.cluster().status?.phase, this.condition("Stalled").status]).toEqual(["Ready", "False"]);
  }

  private async runKubelet(instance: string): Promise<void> {
    const { spec, status } = this.kube.find<Pod>(`Pod retail/${instance}-0`)!;
    const requested = spec!.containers.map(({ name, resources }) => ({ name, resources }));
    const containerStatuses = status?.containerStatuses ?? requested;
    const isPending =
      JSON.stringify(containerStatuses[0]?.resources) !== JSON.stringify(requested[0]?.resources);
    const conditions = isPending ? [{ type: "PodResizePending", status: "True", reason: "Infeasible" }] : [];
    await this.patchPod(`${instance}-0`, {
      spec: { nodeName: "a" },
      status: { containerStatuses, conditions },
    });
  }
}

async function start(instances = 1, more: MySQLClusterSpec = {}): Promise<ScheduledCluster> {
  const shop = new ScheduledCluster();
  shop.base = { instances, ...more };
  shop.voters = [...SAMPLE_VOTER_NAMES.slice(0, instances), ...(more.witness ? ["shop-witness"] : [])];
  shop.kube.put(buildNode("a"));
  shop.add("Secret", "keys", { data: { token: "eA==" } });
  await shop.createReadyCluster(shop.base, shop.voters);
  await shop.advance(1);
  return shop;
}

const memory = (size: string) => ({ resources: { requests: { memory: size } } });
const fromSecret = (name: string, key: string) => [{ name: "T", valueFrom: { secretKeyRef: { name, key } } }];
const REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution";
const HOST = "kubernetes.io/hostname";
const RELABEL = { pod: { labels: { team: "a" } } };
const PULL_FAILURE = { waiting: { reason: "ErrImagePull" } };

describe.each(sampleVariants([3, 1], 2))(
  "a cluster of %i keeps its pods, and recovers after a revert",
  (instances) => {
    test.each<[string, object]>([
      ["resources.requests.memory: no node has 200Gi", memory("200Gi")],
      ["resources.requests.cpu: no node has 500 ", { resources: { requests: { cpu: "500" } } }],
      ["pod.nodeSelector: no node has the labels", { pod: { nodeSelector: { disk: "typo" } } }],
      [
        "pod.affinity.nodeAffinity",
        {
          pod: {
            affinity: {
              nodeAffinity: {
                [REQUIRED]: {
                  nodeSelectorTerms: [
                    { matchExpressions: [{ key: HOST, operator: "NotIn", values: ["a"] }] },
                  ],
                },
              },
            },
          },
        },
      ],
      [
        "pod.affinity.podAffinity",
        {
          pod: {
            affinity: {
              podAffinity: {
                [REQUIRED]: [{ topologyKey: HOST, labelSelector: { matchLabels: { app: "typo" } } }],
              },
            },
          },
        },
      ],
      [
        "no node has the label typo",
        {
          pod: {
            topologySpreadConstraints: [
              { maxSkew: 1, topologyKey: "typo", whenUnsatisfiable: "DoNotSchedule" },
            ],
          },
        },
      ],
      ["pod.env[T]: Secret typo does not exist", { pod: { env: fromSecret("typo", "token") } }],
      [
        "pod.sidecars[ship].env[T]: Secret keys has no key typo",
        { pod: { sidecars: [{ name: "ship", image: "ship", env: fromSecret("keys", "typo") }] } },
      ],
      ["pod.envFrom: ConfigMap typo", { pod: { envFrom: [{ configMapRef: { name: "typo" } }] } }],
      [
        "pod.volumes[v]: PersistentVolumeClaim typo",
        { pod: { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "typo" } }] } },
      ],
    ])("%s", async (message, mistake) => {
      const shop = await start(instances);
      await shop.change(mistake);
      shop.expectHeld(message);
      await shop.expectRevertToRecover();
    });

    test("an image that cannot be pulled", async () => {
      const shop = await start(instances);
      await shop.change({ image: "typo:9.7" });
      await shop.finishTrial({ mysql: PULL_FAILURE });
      shop.expectHeld("image or version: image typo:9.7 cannot be pulled");
      await shop.expectRevertToRecover();
    });
  },
);

test.each<[string, object]>([
  ["a new label", RELABEL],
  ["an existing Secret", { pod: { env: fromSecret("keys", "token") } }],
  [
    "an optional Secret that is missing",
    { pod: { envFrom: [{ secretRef: { name: "no", optional: true } }] } },
  ],
  ["required anti-affinity, which the old pod does not violate", { pod: { antiAffinity: "required" } }],
  ["memory that fits once the old pod is gone", memory("24Gi")],
  ["a node that an autoscaler will create", { ...memory("200Gi"), update: { preflight: "autoscaler" } }],
  ["any image when the checks are off", { image: "typo:9.7", update: { preflight: "none" } }],
])("restarts without a trial pod for %s", async (_, change) => {
  const shop = await start();
  await shop.change(change);
  expect([shop.restarted(), shop.trials()]).toEqual([["shop-0"], []]);
});

test("the switchover that applies readOnly needs no viable replacement", async () => {
  const shop = await start(3, { pod: { env: fromSecret("deleted", "token") } });
  await shop.change({ readOnly: true });
  shop.simulateHealthyMembers(shop.voters, { refusesWrites: false });
  await shop.reconcile();
  expect(shop.agents.requests).toContain("transfer shop-0");
});

test("a faulty change that arrives during a restart does not reach the new pod", async () => {
  const shop = await start();
  const env = fromSecret("keys", "token");
  shop.applySpec({ ...shop.base, pod: { env } });
  for (let run = 0; run < 6 && shop.restarted().length === 0; run++) await shop.advance(1);
  expect(shop.restarted()).toEqual(["shop-0"]);
  shop.applySpec({ ...shop.base, pod: { env: fromSecret("late", "token") } });
  expect((await shop.evict("shop-0")).spec?.containers[0]?.env).toEqual(expect.arrayContaining(env));
  await shop.advance();
  expect(shop.restarted()).toEqual(["shop-0"]);
  expect(shop.condition("Stalled").message).toContain("Secret late does not exist");
});

describe("a pod that is evicted while a faulty change is held", () => {
  const MISSING_SECRET = { pod: { env: fromSecret("late", "token") } };
  const maintenance = { windows: [{ schedule: "0 3 * * *", duration: "2h" }], restarts: "window" } as const;

  test.each<[string, number, MySQLClusterSpec]>([
    ["the only instance", 1, {}],
    ["an instance whose turn has not come", 3, {}],
    ["an instance that waits for the maintenance window", 1, { maintenance }],
  ])("returns with its previous settings: %s", async (_, instances, more) => {
    const shop = await start(instances, more);
    const before = shop.findPod("shop-0-0")?.spec?.containers;
    await shop.change(MISSING_SECRET);
    shop.expectHeld("Secret late does not exist");
    expect((await shop.evict("shop-0")).spec?.containers).toEqual(before);
    await shop.advance();
    shop.expectHeld("Secret late does not exist");
    await shop.expectRevertToRecover();
    expect(JSON.stringify(shop.kube.all("StatefulSet"))).not.toContain("template-held");
  });

  test("returns with its previous image", async () => {
    const shop = await start();
    await shop.change({ image: "typo:9.7" });
    await shop.finishTrial({ mysql: PULL_FAILURE });
    expect((await shop.evict("shop-0")).spec?.containers[0]?.image).not.toBe("typo:9.7");
    expect(shop.restarted()).toEqual([]);
  });

  test("gets a buffer pool that fits its previous memory", async () => {
    const shop = await start();
    const readFiles = () =>
      shop.kube.find<KubeObject & { data: object }>("ConfigMap retail/shop-config")!.data;
    const before = readFiles();
    await shop.change(memory("200Gi"));
    expect(readFiles()).toEqual(before);
    await shop.change(memory("8Gi"));
    expect(readFiles()).not.toEqual(before);
  });

  test("is restarted by a revert of the static options that it started with", async () => {
    const shop = await start();
    await shop.change({ ...MISSING_SECRET, config: { innodb_page_cleaners: 2 } });
    await shop.evict("shop-0");
    await shop.change({ update: { preflight: "none" } });
    expect(shop.restarted()).toEqual(["shop-0"]);
  });

  test("gets the new settings once they are viable, even if it cannot start with the previous ones", async () => {
    const shop = await start();
    await shop.change(MISSING_SECRET);
    await shop.evict("shop-0");
    shop.add("Secret", "late", { data: { token: "eA==" } });
    await shop.reconcile();
    shop.syncStatefulSets();
    await shop.reconcile();
    expect(shop.restarted()).toEqual(["shop-0"]);
  });
});

/** Simulates a webhook that redirects the images of workloads, but not those of bare pods, to a mirror. */
function installImageMirror({ kube }: Pick<ScheduledCluster, "kube">): void {
  const mutate = <T extends KubeObject>(object: T): T => {
    const copy = structuredClone(object);
    for (const container of (copy as StatefulSet).spec?.template?.spec?.containers ?? [])
      container.image = `mirror/${container.image}`;
    return copy;
  };
  const apply = kube.apply.bind(kube);
  kube.apply = (object) => apply(mutate(object));
  kube.dryRunCreate = (object) => Promise.resolve(mutate(object));
}

describe("scheduling", () => {
  test("checks the pods of a read pool", async () => {
    const shop = await start(1, { readReplicas: [{ name: "reports" }] });
    await shop.change({ readReplicas: [{ name: "reports", pod: { nodeSelector: { disk: "typo" } } }] });
    shop.expectHeld("shop-reports-0 keeps running");
  });

  test("checks the pod of the witness", async () => {
    const shop = await start(2, { witness: {} });
    await shop.change({ witness: { pod: { nodeSelector: { disk: "typo" } } } });
    shop.expectHeld("shop-witness keeps running");
  });

  test("holds required anti-affinity until there is another node", async () => {
    const shop = await start(3);
    await shop.change({ pod: { antiAffinity: "required" } });
    shop.expectHeld("required anti-affinity");
    shop.kube.put(buildNode("b"));
    await shop.advance(2);
    expect(shop.restarted()).toEqual(["shop-2"]);
  });

  test("counts the requests of the node's other pods", async () => {
    const shop = await start(3);
    await shop.change(memory("23Gi"));
    shop.expectHeld("no suitable node has 23Gi of unreserved memory");
  });

  test("ignores a large node that cannot attach the data volume", async () => {
    const shop = await start();
    shop.kube.put(buildNode("b", "256Gi"));
    const required = {
      nodeSelectorTerms: [{ matchExpressions: [{ key: HOST, operator: "In", values: ["a"] }] }],
    };
    shop.add("PersistentVolume", "local", {
      metadata: { name: "local" },
      spec: { nodeAffinity: { required } },
    });
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      namespace: "retail",
      name: "data-shop-0-0",
    };
    await shop.kube.patch(claim, { spec: { volumeName: "local" } });
    await shop.change(memory("200Gi"));
    shop.expectHeld("no node that can attach volume data-shop-0-0 also has 200Gi");
  });

  test("holds a pod until it tolerates the node's taint", async () => {
    const shop = await start();
    shop.kube.put({
      ...buildNode("a"),
      spec: { taints: [{ key: "db", effect: "NoSchedule" }] },
    } as KubeObject);
    await shop.change(RELABEL);
    shop.expectHeld("pod.tolerations");
    await shop.change({ pod: { tolerations: [{ key: "db", operator: "Exists" }] } });
    expect(shop.restarted()).toEqual(["shop-0"]);
  });

  test("relies on the kubelet and the scheduler without permission to list nodes", async () => {
    const shop = await start();
    const list = shop.kube.list.bind(shop.kube);
    shop.kube.list = (query) =>
      query.kind === "Node" ? Promise.reject(new KubeError(403, "list Node", "forbidden")) : list(query);
    await shop.change(memory("200Gi"));
    shop.expectHeld("the node has no room for the new size");
    await shop.expectRevertToRecover();
    await shop.change({ pod: { nodeSelector: { disk: "typo" } } });
    await shop.patchPod("shop-0-0-preflight", {
      status: { conditions: [{ type: "PodScheduled", status: "False" }] },
    });
    await shop.advance(1);
    shop.expectHeld("the scheduler finds no node");
    await shop.change(RELABEL);
    expect(shop.restarted()).toEqual(["shop-0"]);
  });
});

describe("the trial pod", () => {
  test("is replaced when the image is corrected, and runs only for the first instance", async () => {
    const shop = await start(3);
    await shop.change({ image: "typo:9.7" });
    await shop.finishTrial({ mysql: PULL_FAILURE });
    await shop.change({ image: "mysql:9.7" });
    expect([shop.restarted(), shop.condition("Stalled").status]).toEqual([[], "False"]);
    await shop.finishTrial({}, 6);
    expect([shop.restarted(), shop.trials()]).toEqual([["shop-2", "shop-1"], []]);
  });

  test("accepts an image that was pulled but lacks the trial's command", async () => {
    const shop = await start();
    await shop.change({ pod: { sidecars: [{ name: "ship", image: "ship" }] } });
    await shop.finishTrial({ "image-1": { waiting: { reason: "CreateContainerError" } } });
    expect(shop.restarted()).toEqual(["shop-0"]);
  });

  test("is repeated after a failure, while Stalled stays unchanged", async () => {
    const shop = await start();
    const failure = { mysql: { terminated: { exitCode: 128, message: "runtime timed out" } } };
    const waitForRetry = async (previous: string): Promise<Pod> => {
      const creationTimestamp = new Date(shop.nowMs - 300_000).toISOString();
      await shop.patchPod(previous, { metadata: { creationTimestamp } });
      for (let run = 0; run < 3; run++) {
        await shop.advance(1);
        shop.expectHeld("runtime timed out");
      }
      const retry = shop.findPod("shop-0-0-preflight-retry")!;
      expect(retry.status).toBeUndefined();
      return retry;
    };
    await shop.change({ image: "mysql:9.7" });
    await shop.finishTrial(failure);
    await shop.finishPod(await waitForRetry("shop-0-0-preflight"), failure);
    await shop.finishPod(await waitForRetry("shop-0-0-preflight-retry"));
    expect(shop.restarted()).toEqual(["shop-0"]);
  });

  test("has the user's annotations, except those for containers that it lacks", async () => {
    const shop = await start();
    const annotations = {
      "sidecar.istio.io/inject": "false",
      "container.apparmor.security.beta.kubernetes.io/ship": "runtime/default",
    };
    await shop.change({ pod: { annotations, sidecars: [{ name: "ship", image: "ship" }] } });
    const keys = Object.keys(shop.trials()[0].metadata.annotations ?? {});
    expect(keys.filter((key) => key in annotations)).toEqual(["sidecar.istio.io/inject"]);
  });

  test("runs without the user's annotations if a webhook rejects it for them", async () => {
    const shop = await start();
    const create = shop.kube.create.bind(shop.kube);
    shop.kube.create = (object) =>
      object.metadata.annotations?.["inject"] === undefined
        ? create(object)
        : Promise.reject(new KubeError(400, "create Pod", "the injector needs a token"));
    await shop.change({ image: "typo:9.7", pod: { annotations: { inject: "true" } } });
    expect([shop.restarted(), shop.trials().length]).toEqual([[], 1]);
  });

  test("uses the image that a webhook gives the StatefulSet", async () => {
    const shop = await start();
    installImageMirror(shop);
    await shop.change({ image: "mysql:9.7" });
    expect(shop.trials()[0].spec?.containers[0]?.image).toBe("mirror/mysql:9.7");
  });

  test("detects an image without mysqld", async () => {
    const shop = await start();
    await shop.change({ image: "nginx:1" });
    await shop.finishTrial({ mysql: { terminated: { exitCode: 128, message: "not found" } } });
    shop.expectHeld("mysqld does not run in image nginx:1: not found");
  });

  test("detects a scheduler that does not exist", async () => {
    const shop = await start();
    await shop.change({ pod: { schedulerName: "typo" } });
    const creationTimestamp = new Date(shop.nowMs - 60_000).toISOString();
    await shop.patchPod("shop-0-0-preflight", { metadata: { creationTimestamp } });
    await shop.advance(1);
    shop.expectHeld("pod.schedulerName: scheduler typo");
  });
});

describe("operations", () => {
  test.each(["restart", "rebuild"] as const)(
    "%s waits while a referenced Secret is missing",
    async (type) => {
      const shop = await start(3, { pod: { env: fromSecret("deleted", "token") } });
      shop.createOperation("op", { type, [type]: { instances: ["shop-2"] } });
      await shop.advance();
      expect([shop.restarted(), shop.listDeleteCalls("PersistentVolumeClaim")]).toEqual([[], []]);
      expect(shop.getProgressMessage("op")).toContain("Secret deleted does not exist");
    },
  );

  test("upgrade reverts an image that cannot be pulled, without a restart", async () => {
    const shop = await start();
    shop.createOperation("op", { type: "upgrade", upgrade: { version: "9.7.5", image: "typo:9.7.5" } });
    await shop.advance();
    await shop.finishTrial({ mysql: PULL_FAILURE });
    expect(shop.status("op").phase).toBe("Running");
    shop.nowMs += 60_000;
    await shop.advance();
    expect(shop.status("op").result).toMatch(/typo:9.7.5 cannot be pulled.*Reverted/);
    expect([shop.restarted(), shop.cluster().spec.image]).toEqual([[], undefined]);
  });

  test("reconfigure waits for an obstacle that its options did not cause", async () => {
    const shop = await start(3, { pod: { env: fromSecret("deleted", "token") } });
    const config = { innodb_page_cleaners: 2 };
    shop.createOperation("op", { type: "reconfigure", reconfigure: { config } });
    await shop.advance();
    expect([shop.status("op").phase, shop.cluster().spec.config]).toEqual(["Running", config]);
    expect(shop.getProgressMessage("op")).toContain("Secret deleted does not exist");
  });

  test("reconfigure reverts a static option that mysqld rejects, without a restart", async () => {
    const shop = await start();
    shop.createOperation("op", {
      type: "reconfigure",
      reconfigure: { config: { innodb_flush_method: "typo" } },
    });
    await shop.advance();
    const message = "0 [ERROR] [MY-000077] [Server] Error while setting value 'typo'.";
    await shop.finishTrial({ "new-options": { terminated: { exitCode: 1, message } } }, 6);
    expect(shop.status("op").result).toMatch(/options: Error while setting value 'typo'.*Reverted/);
    expect(shop.restarted()).toEqual([]);
  });
});

describe("mistakes that appear only after the first restart", () => {
  const SIDECAR = { pod: { sidecars: [{ name: "ship", image: "ship" }] }, update: { preflight: "none" } };

  async function restartFirst(): Promise<ScheduledCluster> {
    const shop = await start(3);
    await shop.change(SIDECAR, 2);
    expect(shop.restarted()).toEqual(["shop-2"]);
    shop.syncStatefulSets();
    return shop;
  }

  test.each(["terminated", "running", "waiting"] as const)(
    "a crashing sidecar halts the rollout while it is %s",
    async (phase) => {
      const shop = await restartFirst();
      const startedAt = new Date(shop.nowMs).toISOString();
      const terminated = { exitCode: 1, startedAt, finishedAt: startedAt };
      const states = { terminated, running: { startedAt }, waiting: { reason: "CrashLoopBackOff" } };
      const ship = {
        name: "ship",
        restartCount: 2,
        state: { [phase]: states[phase] },
        lastState: { terminated },
      };
      await shop.patchPod("shop-2-0", { status: { containerStatuses: [ship] } });
      await shop.advance();
      expect(shop.restarted()).toEqual(["shop-2"]);
      expect(shop.condition("Stalled").reason).toBe("ContainerFailing");
      await shop.change({ update: SIDECAR.update });
      expect([shop.restarted(), shop.cluster().status?.phase]).toEqual([["shop-2", "shop-2"], "Ready"]);
    },
  );

  test("Stalled names a scheduler that ignores the new pod", async () => {
    const shop = await restartFirst();
    await shop.patchPod("shop-2-0", { spec: { schedulerName: "typo" }, status: { phase: "Pending" } });
    shop.nowMs += 60_000;
    await shop.reconcile();
    expect(shop.condition("Stalled").message).toContain("scheduler typo has not scheduled the pod");
  });

  test("a revert replaces a pod that is Pending without any error", async () => {
    const shop = await restartFirst();
    await shop.patchPod("shop-2-0", { status: { phase: "Pending" } });
    shop.agents.members.delete("shop-2");
    shop.applySpec(shop.base);
    await shop.reconcile();
    shop.syncStatefulSets();
    await shop.reconcile();
    expect(shop.restarted()).toEqual(["shop-2", "shop-2"]);
  });
});

test("Stalled quotes a type error in a sidecar, which the API server returns with status 500", async () => {
  const shop = await start();
  const apply = shop.kube.apply.bind(shop.kube);
  const reason = 'failed to create typed patch object: .env[name="PORT"].value: expected string';
  shop.kube.apply = (object) =>
    object.kind === "StatefulSet" ? Promise.reject(new KubeError(500, "apply", reason)) : apply(object);
  await expect(shop.change(RELABEL)).rejects.toThrow(reason);
  expect(shop.condition("Stalled").message).toContain(reason);
});

test("the archiver keeps its pod until a node matches the new selector", async () => {
  const shop = new ArchiveTestHarness();
  const base = { backup: SAMPLE_BACKUP_STORES, update: { strategy: "onDelete" } } as const;
  const getTemplateSpec = () => shop.deployment()?.spec?.template.spec;
  shop.kube.put(buildNode("a"));
  await shop.createReadyCluster(base);
  await shop.reconcile();
  shop.startPod();
  shop.kube.put({ ...shop.pod(), spec: { ...getTemplateSpec(), nodeName: "a" } } as Pod);
  shop.applySpec({ ...base, pod: { nodeSelector: { [HOST]: "b" } } });
  await shop.reconcile();
  expect(getTemplateSpec()?.nodeSelector).not.toHaveProperty([HOST]);
  expect(shop.condition("Stalled").message).toContain("pod.nodeSelector");
  shop.kube.put(buildNode("b"));
  await shop.reconcile();
  expect(getTemplateSpec()?.nodeSelector).toMatchObject({ [HOST]: "b" });
});

test("an archiver that only a webhook has changed needs no replacement", async () => {
  const shop = new ArchiveTestHarness();
  installImageMirror(shop);
  shop.kube.put({ ...buildNode("a"), spec: { unschedulable: true } } as KubeObject);
  await shop.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  await shop.reconcile();
  shop.startPod();
  shop.kube.put({ ...shop.pod(), spec: { ...shop.deployment()?.spec?.template.spec, nodeName: "a" } } as Pod);
  await shop.reconcile();
  expect(shop.condition("Stalled").status).toBe("False");
});
