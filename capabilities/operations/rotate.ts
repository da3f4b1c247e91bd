/** The rotate operation delegates to one procedure for each value of `rotate.what`. */
import type { Procedure, Situation } from "./decision";
import { rotateCertificates } from "./rotateCertificates";
import { rotateKeys } from "./rotateKeys";
import { rotatePasswords } from "./rotatePasswords";

const BY_WHAT = {
  passwords: rotatePasswords,
  certificates: rotateCertificates,
  ca: rotateCertificates,
  keyring: rotateKeys,
} as const;

const of = ({ operation }: Situation): Procedure => BY_WHAT[operation.spec.rotate?.what ?? "passwords"];

export const rotate: Procedure = {
  read: async (context, situation) => (await of(situation).read?.(context, situation)) ?? {},
  begin: (situation) => of(situation).begin(situation),
  next: (situation) => of(situation).next(situation),
  isWhole: () => true,
  cancel: (situation) => of(situation).cancel(situation),
  act: async (context, situation, effect) => of(situation).act?.(context, situation, effect),
};
