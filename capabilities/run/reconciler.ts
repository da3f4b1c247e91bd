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
  /** Its label in metrics and logs. */
  readonly name: ReconcilerName;
  /**
   * The permissions that it needs. The controller's RBAC rules are generated from them.
   */
  readonly rights?: readonly Right[];
  /** The Services that it makes: lines of the table by which certificates and admission go. */
  readonly serves?: readonly ServiceLine[];
  /**
   * MySQL's pods run on what it makes: while it fails, none is made or restarted. No other failure holds them
   * up.
   */
  readonly podsDependOnIt?: true;
  /**
   * It is also run while the cluster is paused or its spec refused: without it, what runs would stop months
   * later.
   */
  readonly alsoWhileHeld?: true;
  /** Of clusters that are to run, or of those that are to have no pods; absent = of both. */
  readonly only?: "running" | "stopped";
  /** Applies what it owns. @returns what it found; called again at any time, it does the same */
  reconcile(context: Context): Promise<Partial<Observed>>;
  /** Its conditions. Of several findings about one condition the first that is bad counts. */
  conditions?(facts: Facts): readonly Finding[];
  /** Its part of the status. */
  status?(facts: Facts): Partial<Status>;
  /** What is worth an event, once. */
  events?(change: Change): readonly ClusterEvent[];
  /**
   * How soon the cluster should be looked at again, ms; undefined = it waits for nothing that no watch tells.
   */
  comeAgainMs?(after: Status, observed: Partial<Observed>): number | undefined;
  /**
   * Nothing is done with the cluster now; what was asked of it here is told so. @returns how soon to ask
   * again, ms; undefined = nothing waits
   */
  hold?(held: HeldCluster, ports: HoldPorts): Promise<number | undefined>;
}

/** What a run changed. */
export interface Change {
  readonly before: Status | undefined;
  readonly after: Status;
  readonly observed: Partial<Observed>;
}

/** What a feature writes with outside of a run. */
export interface HoldPorts {
  readonly kube: Kube;
  readonly settings: Settings;
  readonly log?: Log;
}

/** A cluster with which nothing is done. */
export interface HeldCluster {
  /** "namespace/name" */
  readonly key: string;
  /** Absent = there is none of this name. */
  readonly cluster?: Cluster;
  /** What has to happen first, as the end of a sentence "waits for"; absent = it will never come about. */
  readonly waitsFor?: string;
  readonly now: Date;
}
