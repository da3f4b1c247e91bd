/** Reports the progress of a cluster that is being created or started. */
import type { Cluster } from "../../cluster/cluster";
import { doing, type ObservedInstance } from "../../cluster/instance";
import type { Members } from "../../cluster/members/members";

/** A new cluster accepts writes shortly before its application can log in. */
export const hasNoAccounts = ({ status }: Cluster, { writer }: Members): boolean =>
  status?.phase === "Creating" && writer?.accountsDue === true;

export function progress(instances: readonly ObservedInstance[]): string {
  return instances.map((instance) => `${instance.name}: ${doing(instance)}`).join("; ");
}
