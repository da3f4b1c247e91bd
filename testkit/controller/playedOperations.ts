/** Runs MySQLOperations against a simulated cluster, with a controller that can be restarted. */
import type { MySQLOperation, MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import { API_VERSION } from "../../api/kinds/names";
import { Applier } from "../../kube/apply";
import { VOTERS, portsOf } from "./playedCluster";
import { PlayedJobs } from "./playedJobs";
import { createTestReconcilers } from "./reconcilers";
import { openOperationsBy, sweepOperations } from "../../capabilities/operations/reconciler";
import type { Procedures } from "../../capabilities/operations/decision";
import { PROCEDURES } from "../../capabilities/operations/procedures";
import type { OperationRules } from "../../capabilities/operations/store";

export class PlayedOperations extends PlayedJobs {
  open = openOperationsBy();
  rules: OperationRules = () => [];

  constructor(private readonly procedures: Procedures = PROCEDURES) {
    super();
    this.startAnew();
  }

  /** Replaces the controller. The new one discovers unfinished operations in its first sweep. */
  startAnew(): void {
    this.open = openOperationsBy();
    const rules: OperationRules = (operation, cluster) => this.rules(operation, cluster);
    this.ports = {
      ...portsOf(this.kube, this.agents, () => this.nowMs),
      reconcilers: createTestReconcilers({
        operations: { open: this.open, rules, procedures: this.procedures },
      }),
      applier: new Applier(this.kube, () => this.nowMs),
    };
  }

  /**
   * Simulates `kubectl create` and the resulting watch event. The operation targets retail/shop, whichever
   * namespace it is in.
   */
  ask(name: string, spec: Omit<MySQLOperationSpec, "cluster">, namespace = "retail"): void {
    const creationTimestamp = new Date(this.nowMs).toISOString();
    const metadata = { name, namespace, uid: `uid-${name}`, generation: 1, creationTimestamp };
    const whole = { cluster: "shop", ...(namespace !== "retail" && { clusterNamespace: "retail" }), ...spec };
    const operation: MySQLOperation = {
      apiVersion: API_VERSION,
      kind: "MySQLOperation",
      metadata,
      spec: whole,
    };
    this.kube.put(operation);
    this.open.note(operation);
  }

  act(name: string, namespace = "retail"): MySQLOperation | undefined {
    return this.kube.find<MySQLOperation>(`MySQLOperation ${namespace}/${name}`);
  }

  status(name: string, namespace?: string) {
    return this.act(name, namespace)?.status ?? {};
  }

  /** Simulates a user who has permission to write the status subresource. */
  forge(name: string, status: MySQLOperation["status"], namespace?: string): void {
    const act = { ...this.act(name, namespace)!, status };
    this.kube.put(act);
    this.open.note(act);
  }

  /** Returns "<name> <phase>" for each step. */
  steps(name: string): string[] {
    return (this.status(name).steps ?? []).map((step) => `${step.name} ${step.phase}`);
  }

  waits(name: string): string | undefined {
    return this.status(name).conditions?.find(({ type }) => type === "Complete")?.message;
  }

  cancel(name: string): void {
    const operation = this.act(name)!;
    this.kube.put({ ...operation, spec: { ...operation.spec, cancel: true } } as MySQLOperation);
  }

  /** Returns the clusters that have unfinished operations. */
  sweep(): Promise<readonly string[]> {
    return sweepOperations({ kube: this.kube, open: this.open }, new Date(this.nowMs));
  }

  /** Simulates the agents electing `primary` in the given term. */
  lead(primary: string, term: number): void {
    this.serve([primary, ...VOTERS.filter((name) => name !== primary)]);
    for (const [name, member] of this.agents.members) {
      const failover = {
        at: "",
        term,
        to: primary,
        reason: "transfer" as const,
        phasesMs: { voting: 120, barrier: 90 },
      };
      const record = name === primary ? { lastFailover: failover } : {};
      this.agents.members.set(name, { ...member, term, ...record });
    }
  }
}
