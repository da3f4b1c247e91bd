/** The admission rules of one operation type, all of which are optional. rulesByType.ts lists the types. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { refuse, type Problem } from "../../api/kinds/problem";
import type { KnownCluster, OperationChange } from "./facts";

export interface TypeRules {
  /** The type supports `spec.force`. */
  readonly takesForce?: true;
  /** Validates the cluster's state. By default, the cluster must not be stopped. */
  ofCluster?(cluster: MySQLCluster, act: MySQLOperation): readonly Problem[];
  /** Validates the type-specific block of the spec. */
  ofBlock?(change: OperationChange): readonly Problem[];
  /** Returns the lines of the plan. */
  plan?(act: MySQLOperation, known: KnownCluster): readonly string[];
}

/** Builds the error for an operation that cannot run on this cluster at all. */
export const refuseType = ({ spec }: MySQLOperation, what: string, remedy: string): Problem =>
  refuse(["spec", "type"], what, { got: spec.type, remedy });

export const refuseStopped = ({ metadata, spec }: MySQLCluster, act: MySQLOperation): readonly Problem[] =>
  spec.stopped === true ? [refuseType(act, `${metadata.name} is stopped`, "Start it first.")] : [];
