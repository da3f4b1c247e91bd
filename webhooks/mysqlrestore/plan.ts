/** Describes what an in-place restore will do. */
import { firstData } from "../../api/plan/firstData";
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { advise, plan, type Problem } from "../../api/kinds/problem";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import type { Change } from "../common/admission";
import { clusterName } from "../common/cluster";
import type { RestoreFacts } from "./facts";

/** Describes, on creation, which data is restored and which is set aside. */
export function planExchange({ next, previous, facts }: Change<MySQLRestore, RestoreFacts>): Problem[] {
  const { databases } = next.spec;
  if (previous !== undefined) return [];
  if (databases === undefined) return planWhole(next, facts);
  if (databases.some(isReservedDatabase)) return [];
  const restored = `${databases.length === 1 ? "database" : "databases"} ${databases.join(", ")}`;
  const message = `restore: ${restored} in cluster ${clusterName(next)}; the current data is set aside until you accept or revert; other databases are not affected`;
  return [plan(["spec", "databases"], message)];
}

function planWhole(next: MySQLRestore, { backup }: RestoreFacts): Problem[] {
  const name = clusterName(next);
  if (next.spec.followed === true)
    return [
      plan(
        ["spec"],
        `restore: the data of ${name} is replaced with a copy of its source cluster; reads pause for a few seconds`,
      ),
    ];
  const { what } = firstData({ name, restore: next.spec, backups: backup ? [backup] : [] });
  const aside = "the current data is set aside until you accept or revert";
  return [
    plan(
      ["spec"],
      `restore: the data of ${name} is replaced with ${what}; ${aside}; clients are interrupted for a few seconds`,
    ),
  ];
}

/** Clusters often have similarly named backups, so a typo can select another cluster's. */
export function adviseOrigin({ next, facts: { backup } }: Change<MySQLRestore, RestoreFacts>): Problem[] {
  if (!backup || backup.spec.cluster === next.spec.cluster) return [];
  const what = `${backup.metadata.name} is a backup of cluster ${backup.spec.cluster}, not of ${clusterName(next)}.`;
  return [advise(["spec", "backup"], what)];
}

/** Describes the effect of accepting or reverting the restore. */
export function planRestore({ next, previous }: Change<MySQLRestore, RestoreFacts>): Problem[] {
  const { conclude } = next.spec;
  const { phase, instance = "" } = next.status ?? {};
  if (phase !== "AwaitingConclusion" || conclude === undefined) return [];
  if (conclude === previous?.spec.conclude) return [];
  const { databases } = next.spec;
  const whole = databases === undefined ? clusterName(next) : databases.join(", ");
  const since = `everything written to ${whole} since the restore is lost`;
  const where = databases === undefined ? `, on ${instance}` : ` of ${whole}`;
  const what =
    conclude === "accept"
      ? `delete: the data from before the restore${where}`
      : `revert: the data from before the restore is reinstated; ${since}`;
  return [plan(["spec", "conclude"], what)];
}

/** Deleting an unconcluded restore orphans the previous data, so the plan says where it remains. */
export function planDeletion({ metadata, spec, status }: MySQLRestore): Problem[] {
  if (status?.phase !== "AwaitingConclusion") return [];
  const { instance = "" } = status;
  const where = spec.databases === undefined ? `on ${instance}` : "in separate databases";
  return [
    plan(
      [],
      `delete: ${metadata.name}; the restored data stays in use, and the previous data remains ${where}`,
    ),
  ];
}
