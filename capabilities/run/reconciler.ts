/**
 * One step of a cluster's reconcile. A capability lists its reconcilers in its index.ts, and
 * reconcilerOrder.ts declares the dependencies between them.
 */
import type { ClusterEvent } from "../../api/kinds/events";
import type { Right } from "../../api/kinds/rights";
import type { ServiceLine } from "../../api/plan/services";
import type { Cluster } from "../cluster/cluster";
import type { Settings } from "../cluster/settings";
import type { Log } from "../../kube/log";
import type { Context } from "./context";
import type { Observed } from "./observed";
import type { Facts, Finding, Status } from "./status/facts";
import type { Kube } from "../../kube/port";
import type { ReconcilerName } from "./reconcilerOrder";

export interface Reconciler {
  /** The label in metrics and logs. */
  readonly name: ReconcilerName;
  /** The required permissions, from which the controller's RBAC rules are generated. */
  readonly rights?: readonly Right[];
  /** The Services that the reconciler creates, as rows of the table that certificates and admission use. */
  readonly serves?: readonly ServiceLine[];
  /**
   * The MySQL pods depend on this reconciler's objects, so none is created or restarted while it fails.
   * Failures of other reconcilers do not block the pods.
   */
  readonly podsDependOnIt?: true;
  /**
   * The reconciler also runs while the cluster is paused or its spec is rejected, because the cluster would
   * eventually stop working without it.
   */
  readonly alsoWhileHeld?: true;
  /** Restricts the reconciler to running or stopped clusters. By default it runs for both. */
  readonly only?: "running" | "stopped";
  /** Applies the reconciler's objects and returns its observations. Must be idempotent. */
  reconcile(context: Context): Promise<Partial<Observed>>;
  /** If several reconcilers report the same condition, the first unhealthy finding wins. */
  conditions?(facts: Facts): readonly Finding[];
  /** Returns the reconciler's part of the status. */
  status?(facts: Facts): Partial<Status>;
  /** Returns the events for a status change. */
  events?(change: Change): readonly ClusterEvent[];
  /** Returns the delay before the next reconcile, or undefined if the watches are sufficient. */
  comeAgainMs?(after: Status, observed: Partial<Observed>): number | undefined;
  /**
   * Called when the cluster is not being reconciled, so that pending requests can report why. Returns the
   * delay in ms before the next call, or undefined if no request is waiting.
   */
  hold?(held: HeldCluster, ports: HoldPorts): Promise<number | undefined>;
}

export interface Change {
  readonly before: Status | undefined;
  readonly after: Status;
  readonly observed: Partial<Observed>;
}

/** The dependencies of `Reconciler.hold`. */
export interface HoldPorts {
  readonly kube: Kube;
  readonly settings: Settings;
  readonly log?: Log;
}

/** A cluster that is not being reconciled, because it is paused, rejected, deleted or missing. */
export interface HeldCluster {
  /** "namespace/name" */
  readonly key: string;
  /** Absent if the cluster does not exist. */
  readonly cluster?: Cluster;
  /** A noun phrase that follows "Waiting for". Absent if reconciliation will never resume. */
  readonly waitsFor?: string;
  readonly now: Date;
}
