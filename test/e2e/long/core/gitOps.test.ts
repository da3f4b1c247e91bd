/**
 * Follows docs/gitops.md with Helm 4 and with Flux's apply engine, and runs the Argo CD health check on the objects
 * that they deploy. MySQL is queried as soon as a tool reports success, as a dependent application would do.
 */
import { load } from "js-yaml";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { API_VERSION, resourceNames } from "../../../../api/kinds/names";
import { toObjectRef, type KubeObject } from "../../../../lib/kube/objects";
import { buildGoTestTool } from "../../../../sandbox/binaries";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../../sandbox/csi";
import { applyManifests, getPodNodeName, kubectl } from "../../../../sandbox/kube";
import { connectWithCredentials } from "../../../kit/clients/member";
import { deleteNamespace } from "../../../kit/cluster/create";
import { getSandboxKubeClient, readCluster, readInstancePods, readSecret } from "../../../kit/cluster/read";
import { evaluateArgoHealth, installLua } from "../../../kit/gitOps/healthRules";
import { FluxRelease, HelmRelease, type Release } from "../../support/gitOpsReleases";
import { waitFor } from "../../../kit/waits";
import { readDocCodeBlocks, readDocCommands } from "../../../samples/docCommands";
import { clusterTest } from "../../support/sharedCluster";

const DEADLINE = { deadlineMs: 400_000, intervalMs: 1_000 };
/** The wait of a release that is expected never to become healthy. */
const BRIEFLY = { waitSeconds: 15 };
const NOT_HEALTHY = /timeout waiting|stalled resources|not ready|deadline exceeded/;

const KEEP = load(
  readDocCodeBlocks("gitops.md").find(({ text }) => text.includes("Prune=false"))?.text ?? "",
) as {
  readonly metadata: { readonly annotations: Record<string, string> };
};

type Manifest = KubeObject & { readonly spec: object };

/** The objects that an application keeps in Git, and the ways to observe them. */
class Stack {
  readonly ref;

  constructor(
    readonly namespace: string,
    private readonly storage: object = {},
  ) {
    this.ref = { namespace, name: "shop" };
  }

  buildManifest(kind: string, name: string, spec: object): Manifest {
    return { apiVersion: API_VERSION, kind, metadata: { name, namespace: this.namespace }, spec };
  }

  buildCluster(spec: object = {}): Manifest {
    return this.buildManifest("MySQLCluster", "shop", {
      instances: 1,
      storage: this.storage,
      deletion: { protect: true },
      backup: { stores: [{ name: "main", ref: { name: "backups" } }] },
      ...spec,
    });
  }

  buildSchedule(spec: object = {}): Manifest {
    // The date is 29 February, so that no scheduled backup competes with the tests.
    return this.buildManifest("MySQLBackupSchedule", "rarely", {
      cluster: "shop",
      schedule: "0 0 29 2 *",
      ...spec,
    });
  }

  /** Returns the usual objects. Each of `changes` is added, or replaces the object of the same kind and name. */
  listManifests(...changes: readonly Manifest[]): Manifest[] {
    const all = [
      this.buildManifest("MySQLUser", "api", {
        cluster: "shop",
        grants: [{ scope: "orders.*", preset: "owner" }],
      }),
      this.buildManifest("MySQLDatabase", "orders", { cluster: "shop" }),
      this.buildManifest("MySQLBackupStore", "backups", { pvc: { claimName: "backups" } }),
      this.buildSchedule(),
      this.buildCluster(),
      ...changes,
    ];
    return [...new Map(all.map((one) => [`${one.kind}/${one.metadata.name}`, one])).values()];
  }

  readLogin(user = "api"): Promise<Record<string, string>> {
    return readSecret(this.namespace, `${user}-mysql`);
  }

  /** Returns the first value of the result. It is not retried. */
  async query(sql: string, login?: Record<string, string>, member = "shop-0"): Promise<unknown> {
    const {
      username = "",
      password = "",
      database = "",
      "ca.crt": ca = "",
    } = login ?? (await this.readLogin());
    const pod = (await readInstancePods(this.ref)).find(({ instance }) => instance === member);
    if (pod?.ip === undefined) throw new Error(`${member} has no address`);
    const connection = await connectWithCredentials(
      { user: username, password, database, ca },
      pod.ip,
      20_000,
    );
    try {
      const [rows] = await connection.query({ sql, rowsAsArray: true });
      return (rows as unknown[][])[0]?.[0];
    } finally {
      connection.destroy();
    }
  }

