/** Runs in-place restores against a simulated cluster, whose agents swap their data on request. */
import { CLEANUP_FINALIZER, LABEL } from "../../../api/kinds/labels";
import type { MySQLOperation, MySQLOperationSpec } from "../../../api/kinds/mysqloperation";
import type { MySQLRestore, MySQLRestoreSpec } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import type { ClusterIntent } from "../../../api/wire/intent";
import { createTestReconcilers } from "./reconcilers";
import type { KubeObject } from "../../../lib/kube/objects";
import { createUnfinishedOperationIndex } from "../../../capabilities/operations/reconciler";
import { createOpenRestoreIndex } from "../../../capabilities/backup/restores/reconciler";
import { OPERATION_PROCEDURES } from "../../../capabilities/operations/procedures";
import type { RestoreValidator } from "../../../capabilities/backup/restores/kind";
import { BackupTestHarness } from "./backupHarness";

export class RestoreTestHarness extends BackupTestHarness {
  readonly openRestores = createOpenRestoreIndex();
  readonly openOperations = createUnfinishedOperationIndex();
  restoreValidator: RestoreValidator = () => [];
  private restoreCounter = 0;

  constructor() {
    super();
    const validate: RestoreValidator = (restore, cluster) => this.restoreValidator(restore, cluster);
    const known = { openRecords: this.openRestores, validate };
    const operations = {
      openRecords: this.openOperations,
      validate: () => [],
      procedures: OPERATION_PROCEDURES,
    };
    this.dependencies = {
      ...this.dependencies,
      reconcilers: createTestReconcilers({ restores: known, operations }),
    };
  }

  /** Creates a MySQLOperation on the same cluster. */
  createOperation(name: string, spec: Omit<MySQLOperationSpec, "cluster">): void {
    const creationTimestamp = new Date(this.nowMs).toISOString();
    const metadata = { name, namespace: "retail", uid: name, generation: 1, creationTimestamp };
    const operation = { apiVersion: API_VERSION, kind: "MySQLOperation", metadata } as const;
    const resource: MySQLOperation = { ...operation, spec: { cluster: "shop", ...spec } };
    this.kube.put(resource);
    this.openOperations.update(resource);
  }

  /** Returns the message of the operation's Complete condition. */
  getOperationMessage(name: string): string | undefined {
    const { status } = this.kube.find<MySQLOperation>(`MySQLOperation retail/${name}`) ?? {};
    return status?.conditions?.find(({ type }) => type === "Complete")?.message;
  }

  /** Simulates `kubectl create` and the resulting watch event. */
  createRestore(name: string, spec: Omit<Partial<MySQLRestoreSpec>, "cluster"> = {}): void {
    this.restoreCounter += 1;
    const restore: MySQLRestore = {
      apiVersion: API_VERSION,
      kind: "MySQLRestore",
      metadata: {
        name,
        namespace: "retail",
        uid: `${String(this.restoreCounter).padStart(8, "0")}-0000`,
        generation: 1,
        creationTimestamp: new Date(this.nowMs + this.restoreCounter).toISOString(),
        finalizers: [CLEANUP_FINALIZER],
        labels: { [LABEL.cluster]: "shop" },
      },
      spec: { cluster: "shop", store: "main", path: "5e0c/base/x", confirm: "shop", ...spec },
    };
    this.put(restore);
  }

  /** Simulates `kubectl patch`, or `kubectl delete` if `deletionTimestamp` is given. */
  changeRestore(name: string, change: Partial<MySQLRestoreSpec>, deletionTimestamp?: string): void {
    const stored = this.getRestore(name);
    const deleted = deletionTimestamp !== undefined && { deletionTimestamp };
    this.put({
      ...stored,
      metadata: { ...stored.metadata, ...deleted },
      spec: { ...stored.spec, ...change },
    });
  }

  private put(restore: MySQLRestore): void {
    this.kube.put(restore);
    this.openRestores.update(restore);
  }

  /** Despite its type, the result is undefined once a deleted restore has lost its finalizer. */
  getRestore(name: string): MySQLRestore {
    return this.kube.find<MySQLRestore & KubeObject>(`MySQLRestore retail/${name}`)!;
  }

  /** Returns "<phase>: <message of the Complete condition>". */
  describeRestore(name: string): string {
    const { phase = "", conditions = [] } = this.getRestore(name).status ?? {};
    return `${phase}: ${conditions.find(({ type }) => type === "Complete")?.message ?? ""}`;
  }

  /** Returns whether the latest intent of every member forbids having a primary. */
  isClosed(): boolean {
    const last = [...this.agents.intents.values()].map((intents) => intents.at(-1));
    return last.every((intent) => intent?.stopped === true);
  }

  getLastIntent(): ClusterIntent | undefined {
    return [...this.agents.intents.values()][0]?.at(-1);
  }

  /** Makes all members report that they are closed to clients and that none is the primary. */
  closeMembers(): void {
    this.agents.updateAllMembers({
      role: "replica",
      ready: false,
      closed: true,
      pendingClusterId: this.getLastIntent()?.pendingClusterId,
    });
  }

  /** Makes all members report that they are open again, with the given primary. */
  openMembers(primary: string): void {
    for (const [name, status] of this.agents.members)
      this.agents.members.set(name, {
        ...status,
        closed: false,
        pendingClusterId: undefined,
        ready: true,
        role: name === primary ? "primary" : "replica",
      });
  }

  /** Makes the member report that it has swapped its data and is the only voter of the new cluster. */
  completeDataSwap(name: string, { opens = true } = {}): void {
    const { clusterId = "" } = this.getRestore("back").status?.swap ?? {};
    const before = this.agents.members.get(name)!;
    const former = [...(before.formerClusterIds ?? []), before.clusterId ?? ""];
    const status = { ...before, closed: false };
    const configuration = { term: 9, version: 1, voters: [`${name}.1`], witnesses: [], k: 0 };
    const role = opens ? "primary" : "replica";
    const now = { clusterId, formerClusterIds: former, configuration, term: 9, ready: opens } as const;
    this.agents.members.set(name, { ...status, ...now, role });
  }

  /** The swap, discard and switchover requests so far, such as "swap prepared of shop-1". */
  get listAgentRequests(): readonly string[] {
    return this.agents.requests.filter((one) => /^(swap|discard|transfer)/.test(one));
  }

  getRestoreJobName(name: string): string {
    return `${name}-${this.getRestore(name).metadata.uid?.slice(0, 8) ?? ""}`;
  }
}
