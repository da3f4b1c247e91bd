import {
  chmodSync,
  closeSync,
  fdatasyncSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

/**
 * The init container of a MySQL pod. It copies Node.js, the supervisor and the agent into a volume that the
 * MySQL container mounts, because that container runs the upstream image. Each file is replaced atomically,
 * because an older agent may be running. A backup Job passes its own file list: node and backup.js.
 */
const DEFAULT_FILES = ["node", "supervisor.js", "agent.js"];

/** Copies the files from `source` into `target`. Node.js goes first, because nothing can start without it. */
export function installPodPrograms(
  source: string,
  target: string,
  files: readonly string[] = DEFAULT_FILES,
): void {
  mkdirSync(target, { recursive: true });
  for (const file of files) {
    const temporary = join(target, `.${file}.${process.pid}`);
    copyInSyncedChunks(join(source, file), temporary);
    chmodSync(temporary, 0o755);
    renameSync(temporary, join(target, file));
  }
}

const CHUNK_BYTES = 4 * 2 ** 20;

/**
 * Syncs each chunk before writing the next. A container's exit flushes the node's file system, so commits on
 * the same disk would otherwise wait for the whole Node.js binary to be written.
 */
function copyInSyncedChunks(source: string, target: string): void {
  const [from, to] = [openSync(source, "r"), openSync(target, "w")];
  const chunk = Buffer.alloc(CHUNK_BYTES);
  try {
    for (let bytes = readSync(from, chunk); bytes > 0; bytes = readSync(from, chunk)) {
      writeFileSync(to, chunk.subarray(0, bytes));
      fdatasyncSync(to);
    }
  } finally {
    for (const file of [from, to]) closeSync(file);
  }
}

if (require.main === module) {
  const [target, ...files] = process.argv.slice(2);
  if (target === undefined) {
    console.error("usage: node install.js <target directory> [file...]");
    process.exit(2);
  }
  installPodPrograms(__dirname, target, files.length > 0 ? files : undefined);
}
