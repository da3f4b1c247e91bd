import { refuse, type Problem } from "../../api/kinds/problem";
import type { OperationChange } from "./facts";
import type { TypeRules } from "./typeRules";

export const rotate: TypeRules = {
  ofBlock: (change) => [...refuseKeyring(change), ...refuseDiscard(change)],
};

/** Only an encrypted cluster has master keys. */
function refuseKeyring({ next, facts: { cluster } }: OperationChange): readonly Problem[] {
  if (next.spec.rotate?.what !== "keyring" || !cluster || cluster.spec.encryption !== undefined) return [];
  const what = `${cluster.metadata.name} has no spec.encryption`;
  return [
    refuse(["spec", "rotate", "what"], what, {
      got: "keyring",
      remedy: "Only an encrypted cluster has a keyring to rotate.",
    }),
  ];
}

/** Only passwords can be discarded manually. Previous certificates and keys expire on their own. */
function refuseDiscard({ next }: OperationChange): readonly Problem[] {
  const { what, discard } = next.spec.rotate ?? {};
  if (discard !== "manual" || what === "passwords") return [];
  const path = ["spec", "rotate", "discard"];
  return [refuse(path, `applies only to passwords, not to ${what}`, { got: discard, remedy: "Remove it." })];
}
