/** Operations on the played cluster, and a controller that can be started anew. */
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

  /** A controller that remembers nothing; its first sweep finds what is open. */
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
   * kubectl create, and the watch that tells of it; in another namespace about the cluster of retail all the
   * same.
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

  /** Whoever may write a status writes this one. */
  forge(name: string, status: MySQLOperation["status"], namespace?: string): void {
    const act = { ...this.act(name, namespace)!, status };
    this.kube.put(act);
    this.open.note(act);
  }

  /** "hand over Succeeded", … */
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

  /** @returns the clusters that have something to do */
  sweep(): Promise<readonly string[]> {
    return sweepOperations({ kube: this.kube, open: this.open }, new Date(this.nowMs));
  }

  /** The members' own doing: this one leads in a higher term. */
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