  /** The tools do not wait for an option that needs no restart. */
  async readWaitTimeout(): Promise<unknown> {
    await this.kubectl("wait", "mysql/shop", "--for=condition=ConfigApplied", "--timeout=5m");
    return this.query("SELECT @@GLOBAL.wait_timeout");
  }

  kubectl(...args: string[]): Promise<string> {
    return kubectl(["-n", this.namespace, ...args], { timeoutMs: DEADLINE.deadlineMs });
  }
}

const readObject = <T extends KubeObject>(object: KubeObject): Promise<T | undefined> =>
  getSandboxKubeClient().get<T>(toObjectRef(object));

const readArgoHealth = async (...objects: readonly KubeObject[]): Promise<string[]> =>
  evaluateArgoHealth(await Promise.all(objects.map(async (one) => (await readObject(one)) ?? {})));

const waitForValue = (description: string, read: () => Promise<unknown>, expected: unknown): Promise<void> =>
  waitFor(`${description} to be ${String(expected)}`, DEADLINE, async () => {
    const found = await read();
    return found === expected ? { value: undefined } : String(found);
  });

/** Returns each change of Argo CD's verdict, from the first version of the cluster that has the next spec. */
async function traceArgoHealth(cluster: KubeObject, change: () => Promise<unknown>): Promise<string[]> {
  const { namespace, resourceVersion = "", generation = 0 } = (await readObject(cluster))?.metadata ?? {};
  const versions: KubeObject[] = [];
  const stop = new AbortController();
  const watching = getSandboxKubeClient()
    .watch({ apiVersion: API_VERSION, kind: cluster.kind, namespace }, resourceVersion, {
      onOpen: () => undefined,
      onEvent: ({ object }) => versions.push(object),
      signal: stop.signal,
    })
    .catch(() => undefined);
  await change().finally(() => stop.abort());
  await watching;
  versions.push((await readObject(cluster)) ?? cluster);
  const health = evaluateArgoHealth(
    versions.filter(({ metadata }) => (metadata.generation ?? 0) > generation),
  );
  return health.filter((one, at) => one !== health[at - 1]);
}

/** Returns the function that defines a test. Every test starts and ends with a running cluster. */
function setUpNamespace(stack: Stack) {
  const { namespace } = stack;
  beforeAll(async () => {
    await installLua();
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await applyManifests([
      { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, labels } },
      { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "backups", namespace }, spec },
    ]);
  });
  afterAll(() => deleteNamespace(namespace, DEADLINE.deadlineMs));
  return (name: string, run: () => Promise<void>): void => clusterTest(name, run, stack.ref);
}

