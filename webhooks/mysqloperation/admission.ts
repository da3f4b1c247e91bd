/** Admission handlers for MySQLOperation. */
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { createAdmissionHandlers, type AdmissionDefinition } from "../common/admission";
import { restrictToAllowedNamespaces } from "../common/cluster";
import { isNewOperation, readOperationAdmissionFacts, type OperationAdmissionFacts } from "./facts";
import { reviewOperation } from "./validate";

const unrestricted: AdmissionDefinition<MySQLOperation, OperationAdmissionFacts> = {
  hasFinalizer: false,
  isAct: true,
  rules: [({ next, previous, facts }) => reviewOperation(next, previous, facts)],
  readFacts: readOperationAdmissionFacts,
};
const restricted = restrictToAllowedNamespaces(unrestricted);

/** An existing operation can be cancelled even if the cluster no longer allows its namespace. */
export const operationAdmission = createAdmissionHandlers<MySQLOperation, OperationAdmissionFacts>({
  ...restricted,
  rules: [
    (change) => (isNewOperation(change) ? restricted : unrestricted).rules.flatMap((rule) => rule(change)),
  ],
});
