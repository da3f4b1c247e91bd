/** The rotate operation delegates to one procedure for each value of `rotate.what`. */
import type { OperationProcedure, OperationSituation } from "./decision";
import { certificateRotationProcedure } from "./rotateCertificates";
import { masterKeyRotationProcedure } from "./rotateKeys";
import { passwordRotationProcedure } from "./rotatePasswords";

const PROCEDURES_BY_TARGET = {
  passwords: passwordRotationProcedure,
  certificates: certificateRotationProcedure,
  ca: certificateRotationProcedure,
  keyring: masterKeyRotationProcedure,
} as const;

const selectProcedure = ({ operation }: OperationSituation): OperationProcedure =>
  PROCEDURES_BY_TARGET[operation.spec.rotate?.what ?? "passwords"];

export const rotateProcedure: OperationProcedure = {
  readFacts: async (context, situation) =>
    (await selectProcedure(situation).readFacts?.(context, situation)) ?? {},
  begin: (situation) => selectProcedure(situation).begin(situation),
  decideNext: (situation) => selectProcedure(situation).decideNext(situation),
  canEndImmediately: () => true,
  cancel: (situation) => selectProcedure(situation).cancel(situation),
  applyEffect: async (context, situation, effect) =>
    selectProcedure(situation).applyEffect?.(context, situation, effect),
};
