/** Runs MySQLOperations against a simulated cluster, with a controller that can be restarted. */
import type { MySQLOperation, MySQLOperationSpec } from "../../../api/kinds/mysqloperation";
import { API_VERSION } from "../../../api/kinds/names";
import type { SchemaCheckResult } from "../../../api/wire/upgradeCheck";
import { SAMPLE_VOTER_NAMES, createFakeControllerDependencies } from "./clusterHarness";
import { JobTestHarness } from "./jobHarness";
import { createTestReconcilers } from "./reconcilers";
import { createUnfinishedOperationIndex, sweepOperations } from "../../../capabilities/operations/reconciler";
import type { ProceduresByOperationType } from "../../../capabilities/operations/decision";
import { OPERATION_PROCEDURES } from "../../../capabilities/operations/procedures";
import type { OperationValidator } from "../../../capabilities/operations/store";

export class OperationTestHarness extends JobTestHarness {
  openOperations = createUnfinishedOperationIndex();
  validator: OperationValidator = () => [];

  constructor(private readonly procedures: ProceduresByOperationType = OPERATION_PROCEDURES) {
    super();
    this.restartController();
  }

  /** Replaces the controller. The new one discovers unfinished operations in its first sweep. */
  restartController(): void {
    this.openOperations = createUnfinishedOperationIndex();
    const validate: OperationValidator = (operation, cluster) => this.validator(operation, cluster);
    this.dependencies = {
      ...createFakeControllerDependencies(this.kube, this.agents, () => this.nowMs),
      reconcilers: createTestReconcilers({
        operations: { openRecords: this.openOperations, validate, procedures: this.procedures },
      }),
    };
  }

  /**
   * Simulates `kubectl create` and the resulting watch event. The operation targets retail/shop, whichever
   * namespace it is in.
   */
  createOperation(name: string, spec: Omit<MySQLOperationSpec, "cluster">, namespace = "retail"): void {
    const creationTimestamp = new Date(this.nowMs).toISOString();
    const metadata = { name, namespace, uid: `uid-${name}`, generation: 1, creationTimestamp };
    const fullSpec = {
      cluster: "shop",
      ...(namespace !== "retail" && { clusterNamespace: "retail" }),
      ...spec,
    };
    const operation: MySQLOperation = {
      apiVersion: API_VERSION,
      kind: "MySQLOperation",
      metadata,
      spec: fullSpec,
    };
    this.kube.put(operation);
    this.openOperations.update(operation);
  }

  getOperation(name: string, namespace = "retail"): MySQLOperation | undefined {
    return this.kube.find<MySQLOperation>(`MySQLOperation ${namespace}/${name}`);
  }

  status(name: string, namespace?: string) {
    return this.getOperation(name, namespace)?.status ?? {};
  }

  /** Simulates a user who has permission to write the status subresource. */
  forgeStatus(name: string, status: MySQLOperation["status"], namespace?: string): void {
    const operation = { ...this.getOperation(name, namespace)!, status };
    this.kube.put(operation);
    this.openOperations.update(operation);
  }

  /** Returns "<name> <phase>" for each step. */
  steps(name: string): string[] {
    return (this.status(name).steps ?? []).map((step) => `${step.name} ${step.phase}`);
  }

  getProgressMessage(name: string): string | undefined {
    return this.status(name).conditions?.find(({ type }) => type === "Complete")?.message;
  }

  cancel(name: string): void {
    const operation = this.getOperation(name)!;
    this.kube.update(operation, { spec: { cancel: true } });
  }

  /** Lets the upgrade check's new Jobs finish, by default without findings. */
  finishSchemaChecks(findings: Partial<SchemaCheckResult> = {}): void {
    const pending = this.jobs().filter(({ metadata }) => !this.findJobPod(metadata.name));
    this.startJobs();
    for (const { metadata } of pending)
      this.finishJob(metadata.name, { problems: [], warnings: [], omitted: 0, ...findings });
  }

  /** Returns the clusters that have unfinished operations. */
  sweep(): Promise<readonly string[]> {
    return sweepOperations({ kube: this.kube, openRecords: this.openOperations }, new Date(this.nowMs));
  }

  /** Simulates the agents electing `primary` in the given term. */
  electPrimary(primary: string, term: number): void {
    this.simulateHealthyMembers([primary, ...SAMPLE_VOTER_NAMES.filter((name) => name !== primary)]);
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
