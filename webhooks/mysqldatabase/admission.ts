/** Admission rules for MySQLDatabase. */
import { favoursOfDatabase } from "../../api/mysql/guests";
import { databaseName, type MySQLDatabase } from "../../api/kinds/mysqldatabase";
import { plan, refuse, type Problem } from "../../api/kinds/problem";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { admissionOf, type Change, type Rule } from "../common/admission";
import {
  admittedOnly,
  adviseCluster,
  readCluster,
  readSiblings,
  validateAdmitted,
  type ClusterFacts,
} from "../common/cluster";
import { validateGuest } from "../common/guests";
import { validateOwner } from "../common/owner";

export interface DatabaseFacts extends ClusterFacts {
  /** Other databases of the same cluster. */
  readonly siblings?: readonly MySQLDatabase[];
}

/** Messages are shown in this order. */
export const RULES: readonly Rule<MySQLDatabase, DatabaseFacts>[] = [
  validateAdmitted,
  validateName,
  validateDatabaseOwner,
  validateGuest(favoursOfDatabase, isReady),
  adviseCluster,
  validateEncrypted,
];

/** The controller calls this to validate again. `others` are older resources for the same database. */
export function validateDatabase(
  next: MySQLDatabase,
  cluster: ClusterFacts["cluster"],
  others: readonly MySQLDatabase[],
): Problem[] {
  return RULES.flatMap((rule) => rule({ next, facts: { cluster, siblings: others } }));
}

/** Tables cannot be encrypted without a keyring. */
function validateEncrypted({ next: { spec }, facts }: Change<MySQLDatabase, DatabaseFacts>): Problem[] {
  const { cluster } = facts;
  if (spec.encrypted !== true || !cluster || cluster.spec?.encryption !== undefined) return [];
  const what = `cluster ${cluster.metadata.name} has no spec.encryption`;
  return [
    refuse(["spec", "encrypted"], what, { got: true, remedy: "Remove it, or use an encrypted cluster." }),
  ];
}

/**
 * Rejects system databases. The schema checks this first, and the controller repeats it through this rule.
 */
function validateName({ next }: Change<MySQLDatabase, DatabaseFacts>): Problem[] {
  const got = databaseName(next);
  if (!isReservedDatabase(got)) return [];
  const remedy = "Avoid mysql, sys, information_schema, performance_schema and porpoise*.";
  return [refuse(["spec", "name"], "the name is reserved", { got, remedy })];
}

function validateDatabaseOwner({ next, previous, facts }: Change<MySQLDatabase, DatabaseFacts>): Problem[] {
  const claims = (one: MySQLDatabase): string[] => [databaseName(one)];
  return validateOwner({ next, ...(previous && { previous }), siblings: facts.siblings ?? [], claims });
}

function isReady({ status }: MySQLDatabase): boolean {
  return status?.phase === "Ready";
}

export function planDeletion(database: MySQLDatabase): Problem[] {
  if (database.spec.deletionPolicy === "delete") return dropped(database);
  return [plan([], `delete: only this resource; database ${databaseName(database)} is kept in MySQL`)];
}

function planChange({ next, previous }: Change<MySQLDatabase, DatabaseFacts>): Problem[] {
  const isDropped = next.spec.ensure === "absent" && previous?.spec.ensure !== "absent";
  return isDropped ? dropped(next) : [];
}

/** A failed resource may not own its database: it may have failed because the database already existed. */
function dropped(database: MySQLDatabase): Problem[] {
  const whose = database.status?.phase === "Failed" ? ", if this resource created it" : "";
  return [plan([], `delete: database ${databaseName(database)} with all its tables${whose}`)];
}

export const admission = admissionOf(
  admittedOnly<MySQLDatabase, DatabaseFacts>({
    hasFinalizer: true,
    isAct: false,
    rules: [...RULES, planChange],
    readFacts: async ({ next }, reader) => {
      const cluster = await readCluster(next, reader);
      return { cluster, siblings: (await readSiblings(next, cluster, reader)).found };
    },
    deletion: async (database) => planDeletion(database),
  }),
);
