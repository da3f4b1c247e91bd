import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import type { OperationAdmissionChange } from "./facts";
import type { OperationTypeRules } from "./typeRules";

export const rotateOperationRules: OperationTypeRules = {
  validateParameters: (change) => [...validateKeyringRotation(change), ...validateDiscardMode(change)],
};

/** Only an encrypted cluster has master keys. */
function validateKeyringRotation({
  next,
  facts: { cluster },
}: OperationAdmissionChange): readonly ValidationProblem[] {
  if (next.spec.rotate?.what !== "keyring" || !cluster || cluster.spec.encryption !== undefined) return [];
  const problem = `${cluster.metadata.name} has no spec.encryption`;
  return [
    rejectField(["spec", "rotate", "what"], problem, {
      got: "keyring",
      remedy: "Only an encrypted cluster has a keyring to rotate.",
    }),
  ];
}

/** Only passwords can be discarded manually. Previous certificates and keys expire on their own. */
function validateDiscardMode({ next }: OperationAdmissionChange): readonly ValidationProblem[] {
  const { what: problem, discard } = next.spec.rotate ?? {};
  if (discard !== "manual" || problem === "passwords") return [];
  const path = ["spec", "rotate", "discard"];
  return [
    rejectField(path, `applies only to passwords, not to ${problem}`, { got: discard, remedy: "Remove it." }),
  ];
}
