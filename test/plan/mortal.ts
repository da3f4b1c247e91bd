/** A simulated cluster whose controller crashes, or which loses a node, at a chosen write. */
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../kube/objects";
import { portsOf } from "../../testkit/controller/playedCluster";
import { SettledCluster } from "./settledCluster";

/** The mutating methods of the Kubernetes and agent clients. */
const WRITES = new Set([
  ...["apply", "create", "patch", "patchStatus", "delete", "release"],
  ...["putIntent", "transfer", "renew", "restore"],
]);

/**
 * The crash happens before the write is sent, or after it is applied but before the controller sees the
 * result.
 */
export type Moment = "before" | "after";

export interface Fault {
  /** The index of the write, counted from the start of the change. */
  readonly at: number;
  readonly hits: "controller" | "primary's node" | "replica's node";
  readonly moment: Moment;
}

/** Thrown by every call that the controller makes after it has crashed. */
class Dead extends Error {}

export class MortalCluster extends SettledCluster {
  /** The number of writes since the change was applied. */
  writes = 0;
  struck = false;
  private fault: Fault | undefined;
  private isDead = false;

  async changed(spec: MySQLClusterSpec, fault?: Fault): Promise<void> {
    this.writes = 0;
    this.fault = fault;
    this.begin();
    await this.applied(spec);
  }

  override async run() {
    try {
      return await super.run();
    } catch (error) {
      if (!this.isDead) throw error;
      return undefined;
    } finally {
      // The new controller has no in-memory state.
      if (this.isDead) this.begin();
    }
  }

  private begin(): void {
    this.isDead = false;
    const { bundle } = this.ports;
    const ports = portsOf(this.mortal(this.kube), this.mortal(this.agents), () => this.nowMs);
    this.ports = { ...ports, ...(bundle && { bundle }) };
  }

  /** Wraps a client to count its writes, inject the crash, and fail all calls afterwards. */
  private mortal<T extends object>(of: T): T {
    return new Proxy(of, {
      get: (target, name) => {
        const found: unknown = Reflect.get(target, name, target);
        if (typeof found !== "function") return found;
        return async (...args: unknown[]): Promise<unknown> => {
          if (this.isDead) throw new Dead("killed");
          const isHit = WRITES.has(String(name)) && this.writes++ === this.fault?.at;
          if (isHit && this.fault?.moment === "before") this.strike(this.fault);
          const answer: unknown = await (found as (...all: unknown[]) => unknown).apply(target, args);
          if (isHit && this.fault?.moment === "after") this.strike(this.fault);
          return answer;
        };
      },
    });
  }

  /** Throws if the crash hits the controller. */
  private strike({ hits }: Fault): void {
    this.struck = true;
    if (hits === "controller") {
      this.isDead = true;
      throw new Dead("killed");
    }
    const { leader } = this.agents;
    const running = this.instancesOf("Pod", "");
    const lost = hits === "primary's node" ? leader : running.find((name) => name !== leader);
    this.kube.objects.delete(`Pod retail/${lost}-0`);
  }

  /** Returns the state that the spec determines, without generated names and timestamps. */
  outcome(): object {
    const { kube, agents } = this;
    const specs = (kind: string): object =>
      Object.fromEntries(
        kube
          .all(kind)
          .map((one) => one as KubeObject & { spec?: object; data?: object })
          .map(({ metadata: { name, labels }, spec, data }) => [name, { labels, spec, data }])
          .sort(([a], [b]) => (String(a) < String(b) ? -1 : 1)),
      );
    const kinds = ["StatefulSet", "PersistentVolumeClaim", "Service", "ConfigMap", "PodDisruptionBudget"];
    const told = this.instancesOf("Pod", "").map((name) => {
      const { members, onlineConfig } = agents.intentOf(name) ?? {};
      return [name, { members, onlineConfig }] as const;
    });
    const { phase, ready, instances } = this.cluster().status ?? {};
    return {
      ...Object.fromEntries(kinds.map((kind) => [kind, specs(kind)])),
      told: Object.fromEntries(told.sort(([a], [b]) => (a < b ? -1 : 1))),
      status: { phase, ready, instances },
    };
  }
}
