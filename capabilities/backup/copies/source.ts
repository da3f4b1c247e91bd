/** Chooses the member to back up from the statuses that the members report. Pure. */
import { MYSQL_PORT } from "../../../api/wire/agent";
import type { MySQLBackupSpec } from "../../../api/kinds/mysqlbackup";
import { names } from "../../../api/kinds/names";
import { lagMaxMs, type Cluster } from "../../cluster/cluster";
import { doing, type ObservedInstance } from "../../cluster/instance";
import { isOpen } from "../../cluster/members/leadership";

export interface Source {
  readonly name: string;
  /** The pod's UID. A replacement pod with the same name is a different source. */
  readonly pod: string;
  readonly serves: "replica" | "primary";
  /** The port on which mysqld accepts connections from the cluster's own pods. */
  readonly port: number;
}

export type Choice = Source | { readonly waitsFor: string };

/**
 * Chooses the healthy replica with the least lag. The primary is used only on request or when no other member
 * holds data. `from` is "replica", "primary" or an ordinal.
 */
export function chooseSource(
  cluster: Cluster,
  instances: readonly ObservedInstance[],
  from: MySQLBackupSpec["from"],
): Choice {
  const members = instances.filter(({ wanted, kind }) => wanted && kind !== "witness");
  const copying = members.find(({ member }) => member?.mysqld === "cloning");
  // A server can donate only one clone at a time, and a member without data takes priority.
  if (copying) return { waitsFor: `${copying.name} to finish cloning` };
  const asked = String(from ?? cluster.spec.backup?.from ?? "replica");
  if (asked === "primary") return only(members.find(isPrimary), "a writable primary");
  if (asked !== "replica") return named(members, names.instance(cluster.metadata.name, Number(asked)));
  const others = members.filter((one) => !isPrimary(one));
  if (members.length === 1) return only(members.find(isPrimary), "a writable primary");
  const [best] = others
    .filter((one) => faultOf(one, lagMaxMs(cluster)) === undefined)
    .sort((a, b) => Number(a.kind === "learner") - Number(b.kind === "learner") || lagOf(a) - lagOf(b));
  if (best) return sourceOf(best);
  const each = others
    .map((one) => `${one.name} ${faultOf(one, lagMaxMs(cluster)) ?? "is healthy"}`)
    .join("; ");
  return { waitsFor: `a healthy replica (${each}). To back up the primary instead, use spec.from: primary` };
}

/** Returns the named member as a source, or undefined if it is not healthy. */
export function sameSource(instances: readonly ObservedInstance[], name: string): Source | undefined {
  const found = instances.find((one) => one.name === name);
  if (!found || (!isPrimary(found) && faultOf(found, Infinity) !== undefined)) return undefined;
  return sourceOf(found);
}

const isPrimary = ({ member }: ObservedInstance): boolean => isOpen(member);
const lagOf = ({ member }: ObservedInstance): number => member?.lagMs ?? 0;

function named(members: readonly ObservedInstance[], name: string): Choice {
  const found = members.find((one) => one.name === name);
  if (!found) return { waitsFor: `${name}, which does not exist` };
  const fault = isPrimary(found) ? undefined : faultOf(found, Infinity);
  return fault === undefined ? sourceOf(found) : { waitsFor: `${name}, which ${fault}` };
}

const only = (member: ObservedInstance | undefined, waitsFor: string): Choice =>
  member ? sourceOf(member) : { waitsFor };

function sourceOf(instance: ObservedInstance): Source {
  const { name, pod, member } = instance;
  const port = member?.ports?.members ?? MYSQL_PORT;
  return { name, pod: pod?.uid ?? "", serves: isPrimary(instance) ? "primary" : "replica", port };
}

/** Returns why a member cannot be backed up, as text that follows its name, or undefined if it can. */
function faultOf(instance: ObservedInstance, maxLagMs: number): string | undefined {
  const { member, pod } = instance;
  if (pod?.terminating === true) return "is terminating";
  if (!member) return `is not responding (${doing(instance)})`;
  if (member.errant !== "") return "has errant transactions";
  if (member.delayMs !== undefined) return "is a delayed replica";
  if (member.mysqld !== "running" || !member.ready) return `is not ready (${doing(instance)})`;
  return lagOf(instance) > maxLagMs ? "is lagging" : undefined;
}
