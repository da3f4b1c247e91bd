import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { Pod } from "../../../lib/kube/objects";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

const sized = (memory: string): MySQLClusterSpec => ({
  resources: { requests: { memory: "1Gi" }, limits: { memory } },
});
const MEMORY = "innodb_buffer_pool_size";

/** Simulates a kubelet that applies each resize, or reports `refusal` if that is set. */
class ResizableCluster extends ClusterTestHarness {
  refusal: { readonly reason: string; readonly message: string } | undefined;

  pods = (): readonly Pod[] => this.kube.all("Pod");

  kubelet(): void {
    this.syncStatefulSets();
    for (const pod of this.pods()) {
      const said = this.refusal && { type: "PodResizePending", status: "True", ...this.refusal };
      const before = pod.status?.containerStatuses;
      const containerStatuses =
        said && before ? before : pod.spec?.containers.map(({ name, resources }) => ({ name, resources }));
      const conditions = said ? [said] : [];
      this.kube.put({ ...pod, status: { ...pod.status, containerStatuses, conditions } } as Pod);
    }
  }

  async runs(times: number, mysqldBytes = 2 ** 28): Promise<void> {
    for (let i = 0; i < times; i++) {
      this.kubelet();
      this.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
      for (const [name, one] of this.agents.members) this.agents.members.set(name, { ...one, mysqldBytes });
      await this.run();
    }
  }

  pool = (name: string): number =>
    Number(this.agents.intents.get(`${name}-0.shop-instances.retail.svc`)?.at(-1)?.onlineConfig[MEMORY]) /
    2 ** 20;

  calls = (what: string): readonly string[] => this.kube.calls.filter((call) => call.startsWith(what));
}

async function startCluster(memory: string): Promise<ResizableCluster> {
  const played = new ResizableCluster();
  await played.createReadyCluster(sized(memory));
  await played.runs(2);
  return played;
}

test("adds memory to the containers and then the buffer pools without restarting any pod", async () => {
  const played = await startCluster("1Gi");
  expect(played.pool("shop-0")).toBe(512);
  played.applySpec(sized("2Gi"));
  await played.runs(1);
  expect(played.pool("shop-0")).toBe(512);
  await played.runs(5);
  expect(played.calls("resize")).toHaveLength(3);
  expect(played.pool("shop-0")).toBe(1024);
  // Return to the size with which the pods were created, and which their revision still names.
  played.applySpec(sized("1Gi"));
  await played.runs(6);
  expect(played.calls("resize")).toHaveLength(6);
  expect(played.pods()[0]?.spec?.containers[0]?.resources?.limits).toEqual({ memory: "1Gi" });
  expect(played.condition("ConfigApplied").status).toBe("True");
  expect(played.listDeleteCalls("Pod")).toEqual([]);
});

test("lowers the memory limit only after mysqld has released the memory", async () => {
  const played = await startCluster("4Gi");
  played.applySpec(sized("2Gi"));
  await played.runs(4, 3 * 2 ** 30);
  expect(played.pool("shop-0")).toBe(1024);
  expect(played.calls("resize")).toEqual([]);
  expect(played.condition("ConfigApplied").message).toContain("mysqld on shop-0 to release memory");
  await played.runs(4);
  expect(played.calls("resize")).toHaveLength(3);
  expect(played.listDeleteCalls("Pod")).toEqual([]);
});

test("restarts a pod that its node cannot resize, and reports why", async () => {
  const played = await startCluster("1Gi");
  played.applySpec(sized("2Gi"));
  played.refusal = { reason: "Infeasible", message: "Node didn't have enough capacity" };
  await played.runs(5);
  expect(played.listDeleteCalls("Pod")[0]).toBe("delete Pod retail/shop-2-0");
  expect(played.events("Restarted")[0]).toContain("Infeasible: Node didn't have enough capacity");
});

test("restarts pods when the API server rejects the resize, and does not request it again", async () => {
  const played = await startCluster("1Gi");
  SAMPLE_VOTER_NAMES.forEach((name) => played.kube.refused.add(`resize Pod retail/${name}-0`));
  played.applySpec(sized("2Gi"));
  await played.runs(3);
  expect(played.listDeleteCalls("Pod")).toEqual(["delete Pod retail/shop-2-0"]);
  await played.runs(3);
  expect(played.calls("resize")).toHaveLength(3);
});

test("does not revert a later resize by another controller, such as a VerticalPodAutoscaler", async () => {
  const played = await startCluster("1Gi");
  played.applySpec(sized("2Gi"));
  await played.runs(6);
  const pod = { apiVersion: "v1", kind: "Pod", namespace: "retail", name: "shop-0-0" };
  await played.kube.resize(pod, { name: "mysql", resources: sized("3Gi").resources as object });
  await played.runs(4);
  expect(played.calls("resize")).toHaveLength(4);
  expect(played.pool("shop-0")).toBe(1536);
  expect(played.listDeleteCalls("Pod")).toEqual([]);
});
