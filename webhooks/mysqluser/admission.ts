/** Admission handlers for MySQLUser. */
import { favoursOfUser } from "../../api/mysql/guests";
import type { MySQLUser } from "../../api/kinds/mysqluser";
import type { Problem } from "../../api/kinds/problem";
import { admissionOf, type Rule } from "../common/admission";
import {
  admittedOnly,
  adviseCluster,
  readCluster,
  readSiblings,
  validateAdmitted,
  type ClusterFacts,
} from "../common/cluster";
import { validateGuest } from "../common/guests";
import { isInMysql, validateName, validateUserOwner } from "./account";
import type { UserFacts } from "./facts";
import { validateGrants } from "./grants";
import { planChange, planDeletion } from "./plan";

/** Messages are shown in this order. */
export const RULES: readonly Rule<MySQLUser, UserFacts>[] = [
  validateAdmitted,
  validateName,
  validateUserOwner,
  validateGrants,
  validateGuest(favoursOfUser, isInMysql),
  adviseCluster,
];

/** The controller calls this to validate again. `others` are older resources with the same account name. */
export function validateUser(
  next: MySQLUser,
  cluster: ClusterFacts["cluster"],
  others: readonly MySQLUser[],
): Problem[] {
  return RULES.flatMap((rule) => rule({ next, facts: { cluster, siblings: others } }));
}

export const admission = admissionOf(
  admittedOnly<MySQLUser, UserFacts>({
    hasFinalizer: true,
    isAct: false,
    rules: [...RULES, planChange],
    readFacts: async ({ next }, reader) => {
      const cluster = await readCluster(next, reader);
      return { cluster, siblings: (await readSiblings(next, cluster, reader)).found };
    },
    deletion: async (user) => planDeletion(user),
  }),
);
