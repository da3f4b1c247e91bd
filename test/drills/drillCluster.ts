/** The cluster that the drills use, and how its alerts are told apart from those of other clusters. */

export type InstanceCount = 1 | 3;

export const USES_GROUP = process.env["TOPOLOGY"] === "group";

/** The runbooks use this name in their commands. */
export const DRILL_CLUSTER_NAME = "shop";

export function parseAlertKey(key: string): { readonly alert: string; readonly cluster: string } {
  const [alert = "", cluster = DRILL_CLUSTER_NAME] = key.split("@");
  return { alert, cluster };
}

export const formatAlertKey = (alert: string, cluster = DRILL_CLUSTER_NAME): string =>
  cluster === DRILL_CLUSTER_NAME ? alert : `${alert}@${cluster}`;

/** Small instances that hold no election merely because several drills share the CPU. */
export const BASE_SPEC = {
  monitoring: {},
  resources: { requests: { cpu: "20m", memory: "1Gi" } },
  storage: { size: "1Gi" },
  config: { innodb_buffer_pool_size: "128M", innodb_redo_log_capacity: "64M" },
  failover: { heartbeat: "500ms", electionTimeout: "5s" },
} as const;