/** Defines the tests of the behaviour that both tools share. */
function defineCommonTests(
  stack: Stack,
  release: Release,
  scenario: ReturnType<typeof setUpNamespace>,
): void {
  scenario(
    "a cluster that cannot start is not healthy, and the corrected release is usable at once",
    async () => {
      const unschedulable = stack.buildCluster({ pod: { nodeSelector: { pool: "none" } } });
      await expect(release.deploy([unschedulable], BRIEFLY)).rejects.toThrow(NOT_HEALTHY);
      expect(await readArgoHealth(unschedulable)).not.toEqual(["Healthy"]);
      await release.deploy(stack.listManifests());
      await stack.query("CREATE TABLE items (id INT PRIMARY KEY) SELECT 7 AS id");
      expect(new Set(await readArgoHealth(...stack.listManifests()))).toEqual(new Set(["Healthy"]));
    },
  );

  scenario("deploying the same revision again changes nothing", async () => {
    const readGenerations = () =>
      Promise.all(stack.listManifests().map(async (one) => (await readObject(one))?.metadata.generation));
    const before = await readGenerations();
    expect(await release.deploy(stack.listManifests())).not.toContain(" configured");
    expect(await readGenerations()).toEqual(before);
  });

  scenario("a release is in progress until MySQL has restarted with its options", async () => {
    const cluster = stack.buildCluster({ config: { innodb_read_io_threads: 3 } });
    const health = await traceArgoHealth(cluster, async () => {
      await release.deploy(stack.listManifests(cluster));
      expect(await stack.query("SELECT @@innodb_read_io_threads")).toBe(3);
    });
    expect(health).toEqual(["Progressing", "Healthy"]);
    await release.deploy(stack.listManifests());
  });

  scenario("a schedule is not healthy while its cluster or store is missing", async () => {
    for (const spec of [{ cluster: "shpo" }, { template: { store: "mian" } }]) {
      const name = Object.keys(spec).join();
      const schedule = stack.buildManifest("MySQLBackupSchedule", name, {
        ...stack.buildSchedule().spec,
        ...spec,
      });
      await expect(release.deploy(stack.listManifests(schedule), BRIEFLY)).rejects.toThrow(NOT_HEALTHY);
      expect(await readArgoHealth(schedule)).toEqual(["Progressing"]);
    }
    await release.deploy(stack.listManifests());
  });

  scenario("an invalid label is rejected before it reaches the cluster", async () => {
    const inheritedMetadata = { labels: { "helm.sh/chart": "shop-1.0.0+abc" } };
    await expect(
      release.deploy(stack.listManifests(stack.buildCluster({ inheritedMetadata }))),
    ).rejects.toThrow("spec.inheritedMetadata.labels");
    await release.deploy(stack.listManifests());
  });

  scenario("a pool that was scaled outside Git keeps its size, and can be edited and removed", async () => {
    const scaleTarget = stack.buildManifest("MySQLReadPool", "reports", { cluster: "shop", pool: "reports" });
    const listWithPool = (pool: object) =>
      stack.listManifests(stack.buildCluster({ readReplicas: [{ name: "reports", ...pool }] }), scaleTarget);
    const readPools = async () => (await readCluster(stack.ref))?.spec.readReplicas;
    await release.deploy(listWithPool({}), { waitSeconds: 0 });
    await stack.kubectl("scale", "mypool", "reports", "--replicas=2");
    await waitForValue("the pool's size", async () => (await readPools())?.[0]?.instances, 2);
    await release.deploy(listWithPool({ service: { internalTrafficPolicy: "Local" } }));
    expect(await stack.query("SELECT id FROM items", undefined, "shop-reports-1")).toBe(7);
    // kube-proxy needs the node of each endpoint for a Local policy. network/services.test.ts connects through it.
    const selector = "--selector=kubernetes.io/service-name=shop-reports";
    expect(
      await stack.kubectl("get", "endpointslices", selector, "--output=jsonpath={..nodeName}"),
    ).toContain(await getPodNodeName(`${stack.namespace}/${resourceNames.pod("shop-reports-0")}`));
    await release.deploy(listWithPool({ delay: "1h" }));
    expect(await readPools()).toMatchObject([{ instances: 2, delay: "1h" }]);
    await release.deploy(stack.listManifests());
    await waitForValue("the number of pods", async () => (await readInstancePods(stack.ref)).length, 1);
  });

  scenario("renaming an account or a database is rejected, and works in three releases", async () => {
    const password = { secretName: "login" };
    const grants = [{ scope: "sales.*", preset: "owner" }];
    const listNamed = (name: string, extra: object = {}, userExtra: object = {}) =>
      stack.listManifests(
        stack.buildManifest("MySQLDatabase", name, { cluster: "shop", name: "sales", ...extra }),
        stack.buildManifest("MySQLUser", name, {
          cluster: "shop",
          name: "clerk",
          grants,
          ...extra,
          ...userExtra,
        }),
      );
    await release.deploy(listNamed("old"));
    const login = await stack.readLogin("old");
    await stack.query("CREATE TABLE items (id INT PRIMARY KEY) SELECT 8 AS id", login);
    await expect(release.deploy(listNamed("new"))).rejects.toThrow("is already managed by");

    await release.deploy(listNamed("old", { deletionPolicy: "retain" }));
    await release.deploy(stack.listManifests());
    expect(await stack.query("SELECT id FROM items", login)).toBe(8);
    const metadata = { name: "login", namespace: stack.namespace, labels: { "porpoise.dev/user": "new" } };
    await applyManifests([
      { apiVersion: "v1", kind: "Secret", metadata, stringData: { password: login["password"] } },
    ]);
    await release.deploy(listNamed("new", { adopt: true }, { password }));
    expect((await stack.readLogin("new"))["password"]).toBe(login["password"]);
    expect(await stack.query("SELECT id FROM items", login)).toBe(8);

    // Without annotations or a deletion policy, pruning drops the account.
    await release.deploy(stack.listManifests());
    const tryLogin = () => stack.query("SELECT 1", login).catch((error: { errno?: number }) => error.errno);
    await waitForValue("the login's error", tryLogin, 1045);
  });

  scenario(
    "with the documented annotations, an application survives the removal of its release",
    async () => {
      const kept = stack
        .listManifests()
        .map((one) => ({ ...one, metadata: { ...one.metadata, ...KEEP.metadata } }));
      const readIdentities = () =>
        Promise.all(
          kept.map(async (one) => {
            const { uid, deletionTimestamp } = (await readObject(one))?.metadata ?? {};
            return { uid, deletionTimestamp };
          }),
        );
      await release.deploy(kept);
      const [login, identities] = [await stack.readLogin(), await readIdentities()];
      await release.uninstall();
      expect(await readIdentities()).toEqual(identities);
      expect(await stack.query("SELECT id FROM items", login)).toBe(7);
      await release.deploy(stack.listManifests());
      expect(await readIdentities()).toEqual(identities);
      expect(await stack.readLogin()).toEqual(login);
      expect(await stack.query("SELECT id FROM items", login)).toBe(7);
    },
  );
}

