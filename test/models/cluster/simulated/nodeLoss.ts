/** A simulated cluster with `failover.replaceAfter`, whose nodes a test can lose and bring back. */
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../../../api/kinds/mysqloperation";
import { toObjectRef, type Pod } from "../../../../lib/kube/objects";
import { INITIAL_SPECS } from "../environment";
import { merge } from "../../../kit/controller/mergePatch";
import type { Fields } from "../schema";
import { SimulatedEnvironment } from "./environment";

export const REPLACE_AFTER_MS = 600_000;
const MAX_RECONCILES = 30;

export const buildReplacementSpec = (fields: Fields = {}): Fields =>
  merge({ ...INITIAL_SPECS[1], failover: { replaceAfter: "10m" } }, fields);

export class NodeLossSimulation {
  /** Every reconcile runs in a new controller. */
  restartsController = false;

  private constructor(public environment: SimulatedEnvironment) {}

  /** Pass the same object again to copy the cluster instead of creating it. shop-0 is the primary. */
  static async start(spec: Fields): Promise<NodeLossSimulation> {
    return new NodeLossSimulation(await SimulatedEnvironment.start(spec));
  }

  get server() {
    return this.environment.server;
  }

  get agents() {
    return this.environment.agents;
  }

  get status() {
    return this.server.findByName<MySQLCluster>("MySQLCluster", "shop")!.status!;
  }

  get operations(): MySQLOperation[] {
    return this.server.all<MySQLOperation>("MySQLOperation");
  }

  findReplacement(instance: string) {
    return this.status.replacements?.find(({ name }) => name === instance);
  }

  findPod(instance: string): Pod | undefined {
    return this.server.findByName<Pod>("Pod", `${instance}-0`);
  }

  /** Returns undefined once the claim is marked for deletion. */
  findIntactClaimUid(instance: string, volume = "data"): string | undefined {
    const { uid, deletionTimestamp } =
      this.server.findByName("PersistentVolumeClaim", `${volume}-${instance}-0`)?.metadata ?? {};
    return deletionTimestamp === undefined ? uid : undefined;
  }

  findVoterId(instance: string): string | undefined {
    return this.agents.state.voters.find((id) => id.startsWith(`${instance}.`));
  }

  listEvents(reason: string): string[] {
    return (this.server.all("Event") as unknown as Record<"reason" | "message", string>[])
      .filter((event) => event.reason === reason)
      .map(({ message }) => message);
  }

  async patchSpec(spec: Fields): Promise<void> {
    const { denial } = await this.environment.submit({
      verb: "patch",
      kind: "MySQLCluster",
      name: "shop",
      spec,
    });
    if (denial !== undefined) throw new Error(denial);
  }

  /** Returns the name of the node. */
  async loseNodeOf(instance: string): Promise<string> {
    const node = this.findPod(instance)?.spec?.nodeName ?? "";
    this.setNodeReadiness(node, "Unknown");
    await this.reconcile();
    return node;
  }

  /** The kubelet ends the pods that were deleted meanwhile. */
  async returnNode(node: string): Promise<void> {
    this.setNodeReadiness(node, "True");
    for (const pod of this.server.all<Pod>("Pod"))
      if (pod.spec?.nodeName === node && pod.metadata.deletionTimestamp !== undefined)
        await this.server.delete(toObjectRef(pod));
    this.agents.advance();
  }

  private setNodeReadiness(node: string, status: string): void {
    const conditions = [{ type: "Ready", status, lastTransitionTime: this.server.timestamp }];
    this.server.update(this.server.findByName("Node", node)!, { status: { conditions } });
    this.agents.advance();
  }

  async reconcile(afterMs = 1_000): Promise<void> {
    if (this.restartsController) this.environment = this.environment.restartController();
    await this.environment.advance(afterMs);
  }

  /** Reconciles often enough for a replacement to reach its deletions, if nothing prevents them. */
  async wait(ms: number): Promise<void> {
    await this.reconcile(ms);
    for (let count = 0; count < 4; count++) await this.reconcile();
  }

  async reconcileUntil(isReached: () => boolean): Promise<void> {
    for (let count = 0; !isReached(); count++) {
      const { replacements, phase } = this.status;
      const state = { phase, replacements, errors: this.environment.reconcileErrors };
      if (count === MAX_RECONCILES) throw new Error(`${isReached} stays false: ${JSON.stringify(state)}`);
      await this.reconcile();
    }
  }

  settle(): Promise<void> {
    return this.reconcileUntil(() => this.status.phase === "Ready" && !this.status.replacements);
  }
}
