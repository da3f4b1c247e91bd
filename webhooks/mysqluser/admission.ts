import { listPrivilegedUserRequests } from "../../api/mysql/crossNamespacePolicy";
import type { MySQLUser } from "../../api/kinds/mysqluser";
import type { ValidationProblem } from "../../api/kinds/problem";
import { createAdmissionHandlers, type AdmissionRule } from "../common/admission";
import {
  restrictToAllowedNamespaces,
  warnMissingCluster,
  readReferencedCluster,
  listSiblingResources,
  validateNamespaceAllowed,
  type ReferencedClusterFacts,
} from "../common/cluster";
import { createCrossNamespaceRule } from "../common/crossNamespace";
import { findNewProblems } from "../common/newProblems";
import {
  hasCreatedAccount,
  readTakenGatewayService,
  rejectCertificateBehindGateway,
  rejectHostsBehindProxy,
  rejectLimitsBehindGateway,
  rejectReservedAccountNames,
  rejectTakenGatewayService,
  validateAccountOwnership,
  warnUnintendedAccess,
} from "./account";
import type { UserAdmissionFacts } from "./facts";
import { validateGrants } from "./grants";
import { describeUserChange, describeUserDeletion } from "./plan";
import { warnIneffectiveGrants } from "./grantAdvice";
import { warnUnmatchableHosts } from "./hosts";

/** Messages are shown in this order. */
export const USER_ADMISSION_RULES: readonly AdmissionRule<MySQLUser, UserAdmissionFacts>[] = [
  validateNamespaceAllowed,
  rejectReservedAccountNames,
  validateAccountOwnership,
  validateGrants,
  createCrossNamespaceRule(listPrivilegedUserRequests, hasCreatedAccount),
  warnMissingCluster,
  (change) => findNewProblems((user) => rejectHostsBehindProxy(user, change.facts.cluster), change),
];

/** The controller calls this to validate again. `others` are older resources with the same account name. */
export function validateUser(
  next: MySQLUser,
  cluster: ReferencedClusterFacts["cluster"],
  others: readonly MySQLUser[],
): ValidationProblem[] {
  return USER_ADMISSION_RULES.flatMap((rule) => rule({ next, facts: { cluster, siblings: others } }));
}

/** Advice on a forbidden grant would recommend something that is forbidden too. */
const adviseOnGrants: AdmissionRule<MySQLUser, UserAdmissionFacts> = (change) =>
  validateGrants(change).length > 0
    ? []
    : findNewProblems(({ spec }) => warnIneffectiveGrants(spec, change.facts.cluster?.spec?.version), change);

export const userAdmission = createAdmissionHandlers(
  restrictToAllowedNamespaces<MySQLUser, UserAdmissionFacts>({
    hasFinalizer: true,
    isOneOff: false,
    rules: [
      ...USER_ADMISSION_RULES,
      (change) =>
        findNewProblems((user) => rejectCertificateBehindGateway(user, change.facts.cluster), change),
      (change) => findNewProblems((user) => rejectLimitsBehindGateway(user, change.facts.cluster), change),
      (change) => findNewProblems((user) => rejectTakenGatewayService(user, change.facts), change),
      (change) => findNewProblems(warnUnintendedAccess, change),
      adviseOnGrants,
      (change) => findNewProblems(({ spec }) => warnUnmatchableHosts(spec, change.facts.cluster), change),
      describeUserChange,
    ],
    readFacts: async ({ next }, reader) => {
      const cluster = await readReferencedCluster(next, reader);
      const [{ items: siblings }, takenService] = await Promise.all([
        listSiblingResources(next, cluster, reader),
        readTakenGatewayService(next, cluster, reader),
      ]);
      return { cluster, siblings, takenService };
    },
    reviewDeletion: async (user) => describeUserDeletion(user),
  }),
);
