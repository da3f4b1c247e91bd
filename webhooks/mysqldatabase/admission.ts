import { listPrivilegedDatabaseRequests } from "../../api/mysql/crossNamespacePolicy";
import { getDatabaseName, type MySQLDatabase } from "../../api/kinds/mysqldatabase";
import { createPlanEntry, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { createAdmissionHandlers, type AdmissionChange, type AdmissionRule } from "../common/admission";
import {
  restrictToAllowedNamespaces,
  warnMissingCluster,
  readReferencedCluster,
  listSiblingResources,
  validateNamespaceAllowed,
  type ReferencedClusterFacts,
} from "../common/cluster";
import { validateCharacterSet } from "../common/characterSets";
import { findNewProblems } from "../common/newProblems";
import { createCrossNamespaceRule } from "../common/crossNamespace";
import { validateSingleOwner } from "../common/owner";
import { deferUntilPromotion, describeReplicatedDeletion } from "../common/replicatedPlan";

export interface DatabaseAdmissionFacts extends ReferencedClusterFacts {
  /** Other databases of the same cluster. */
  readonly siblings?: readonly MySQLDatabase[];
}

/** Messages are shown in this order. */
export const DATABASE_ADMISSION_RULES: readonly AdmissionRule<MySQLDatabase, DatabaseAdmissionFacts>[] = [
  validateNamespaceAllowed,
  validateName,
  validateDatabaseOwner,
  createCrossNamespaceRule(listPrivilegedDatabaseRequests, isReady),
  warnMissingCluster,
  validateEncrypted,
];

/** The controller calls this to validate again. `others` are older resources for the same database. */
export function validateDatabase(
  next: MySQLDatabase,
  cluster: ReferencedClusterFacts["cluster"],
  others: readonly MySQLDatabase[],
): ValidationProblem[] {
  return DATABASE_ADMISSION_RULES.flatMap((rule) => rule({ next, facts: { cluster, siblings: others } }));
}

/** Tables cannot be encrypted without a keyring. */
function validateEncrypted({
  next: { spec },
  facts,
}: AdmissionChange<MySQLDatabase, DatabaseAdmissionFacts>): ValidationProblem[] {
  const { cluster } = facts;
  if (spec.encrypted !== true || !cluster || cluster.spec?.encryption !== undefined) return [];
  const problem = `cluster ${cluster.metadata.name} has no spec.encryption`;
  return [
    rejectField(["spec", "encrypted"], problem, {
      got: true,
      remedy: "Remove it, or use an encrypted cluster.",
    }),
  ];
}

/**
 * Rejects system databases. The schema checks this first, and the controller repeats it through this rule.
 */
function validateName({ next }: AdmissionChange<MySQLDatabase, DatabaseAdmissionFacts>): ValidationProblem[] {
  const got = getDatabaseName(next);
  if (!isReservedDatabase(got)) return [];
  const remedy = "Avoid mysql, sys, information_schema, performance_schema and porpoise*.";
  return [rejectField(["spec", "name"], "the name is reserved", { got, remedy })];
}

function validateDatabaseOwner({
  next,
  previous,
  facts,
}: AdmissionChange<MySQLDatabase, DatabaseAdmissionFacts>): ValidationProblem[] {
  const listClaims = (one: MySQLDatabase): string[] => [getDatabaseName(one)];
  return validateSingleOwner({
    next,
    ...(previous && { previous }),
    siblings: facts.siblings ?? [],
    listClaims,
  });
}

function isReady({ status }: MySQLDatabase): boolean {
  return status?.phase === "Ready";
}

export function describeDatabaseDeletion(database: MySQLDatabase): ValidationProblem[] {
  const replicated = describeReplicatedDeletion(database, `database ${getDatabaseName(database)}`);
  if (replicated) return replicated;
  if (database.spec.deletionPolicy === "delete") return describeDrop(database);
  return [
    createPlanEntry([], `delete: only this resource; database ${getDatabaseName(database)} is kept in MySQL`),
  ];
}

function describeDatabaseChange({
  next,
  previous,
}: AdmissionChange<MySQLDatabase, DatabaseAdmissionFacts>): ValidationProblem[] {
  const isDropped = next.spec.ensure === "absent" && previous?.spec.ensure !== "absent";
  if (isDropped) return describeDrop(next);
  const { charset, collation = charset } = next.spec;
  const isChanged = previous && collation !== (previous.spec.collation ?? previous.spec.charset);
  return isChanged && collation !== undefined
    ? [createPlanEntry(["spec"], `online: new tables use ${collation}; existing tables are not converted`)]
    : [];
}

/** A failed resource may not own its database: it may have failed because the database already existed. */
function describeDrop(database: MySQLDatabase): ValidationProblem[] {
  const condition = database.status?.phase === "Failed" ? ", if this resource created it" : "";
  return [
    createPlanEntry([], `delete: database ${getDatabaseName(database)} with all its tables${condition}`),
  ];
}

export const databaseAdmission = createAdmissionHandlers(
  restrictToAllowedNamespaces<MySQLDatabase, DatabaseAdmissionFacts>({
    hasFinalizer: true,
    isOneOff: false,
    rules: [
      ...DATABASE_ADMISSION_RULES,
      (change) => findNewProblems(({ spec }) => validateCharacterSet(["spec"], spec), change),
      (change) => deferUntilPromotion(change.previous ?? {}, describeDatabaseChange(change)),
    ],
    readFacts: async ({ next }, reader) => {
      const cluster = await readReferencedCluster(next, reader);
      return { cluster, siblings: (await listSiblingResources(next, cluster, reader)).items };
    },
    reviewDeletion: async (database) => describeDatabaseDeletion(database),
  }),
);