async function reconfigure(stack: Stack, config: object): Promise<void> {
  const spec = { cluster: "shop", type: "reconfigure", reconfigure: { config } };
  await applyManifests([stack.buildManifest("MySQLOperation", "manual", spec)]);
  await stack.kubectl("wait", "mysqloperation/manual", "--for=condition=Complete", "--timeout=5m");
}

describe("Helm", () => {
  const storage = { size: "1536Mi", storageClass: CSI_STORAGE_CLASSES.growing };
  const stack = new Stack("porpoise-e2e-helm", storage);
  const helm = new HelmRelease(stack.namespace);
  const listWithTimeout = (seconds: number) =>
    stack.listManifests(stack.buildCluster({ config: { wait_timeout: seconds } }));
  beforeAll(startCsiDriver, 3_600_000);
  afterAll(() => helm.deleteChart());
  const scenario = setUpNamespace(stack);
  defineCommonTests(stack, helm, scenario);

  scenario("--wait times out for a suspended schedule, which can be deployed without it", async () => {
    const schedule = stack.buildSchedule({ suspend: true });
    await helm.deploy(stack.listManifests(schedule), { waitSeconds: 0 });
    await expect(helm.deploy(stack.listManifests(schedule), BRIEFLY)).rejects.toThrow(NOT_HEALTHY);
    await helm.deploy(stack.listManifests());
  });

  scenario("the documented commands wait for a backup", async () => {
    const backup = stack.buildManifest("MySQLBackup", "before", { cluster: "shop" });
    await helm.deploy(stack.listManifests(backup));
    await helm.run(`${readDocCommands("helm", "gitops.md")[1]} --namespace ${stack.namespace}`);
    expect(await readObject(backup)).toMatchObject({ status: { phase: "Succeeded" } });
  });

  scenario("a reconfigure operation conflicts with the chart until --force-conflicts is passed", async () => {
    await helm.deploy(listWithTimeout(150));
    await reconfigure(stack, { wait_timeout: 200 });
    await expect(helm.deploy(listWithTimeout(150))).rejects.toThrow(/conflict.*wait_timeout/s);
    await helm.deploy(listWithTimeout(200));
    // Both now own the field, so the chart's next change conflicts again.
    await expect(helm.deploy(listWithTimeout(250))).rejects.toThrow(/conflict.*wait_timeout/s);
    expect(await stack.readWaitTimeout()).toBe(200);
    await helm.run(`${readDocCommands("helm", "gitops.md")[0]} --force-conflicts`);
    expect(await stack.readWaitTimeout()).toBe(250);
    await helm.deploy(stack.listManifests());
  });

  scenario("uninstalling a protected cluster without the annotation fails until a rollback", async () => {
    await expect(helm.uninstall()).rejects.toThrow("failed to delete release");
    const status = await helm.run("helm status shop");
    expect(status).toContain("STATUS: uninstalling");
    await expect(helm.deploy(stack.listManifests())).rejects.toThrow("UPGRADE FAILED");
    await stack.kubectl("wait", "mysqluser/api", "mysqldatabase/orders", "--for=delete", "--timeout=5m");
    await helm.run(`helm rollback shop ${/REVISION: (\d+)/.exec(status)?.[1]} --wait --timeout 10m`);
    expect(await stack.query("SELECT id FROM items")).toBe(7);
  });

  scenario(
    "a rollback across a volume expansion is rejected, and the earlier settings can be released",
    async () => {
      const larger = { storage: { ...storage, size: "2Gi" } };
      await helm.deploy(listWithTimeout(200));
      await helm.deploy(
        stack.listManifests(stack.buildCluster({ ...larger, config: { wait_timeout: 300 } })),
      );
      await expect(helm.run("helm rollback shop")).rejects.toThrow("spec.storage.size");
      await helm.deploy(
        stack.listManifests(stack.buildCluster({ ...larger, config: { wait_timeout: 200 } })),
      );
      expect(await stack.readWaitTimeout()).toBe(200);
    },
  );
});

