/** Admission handlers for MySQLOperation. */
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { admissionOf, type KindRules } from "../common/admission";
import { admittedOnly } from "../common/cluster";
import { isNew, readFacts, type OperationFacts } from "./facts";
import { reviewOperation } from "./validate";

const own: KindRules<MySQLOperation, OperationFacts> = {
  hasFinalizer: false,
  isAct: true,
  rules: [({ next, previous, facts }) => reviewOperation(next, previous, facts)],
  readFacts,
};
const ofGuests = admittedOnly(own);

/** An existing operation can be cancelled even if the cluster no longer allows its namespace. */
export const admission = admissionOf<MySQLOperation, OperationFacts>({
  ...ofGuests,
  rules: [(change) => (isNew(change) ? ofGuests : own).rules.flatMap((rule) => rule(change))],
});
