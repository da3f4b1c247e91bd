/** Reads and corrupts a member's binary log files. */
import { execFile } from "node:child_process";
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { RaftEvent } from "../../../agent/raft/core/types";
import type { LabMember } from "../lab/mysqldLab";
import { buildMysqlProgramCommand } from "../process/mysqlPackage";

/** Returns the last file in the member's binary log index. */
export async function readLastBinlogName(member: LabMember): Promise<string> {
  const index = await readFile(join(member.directory, "mysql/binlog.index"), "utf8");
  return index.trim().split("\n").at(-1) ?? "";
}

/** Zeroes the first `bytes` of a file, or the last if `bytes` is negative. */
export async function overwriteWithZeros(path: string, bytes: number): Promise<void> {
  const file = await open(path, "r+");
  const { size } = await file.stat();
  await file.write(Buffer.alloc(Math.abs(bytes)), 0, Math.abs(bytes), bytes < 0 ? size + bytes : 0);
  await file.close();
}

/** Returns the `mysqlbinlog` output for the file that a `discarded` event names. */
export async function decodeDiscardedBinlog(
  member: LabMember,
  event: RaftEvent | undefined,
): Promise<string> {
  const file =
    /discarded\/[^\s:]+/.exec(event?.type === "discarded" ? event.savedCopyMessage : "")?.[0] ?? "none";
  const [command, ...leading] = buildMysqlProgramCommand("usr/bin/mysqlbinlog");
  const options = ["--no-defaults", "--verbose", "--base64-output=decode-rows"];
  const args = [...leading, ...options, join(member.directory, file)];
  // mysqlbinlog fails at a corrupt transaction, after printing the ones before it.
  return promisify(execFile)(command, args).then(
    ({ stdout }) => stdout,
    (error: { stdout: string; stderr: string }) => `${error.stdout}\n${error.stderr}`,
  );
}
