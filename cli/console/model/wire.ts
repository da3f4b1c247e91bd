/** Types exchanged between the console's server and its page. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { Statements } from "../../../api/wire/statements";
import type { Facts, Seen } from "../../plugin/status/facts";

export interface Overview {
  readonly nowMs: number;
  /** The namespace shown. If absent, all namespaces are shown. */
  readonly namespace?: string;
  /** The default namespace for a new cluster. */
  readonly home: string;
  /** Explains why only one namespace is shown. */
  readonly narrowed?: string;
  readonly clusters: Seen<MySQLCluster>;
}

export interface Surroundings {
  readonly context: string;
}

export type ClusterFacts = Facts;

export interface LiveMember {
  readonly name: string;
  readonly role?: string;
  /** The total number of transactions that the member has executed. */
  readonly commits?: number;
  /** The number and total duration of waits for a replica's acknowledgement since mysqld started. */
  readonly waits?: { readonly count: number; readonly seconds: number };
  readonly lagMs?: number;
  readonly disk?: { readonly freeBytes: number; readonly totalBytes: number };
}

export interface Live {
  readonly atMs: number;
  readonly members: readonly LiveMember[];
  /** Explains why some metrics are missing or were taken from the cluster status. */
  readonly narrowed?: string;
}

/** The most expensive queries on the primary. */
export interface Dearest extends Statements {
  readonly nowMs: number;
}

/** The response to any failed request. `refused` is the error message. */
export interface Refused {
  readonly refused: string;
  /** True if the request failed because of a missing permission. */
  readonly forbidden: boolean;
}

/** The page's static files, keyed by request path. */
export type PageFiles = Readonly<
  Record<string, { readonly type: string; readonly text: string } | undefined>
>;
