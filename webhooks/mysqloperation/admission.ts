import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import type { ValidationProblem } from "../../api/kinds/problem";
import { createAdmissionHandlers, type AdmissionDefinition } from "../common/admission";
import { restrictToAllowedNamespaces } from "../common/cluster";
import { mergePolicyProblems, reviewOperationPolicy } from "../policy/review";
import { isNewOperation, readOperationAdmissionFacts, type OperationAdmissionFacts } from "./facts";
import { reviewOperation } from "./validate";

type Facts = OperationAdmissionFacts & { readonly policyProblems?: readonly ValidationProblem[] };

const unrestricted: AdmissionDefinition<MySQLOperation, Facts> = {
  hasFinalizer: false,
  isOneOff: true,
  rules: [
    ({ next, previous, facts }) =>
      mergePolicyProblems(facts.policyProblems ?? [], reviewOperation(next, previous, facts)),
  ],
  readFacts: async (change, reader) => {
    const [facts, policyProblems] = await Promise.all([
      readOperationAdmissionFacts(change, reader),
      change.previous ? [] : reviewOperationPolicy(change.next, reader),
    ]);
    return { ...facts, policyProblems };
  },
};
const restricted = restrictToAllowedNamespaces(unrestricted);

/** An existing operation can be cancelled even if the cluster no longer allows its namespace. */
export const operationAdmission = createAdmissionHandlers<MySQLOperation, Facts>({
  ...restricted,
  rules: [
    (change) => (isNewOperation(change) ? restricted : unrestricted).rules.flatMap((rule) => rule(change)),
  ],
});
