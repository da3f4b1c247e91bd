/** Restores in place on the played cluster: the agents exchange their data when they are told to. */
import { FINALIZER, LABEL } from "../../api/kinds/labels";
import type { MySQLOperation, MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import type { MySQLRestore, MySQLRestoreSpec } from "../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../api/kinds/names";
import { createTestReconcilers } from "./reconcilers";
import type { KubeObject } from "../../kube/objects";
import { openOperationsBy } from "../../capabilities/operations/reconciler";
import { openRestoresBy } from "../../capabilities/backup/restores/reconciler";
import { PROCEDURES } from "../../capabilities/operations/procedures";
import type { RestoreRules } from "../../capabilities/backup/restores/kind";
import { PlayedBackups } from "./playedBackups";

export class PlayedRestores extends PlayedBackups {
  readonly restores = openRestoresBy();
  readonly operations = openOperationsBy();
  restoreRules: RestoreRules = () => [];
  private made = 0;

  constructor() {
    super();
    const rules: RestoreRules = (restore, cluster) => this.restoreRules(restore, cluster);
    const known = { open: this.restores, rules };
    const operations = { open: this.operations, rules: () => [], procedures: PROCEDURES };
    this.ports = { ...this.ports, reconcilers: createTestReconcilers({ restores: known, operations }) };
  }

  /** A MySQLOperation beside it. */
  operate(name: string, spec: Omit<MySQLOperationSpec, "cluster">): void {
    const creationTimestamp = new Date(this.nowMs).toISOString();
    const metadata = { name, namespace: "retail", uid: name, generation: 1, creationTimestamp };
    const operation = { apiVersion: API_VERSION, kind: "MySQLOperation", metadata } as const;
    const whole: MySQLOperation = { ...operation, spec: { cluster: "shop", ...spec } };
    this.kube.put(whole);
    this.operations.note(whole);
  }

  /** What the operation is told. */
  toldOperation(name: string): string | undefined {
    const { status } = this.kube.find<MySQLOperation>(`MySQLOperation retail/${name}`) ?? {};
    return status?.conditions?.find(({ type }) => type === "Complete")?.message;
  }

  /** kubectl create, and the watch that tells of it. */
  restore(name: string, spec: Omit<Partial<MySQLRestoreSpec>, "cluster"> = {}): void {
    this.made += 1;
    const restore: MySQLRestore = {
      apiVersion: API_VERSION,
      kind: "MySQLRestore",
      metadata: {
        ...{ name, namespace: "retail", uid: `${String(this.made).padStart(8, "0")}-0000`, generation: 1 },
        creationTimestamp: new Date(this.nowMs + this.made).toISOString(),
        ...{ finalizers: [FINALIZER], labels: { [LABEL.cluster]: "shop" } },
      },
      spec: { cluster: "shop", store: "main", path: "5e0c/base/x", confirm: "shop", ...spec },
    };
    this.put(restore);
  }

  /** kubectl patch or delete. */
  changeRestore(name: string, change: Partial<MySQLRestoreSpec>, deletionTimestamp?: string): void {
    const stored = this.stored(name);
    const deleted = deletionTimestamp !== undefined && { deletionTimestamp };
    this.put({
      ...stored,
      metadata: { ...stored.metadata, ...deleted },
      spec: { ...stored.spec, ...change },
    });
  }

  private put(restore: MySQLRestore): void {
    this.kube.put(restore);
    this.restores.note(restore);
  }

  /** Undefined when it is released. */
  stored(name: string): MySQLRestore {
    return this.kube.find<MySQLRestore & KubeObject>(`MySQLRestore retail/${name}`)!;
  }

  /** "Preparing: Restores …" */
  told(name: string): string {
    const { phase = "", conditions = [] } = this.stored(name).status ?? {};
    return `${phase}: ${conditions.find(({ type }) => type === "Complete")?.message ?? ""}`;
  }

  /** What the members were told last about leading. */
  isClosed(): boolean {
    const last = [...this.agents.intents.values()].map((intents) => intents.at(-1));
    return last.every((intent) => intent?.stopped === true);
  }

  /** The agents' part: nobody leads, and all say so. */
  closeMembers(): void {
    for (const [name, status] of this.agents.members)
      this.agents.members.set(name, { ...status, role: "replica", ready: false, closed: true });
  }

  /** They hear that somebody may lead again. */
  openMembers(primary: string): void {
    for (const [name, status] of this.agents.members)
      this.agents.members.set(name, {
        ...status,
        closed: false,
        ready: true,
        role: name === primary ? "primary" : "replica",
      });
  }

  /** The member has exchanged its data, and leads the new cluster alone. */
  exchanged(name: string, { opens = true } = {}): void {
    const { clusterId = "" } = this.stored("back").status?.swap ?? {};
    const before = this.agents.members.get(name)!;
    const former = [...(before.formerClusterIds ?? []), before.clusterId ?? ""];
    const status = { ...before, closed: false };
    const configuration = { term: 9, version: 1, voters: [`${name}.1`], witnesses: [], k: 0 };
    const role = opens ? "primary" : "replica";
    const now = { clusterId, formerClusterIds: former, configuration, term: 9, ready: opens } as const;
    this.agents.members.set(name, { ...status, ...now, role });
  }

  /** "swap prepared of shop-1" */
  get orders(): readonly string[] {
    return this.agents.asked.filter((one) => /^(swap|discard|transfer)/.test(one));
  }

  jobOf(name: string): string {
    return `${name}-${this.stored(name).metadata.uid?.slice(0, 8) ?? ""}`;
  }
}
