/** Simulates a node and its kubelet, for tests of the checks that precede a restart. */
import { expect } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject, Pod, StatefulSet } from "../../../lib/kube/objects";
import { SAMPLE_VOTER_NAMES } from "./clusterHarness";
import { OperationTestHarness } from "./operationHarness";

export const buildNode = (name: string, memory = "24Gi") => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name, labels: { "kubernetes.io/hostname": name, "kubernetes.io/os": "linux" } },
  status: { allocatable: { cpu: "8", memory, "ephemeral-storage": "100Gi" } },
});

/** Runs every instance on node "a", whose kubelet never applies a resize. */
export class ScheduledCluster extends OperationTestHarness {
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
    await this.finishPod(this.trials()[0]!, states, runs);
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

export async function startScheduledCluster(
  instances = 1,
  more: MySQLClusterSpec = {},
): Promise<ScheduledCluster> {
  const shop = new ScheduledCluster();
  shop.base = { instances, ...more };
  shop.voters = [...SAMPLE_VOTER_NAMES.slice(0, instances), ...(more.witness ? ["shop-witness"] : [])];
  shop.kube.put(buildNode("a"));
  shop.add("Secret", "keys", { data: { token: "eA==" } });
  await shop.createReadyCluster(shop.base, shop.voters);
  await shop.advance(1);
  return shop;
}

export const requestMemory = (size: string) => ({ resources: { requests: { memory: size } } });
export const HOSTNAME_LABEL = "kubernetes.io/hostname";
export const RELABEL = { pod: { labels: { team: "a" } } };
export const PULL_FAILURE = { waiting: { reason: "ErrImagePull" } };

/** Simulates a webhook that redirects the images of workloads, but not those of bare pods, to a mirror. */
export function installImageMirror({ kube }: Pick<ScheduledCluster, "kube">): void {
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
