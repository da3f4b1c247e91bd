/** Tests through full reconciles that a mistake never removes a healthy pod, and that a revert recovers. */
import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import {
  buildNode,
  HOSTNAME_LABEL,
  installImageMirror,
  PULL_FAILURE,
  RELABEL,
  requestMemory,
  startScheduledCluster,
  type ScheduledCluster,
} from "../../../test/kit/controller/preflightHarness";
import { sampleVariants } from "../../../test/kit/variants";

const fromSecret = (name: string, key: string) => [{ name: "T", valueFrom: { secretKeyRef: { name, key } } }];
const REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution";

describe.each(sampleVariants([3, 1], 2))(
  "a cluster of %i keeps its pods, and recovers after a revert",
  (instances) => {
    test.each<[string, object]>([
      ["resources.requests.memory: no node has 200Gi", requestMemory("200Gi")],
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
                    { matchExpressions: [{ key: HOSTNAME_LABEL, operator: "NotIn", values: ["a"] }] },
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
                [REQUIRED]: [
                  { topologyKey: HOSTNAME_LABEL, labelSelector: { matchLabels: { app: "typo" } } },
                ],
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
      const shop = await startScheduledCluster(instances);
      await shop.change(mistake);
      shop.expectHeld(message);
      await shop.expectRevertToRecover();
    });

    test("an image that cannot be pulled", async () => {
      const shop = await startScheduledCluster(instances);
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
  ["memory that fits once the old pod is gone", requestMemory("24Gi")],
  [
    "a node that an autoscaler will create",
    { ...requestMemory("200Gi"), update: { preflight: "autoscaler" } },
  ],
  ["any image when the checks are off", { image: "typo:9.7", update: { preflight: "none" } }],
])("restarts without a trial pod for %s", async (_, change) => {
  const shop = await startScheduledCluster();
  await shop.change(change);
  expect([shop.restarted(), shop.trials()]).toEqual([["shop-0"], []]);
});

test("the switchover that applies readOnly needs no viable replacement", async () => {
  const shop = await startScheduledCluster(3, { pod: { env: fromSecret("deleted", "token") } });
  await shop.change({ readOnly: true });
  shop.simulateHealthyMembers(shop.voters, { refusesWrites: false });
  await shop.reconcile();
  expect(shop.agents.requests).toContain("transfer shop-0");
});

test("a faulty change that arrives during a restart does not reach the new pod", async () => {
  const shop = await startScheduledCluster();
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
    const shop = await startScheduledCluster(instances, more);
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
    const shop = await startScheduledCluster();
    await shop.change({ image: "typo:9.7" });
    await shop.finishTrial({ mysql: PULL_FAILURE });
    expect((await shop.evict("shop-0")).spec?.containers[0]?.image).not.toBe("typo:9.7");
    expect(shop.restarted()).toEqual([]);
  });

  test("gets a buffer pool that fits its previous memory", async () => {
    const shop = await startScheduledCluster();
    const readFiles = () =>
      shop.kube.find<KubeObject & { data: object }>("ConfigMap retail/shop-config")!.data;
    const before = readFiles();
    await shop.change(requestMemory("200Gi"));
    expect(readFiles()).toEqual(before);
    await shop.change(requestMemory("8Gi"));
    expect(readFiles()).not.toEqual(before);
  });

  test("is restarted by a revert of the static options that it started with", async () => {
    const shop = await startScheduledCluster();
    await shop.change({ ...MISSING_SECRET, config: { innodb_page_cleaners: 2 } });
    await shop.evict("shop-0");
    await shop.change({ update: { preflight: "none" } });
    expect(shop.restarted()).toEqual(["shop-0"]);
  });

  test("gets the new settings once they are viable, even if it cannot start with the previous ones", async () => {
    const shop = await startScheduledCluster();
    await shop.change(MISSING_SECRET);
    await shop.evict("shop-0");
    shop.add("Secret", "late", { data: { token: "eA==" } });
    await shop.reconcile();
    shop.syncStatefulSets();
    await shop.reconcile();
    expect(shop.restarted()).toEqual(["shop-0"]);
  });
});

describe("operations", () => {
  test.each(["restart", "rebuild"] as const)(
    "%s waits while a referenced Secret is missing",
    async (type) => {
      const shop = await startScheduledCluster(3, { pod: { env: fromSecret("deleted", "token") } });
      shop.createOperation("op", { type, [type]: { instances: ["shop-2"] } });
      await shop.advance();
      expect([shop.restarted(), shop.listDeleteCalls("PersistentVolumeClaim")]).toEqual([[], []]);
      expect(shop.getProgressMessage("op")).toContain("Secret deleted does not exist");
    },
  );

  test("upgrade reverts an image that cannot be pulled, without a restart", async () => {
    const shop = await startScheduledCluster();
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
    const shop = await startScheduledCluster(3, { pod: { env: fromSecret("deleted", "token") } });
    const config = { innodb_page_cleaners: 2 };
    shop.createOperation("op", { type: "reconfigure", reconfigure: { config } });
    await shop.advance();
    expect([shop.status("op").phase, shop.cluster().spec.config]).toEqual(["Running", config]);
    expect(shop.getProgressMessage("op")).toContain("Secret deleted does not exist");
  });

  test("reconfigure reverts a static option that mysqld rejects, without a restart", async () => {
    const shop = await startScheduledCluster();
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
    const shop = await startScheduledCluster(3);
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
  const shop = await startScheduledCluster();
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
  shop.applySpec({ ...base, pod: { nodeSelector: { [HOSTNAME_LABEL]: "b" } } });
  await shop.reconcile();
  expect(getTemplateSpec()?.nodeSelector).not.toHaveProperty([HOSTNAME_LABEL]);
  expect(shop.condition("Stalled").message).toContain("pod.nodeSelector");
  shop.kube.put(buildNode("b"));
  await shop.reconcile();
  expect(getTemplateSpec()?.nodeSelector).toMatchObject({ [HOSTNAME_LABEL]: "b" });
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