describe("Flux", () => {
  const stack = new Stack("porpoise-e2e-flux");
  const flux = new FluxRelease(stack.namespace);
  beforeAll(async () => void (await buildGoTestTool("flux")), 3_600_000);
  const scenario = setUpNamespace(stack);
  defineCommonTests(stack, flux, scenario);

  scenario("the health rules accept a stopped cluster and a suspended schedule, unlike kstatus", async () => {
    const idle = [stack.buildCluster({ stopped: true }), stack.buildSchedule({ suspend: true })];
    await flux.deploy(stack.listManifests(...idle));
    expect(await readInstancePods(stack.ref)).toEqual([]);
    expect(new Set(await readArgoHealth(...stack.listManifests()))).toEqual(new Set(["Healthy"]));
    await expect(
      flux.deploy(stack.listManifests(...idle), { ...BRIEFLY, usesHealthRules: false }),
    ).rejects.toThrow(NOT_HEALTHY);
    expect(await traceArgoHealth(stack.buildCluster(), () => flux.deploy(stack.listManifests()))).toEqual([
      "Progressing",
      "Healthy",
    ]);
    expect(await stack.query("SELECT id FROM items")).toBe(7);
  });

  scenario("the health rules wait for a backup, which is not repeated when it returns to Git", async () => {
    const backup = stack.buildManifest("MySQLBackup", "before", { cluster: "shop" });
    const readStatus = async () =>
      (await readObject<KubeObject & { status: { phase: string; endTime: string } }>(backup))?.status;
    await flux.deploy(stack.listManifests(backup));
    const { phase, endTime } = (await readStatus()) ?? {};
    expect(phase).toBe("Succeeded");
    expect(await readArgoHealth(backup)).toEqual(["Healthy"]);
    await flux.deploy(stack.listManifests());
    await waitForValue("the pruned backup", readStatus, undefined);
    await flux.deploy(stack.listManifests(backup));
    // A re-created backup has no end time of its own, and its conditions name the original one.
    expect(await readStatus()).not.toHaveProperty("endTime");
    expect(JSON.stringify(await readStatus())).toContain(` at ${endTime}`);
  });

  scenario("the next sync reverts a reconfigure operation", async () => {
    const objects = stack.listManifests(stack.buildCluster({ config: { wait_timeout: 150 } }));
    await flux.deploy(objects);
    await reconfigure(stack, { wait_timeout: 200 });
    expect(await stack.readWaitTimeout()).toBe(200);
    await flux.deploy(objects);
    expect(await stack.readWaitTimeout()).toBe(150);
  });

  scenario("pruning a namespace deletes its protected cluster", async () => {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: stack.namespace, labels } };
    await flux.deploy([namespace, ...stack.listManifests()]);
    await expect(flux.uninstall()).rejects.toThrow("deletion protection");
    await waitForValue("the namespace", () => readObject(namespace), undefined);
  });
});
