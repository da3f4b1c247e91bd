/** Runs the controller for MySQLUsers and MySQLDatabases step by step, against a fake API and fake agents. */
import { FINALIZER } from "../../api/kinds/labels";
import type { MySQLDatabaseSpec } from "../../api/kinds/mysqldatabase";
import type { MySQLUserSpec } from "../../api/kinds/mysqluser";
import type { Declared, DeclaredRules } from "../../capabilities/users/kind";
import { DeclaredObjects } from "../../capabilities/users/loop";
import type { Secret } from "../../kube/objects";
import { FakeAgents, FakeKube, sample, settings } from "./fakes";

export const LEADER = {
  name: "shop-0",
  leadership: "shop-0.1 in term 1",
  clusterId: "c1",
  address: { ip: "10.0.0.1", host: "shop-0-0.shop-instances.retail.svc" },
  credentials: { certificate: "c", key: "k", authority: "a" },
};

export class PlayedAccounts {
  readonly kube = new FakeKube();
  readonly agents = new FakeAgents();
  readonly rules: DeclaredRules = { user: () => [], database: () => [] };
  controller!: DeclaredObjects;
  now = new Date("2026-11-21T12:00:00Z");
  private uids = 0;

  constructor() {
    this.kube.put(sample({}, { annotations: { "porpoise.dev/initialised": "true" } }));
    this.startAnew();
  }

  /** Replaces the controller, which discards its in-memory state. */
  startAnew(): void {
    const { kube, agents, rules } = this;
    this.controller = new DeclaredObjects({
      kube,
      agents,
      settings,
      rules,
      now: () => this.now,
      readCluster: (namespace, name) =>
        kube.get({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", namespace, name }) as Promise<never>,
    });
    void this.controller.stop(); // Tests trigger each reconcile explicitly.
    this.controller.places.note("retail/shop", {
      leader: LEADER,
      authority: "CA",
      host: "shop.retail.svc.cluster.local",
      port: 3306,
    });
  }

  /** Simulates `kubectl apply`. */
  put(kind: Declared["kind"], name: string, spec: object, more: Partial<Declared["metadata"]> = {}): void {
    const uid = `u${(this.uids += 1)}`;
    const metadata = { name, namespace: "retail", uid, generation: 1, finalizers: [FINALIZER] };
    const object = { apiVersion: "porpoise.dev/v1", kind, metadata: { ...metadata, ...more }, spec };
    this.kube.put(object);
  }

  user(name: string, spec: Omit<MySQLUserSpec, "cluster"> = {}, more = {}): void {
    this.put("MySQLUser", name, { cluster: "shop", ...spec }, more);
  }

  database(name: string, spec: Omit<MySQLDatabaseSpec, "cluster"> = {}, more = {}): void {
    this.put("MySQLDatabase", name, { cluster: "shop", ...spec }, more);
  }

  /** Delivers watch events for all objects, then reconciles. */
  async look(times = 2): Promise<void> {
    for (let at = 0; at < times; at += 1) {
      for (const kind of ["MySQLUser", "MySQLDatabase", "Secret"])
        this.kube.all(kind).forEach((one) => this.controller.note(one));
      await this.controller.look("retail/shop");
    }
  }

  find(what: string): Declared {
    return this.kube.find<Declared>(what)!;
  }

  /** Returns "<phase>: <message of the Ready condition>". */
  said(what: string): string {
    const { phase = "", conditions = [] } = this.find(what)?.status ?? {};
    return `${phase}: ${conditions.find(({ type }) => type === "Ready")?.message ?? ""}`;
  }

  /** Returns a Secret's decoded values. */
  secret(name: string): Record<string, string> {
    const { data = {} } = this.kube.find<Secret>(`Secret retail/${name}`)!;
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(value, "base64").toString()]),
    );
  }

  /** Returns the password hashes that were sent to the primary for a user. */
  hashes(owner = "retail/api"): readonly string[] {
    return this.agents.wantedAccounts?.users.find((one) => one.owner === owner)?.hashes ?? [];
  }
}
