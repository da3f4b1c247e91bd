/** The rotate operation delegates to one procedure for each value of `rotate.what`. */
import { delegateToProcedure, type OperationProcedure, type OperationSituation } from "./decision";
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
  ...delegateToProcedure(selectProcedure),
  canEndImmediately: () => true,
};
