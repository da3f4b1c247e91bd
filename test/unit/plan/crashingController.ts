/** A simulated cluster whose controller crashes, or which loses a node, at a chosen write. */
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
import { createFakeControllerDependencies } from "../../kit/controller/clusterHarness";
import { ConvergingClusterSimulation } from "./simulatedCluster";

/** The mutating methods of the Kubernetes and agent clients. */
const WRITES = new Set([
  ...["apply", "create", "patch", "patchStatus", "delete", "deleteAndOrphan"],
  ...["putIntent", "transfer", "upgradeAgent", "restore"],
]);

/**
 * The crash happens before the write is sent, or after it is applied but before the controller sees the
 * result.
 */
export type CrashTiming = "before" | "after";

export interface CrashAtWrite {
  /** The index of the write, counted from the start of the change. */
  readonly writeIndex: number;
  readonly victim: "controller" | "primary's node" | "replica's node";
  readonly timing: CrashTiming;
}

/** Thrown by every call that the controller makes after it has crashed. */
class ControllerCrashedError extends Error {}

export class CrashInjectingCluster extends ConvergingClusterSimulation {
  /** The number of writes since the change was applied. */
  writeCount = 0;
  hasInjectedCrash = false;
  private fault: CrashAtWrite | undefined;
  private isControllerDead = false;

  async applyWithCrash(spec: MySQLClusterSpec, fault?: CrashAtWrite): Promise<void> {
    this.writeCount = 0;
    this.fault = fault;
    this.restartController();
    await this.applyAndSettle(spec);
  }

  override async reconcile() {
    try {
      return await super.reconcile();
    } catch (error) {
      if (!this.isControllerDead) throw error;
      return undefined;
    } finally {
      // The new controller has no in-memory state.
      if (this.isControllerDead) this.restartController();
    }
  }

  private restartController(): void {
    this.isControllerDead = false;
    const { bundle } = this.dependencies;
    const ports = createFakeControllerDependencies(
      this.wrapClient(this.kube),
      this.wrapClient(this.agents),
      () => this.nowMs,
    );
    this.dependencies = { ...ports, ...(bundle && { bundle }) };
  }

  /** Wraps a client to count its writes, inject the crash, and fail all calls afterwards. */
  private wrapClient<T extends object>(client: T): T {
    return new Proxy(client, {
      get: (target, name) => {
        const found: unknown = Reflect.get(target, name, target);
        if (typeof found !== "function") return found;
        return async (...args: unknown[]): Promise<unknown> => {
          if (this.isControllerDead) throw new ControllerCrashedError("killed");
          const isHit = WRITES.has(String(name)) && this.writeCount++ === this.fault?.writeIndex;
          if (isHit && this.fault?.timing === "before") this.injectCrash(this.fault);
          const answer: unknown = await (found as (...all: unknown[]) => unknown).apply(target, args);
          if (isHit && this.fault?.timing === "after") this.injectCrash(this.fault);
          return answer;
        };
      },
    });
  }

  /** Throws if the crash hits the controller. */
  private injectCrash({ victim }: CrashAtWrite): void {
    this.hasInjectedCrash = true;
    if (victim === "controller") {
      this.isControllerDead = true;
      throw new ControllerCrashedError("killed");
    }
    const { leader } = this.agents.state;
    const running = this.listInstancesWith("Pod", "");
    const lost = victim === "primary's node" ? leader : running.find((name) => name !== leader);
    this.kube.objects.delete(`Pod retail/${lost}-0`);
  }

  /** Returns the state that the spec determines, without generated names and timestamps. */
  snapshotOutcome(): object {
    const { kube, agents } = this;
    const specs = (kind: string): object =>
      Object.fromEntries(
        kube
          .all<KubeObject & { spec?: object; data?: object }>(kind)
          .map(({ metadata: { name, labels }, spec, data }) => [name, { labels, spec, data }])
          .sort(([a], [b]) => (String(a) < String(b) ? -1 : 1)),
      );
    const kinds = ["StatefulSet", "PersistentVolumeClaim", "Service", "ConfigMap", "PodDisruptionBudget"];
    const intents = this.listInstancesWith("Pod", "").map((name) => {
      const { members, onlineConfig } = agents.findAgent(name)?.disk.intent ?? {};
      return [name, { members, onlineConfig }] as const;
    });
    const { phase, ready, instances } = this.cluster().status ?? {};
    return {
      ...Object.fromEntries(kinds.map((kind) => [kind, specs(kind)])),
      intents: Object.fromEntries(intents.sort(([a], [b]) => (a < b ? -1 : 1))),
      status: { phase, ready, instances },
    };
  }
}
