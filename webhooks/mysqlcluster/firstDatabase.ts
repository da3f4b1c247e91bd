/** Validates the initial database and its owner (spec.bootstrap.init) beyond the schema. */
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { isReservedAccount, isReservedDatabase } from "../../api/kinds/reservedNames";
import type { Change } from "./rule";

const AT: Path = ["spec", "bootstrap", "init"];

/** These fields are immutable, so they are checked only on creation. */
export function validateFirstDatabase({ next, previous }: Change): Problem[] {
  const { database = "", owner = "", charset, collation } = next.spec.bootstrap?.init ?? {};
  if (previous !== undefined) return [];
  const reserved = (field: string, got: string): Problem =>
    refuse([...AT, field], "is reserved for MySQL or Porpoise", { got, remedy: "Choose another name." });
  const foreign = charset !== undefined && collation !== undefined && !isOf(collation, charset);
  return [
    ...(isReservedDatabase(database) ? [reserved("database", database)] : []),
    ...(isReservedAccount(owner) ? [reserved("owner", owner)] : []),
    ...(foreign
      ? [
          refuse([...AT, "collation"], `does not match character set ${charset}`, {
            got: collation,
            remedy: "Remove the charset or the collation.",
          }),
        ]
      : []),
  ];
}

const isOf = (collation: string, charset: string): boolean =>
  collation === charset || collation.startsWith(`${charset.replace(/^utf8$/, "utf8mb3")}_`);
