/**
 * Keeps a Job of an encrypted cluster from writing rows to a disk in plain text, where a snapshot or the free blocks
 * would keep them even after their deletion (ADR 0016). Only `acceptDifferences: [plainFiles]` allows that. Pure.
 */
import { join } from "node:path";
import { acceptsDifference } from "../../api/kinds/dataDifferences";
import type { CommonJobConfig } from "../../api/wire/backups";
import { getErrorMessage } from "../../utils/errorMessage";
import { UnacceptedDifferenceError } from "./differences";

export type PlainFilePolicy = Pick<CommonJobConfig, "encryption" | "acceptDifferences">;

const forbidsPlainFiles = ({ encryption, acceptDifferences = [] }: PlainFilePolicy): boolean =>
  encryption !== undefined && !acceptsDifference(acceptDifferences, "plainFiles");

const buildRefusal = (problem: string, message: string, { acceptDifferences = [] }: PlainFilePolicy): Error =>
  new UnacceptedDifferenceError([message], [...acceptDifferences, "plainFiles"], problem);

/**
 * Call this before copying data files. MySQL can encrypt a table only once its plain file is on the volume.
 * @throws UnacceptedDifferenceError
 */
export function assertMayCopyFiles(
  source: { readonly name: string; readonly isEncrypted: boolean },
  policy: PlainFilePolicy,
): void {
  if (source.isEncrypted || !forbidsPlainFiles(policy)) return;
  throw buildRefusal(
    `${source.name} is not encrypted, so its files would leave plain rows on a volume of this encrypted cluster`,
    "Restore a dump instead, which is encrypted while it is loaded.",
    policy,
  );
}

/** MySQL cannot encrypt its temporary files, so they go into the keyring's memory-backed volume. */
export const selectTemporaryFolder = (policy: PlainFilePolicy): string | undefined =>
  policy.encryption && forbidsPlainFiles(policy) ? join(policy.encryption.folder, "tmp") : undefined;

/** MySQL's errors for the files of an index build, and for a temporary table. */
const TEMPORARY_SPACE_ERROR = /Temporary file write failure|The table '[^']*#sql[^']*' is full/;

/** Adds the remedies to an error that is due to the size of that volume, and returns any other unchanged. */
export function explainTemporarySpaceError(error: unknown, policy: PlainFilePolicy): unknown {
  const [folder, message] = [selectTemporaryFolder(policy), getErrorMessage(error)];
  if (folder === undefined) return error;
  const isSortFile = message.includes(folder) && message.includes("No space left");
  if (!isSortFile && !TEMPORARY_SPACE_ERROR.test(message)) return error;
  return buildRefusal(
    "MySQL's temporary files do not fit into a quarter of the Job's memory limit, and a disk would hold their rows in plain text",
    `Raise spec.backup.job.memoryLimit. The error was: ${message}`,
    policy,
  );
}
