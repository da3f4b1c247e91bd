/** The passwords of the accounts in a cluster's application and root Secrets, according to docs/accounts.md. */

export const BUILT_IN_SECRETS = ["app", "root"] as const;
export type BuiltInSecret = (typeof BUILT_IN_SECRETS)[number];

/** `rotate` turns on `spec.passwords.rotate` and lets its interval pass, which affects both Secrets. */
export type BuiltInStep =
  | { readonly kind: "edit" | "compromise"; readonly secret: BuiltInSecret }
  | { readonly kind: "rotate" | "endOverlap" };

/** Passwords are numbered from 1, and the Secret has the latest. */
export interface BuiltInPasswords {
  readonly latest: number;
  /** The earlier passwords must never work again. */
  readonly oldestValid: number;
  /** The passwords up to this number are refused even by a replica that is behind. */
  readonly withdrawnUpTo: number;
  readonly isRotated: boolean;
}

export const FIRST_PASSWORDS: BuiltInPasswords = {
  latest: 1,
  oldestValid: 1,
  withdrawnUpTo: 0,
  isRotated: false,
};

export function applyBuiltInStep(
  before: BuiltInPasswords,
  secret: BuiltInSecret,
  step: BuiltInStep,
): BuiltInPasswords {
  if ("secret" in step && step.secret !== secret) return before;
  if (step.kind === "endOverlap") return { ...before, oldestValid: before.latest };
  const latest = before.latest + 1;
  if (step.kind === "compromise")
    return { ...before, latest, oldestValid: latest, withdrawnUpTo: before.latest };
  const isRotated = before.isRotated || step.kind === "rotate";
  return { ...before, latest, isRotated, oldestValid: isRotated ? before.latest : latest };
}
