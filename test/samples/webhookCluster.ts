/** A MySQLCluster fixture for webhook tests, and helpers that run rules on it. */
import { API_VERSION } from "../../api/kinds/names";
import type {
  MySQLCluster,
  MySQLClusterSpec,
  MySQLClusterStatus,
  NamespacedMetadata,
} from "../../api/kinds/mysqlcluster";
import { formatValidationProblem, type ValidationProblem } from "../../api/kinds/problem";
import type { ClusterAdmissionFacts, ClusterAdmissionRule } from "../../webhooks/mysqlcluster/rule";

interface Sample {
  readonly metadata?: Partial<NamespacedMetadata>;
  readonly status?: MySQLClusterStatus;
}

/** Builds cluster shop in namespace retail. */
export function buildShopCluster(
  spec: MySQLClusterSpec = {},
  { metadata, status }: Sample = {},
): MySQLCluster {
  return {
    apiVersion: API_VERSION,
    kind: "MySQLCluster",
    metadata: { name: "shop", namespace: "retail", ...metadata },
    spec,
    ...(status && { status }),
  };
}

export const buildWaivedCluster = (spec: MySQLClusterSpec, waiver: string): MySQLCluster =>
  buildShopCluster(spec, { metadata: { annotations: { "porpoise.dev/allow": waiver } } });

export interface ValidationCase {
  readonly name: string;
  readonly next: MySQLCluster;
  readonly previous?: MySQLCluster;
  readonly facts?: ClusterAdmissionFacts;
  readonly expectedMessages: string[];
}

/** Returns the rule's messages for the creation of cluster shop, or for a change from `previous`. */
export const runRule = (
  rule: ClusterAdmissionRule,
  spec: MySQLClusterSpec,
  previous?: MySQLClusterSpec,
  facts: ClusterAdmissionFacts = {},
): string[] =>
  rule({ next: buildShopCluster(spec), previous: previous && buildShopCluster(previous), facts }).map(
    formatValidationProblem,
  );

export const formatErrors = (problems: readonly ValidationProblem[]): string[] =>
  problems.filter(({ severity }) => severity === "error").map(formatValidationProblem);
