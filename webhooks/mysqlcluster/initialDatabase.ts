/** Validates the initial database and its owner (spec.bootstrap.init) beyond the schema. */
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { isReservedAccount, isReservedDatabase } from "../../api/kinds/reservedNames";
import { validateCharacterSet } from "../common/characterSets";
import type { ClusterAdmissionChange } from "./rule";

const AT: FieldPath = ["spec", "bootstrap", "init"];

/** These fields are immutable, so they are checked only on creation. */
export function validateInitialDatabase({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const { database = "", owner = "", charset, collation } = next.spec.bootstrap?.init ?? {};
  if (previous !== undefined) return [];
  const reserved = (field: string, got: string): ValidationProblem =>
    rejectField([...AT, field], "is reserved for MySQL or Porpoise", { got, remedy: "Choose another name." });
  return [
    ...(isReservedDatabase(database) ? [reserved("database", database)] : []),
    ...(isReservedAccount(owner) ? [reserved("owner", owner)] : []),
    ...validateCharacterSet(AT, { charset, collation }),
  ];
}
