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
 * The init container of a MySQL pod: brings Node.js and our two bundles into a volume which the
 * engine's container mounts, since that image is its maker's. Each file appears whole or not at
 * all: an older agent may be running. The Job of a backup names what it needs: node and backup.js.
 */
const FILES = ["node", "supervisor.js", "agent.js"];

/** Copies the files from beside this script into `target`, node first: nothing starts before it is there. */
export function install(source: string, target: string, files: readonly string[] = FILES): void {
  mkdirSync(target, { recursive: true });
  for (const file of files) {
    const temporary = join(target, `.${file}.${process.pid}`);
    copyInPieces(join(source, file), temporary);
    chmodSync(temporary, 0o755);
    renameSync(temporary, join(target, file));
  }
}

const PIECE_BYTES = 4 * 2 ** 20;

/**
 * Each piece reaches the disk before the next. The end of a container flushes the node's file system, and
 * commits on the same disk would wait for all of Node.js at once.
 */
function copyInPieces(source: string, target: string): void {
  const [from, to] = [openSync(source, "r"), openSync(target, "w")];
  const piece = Buffer.alloc(PIECE_BYTES);
  try {
    for (let bytes = readSync(from, piece); bytes > 0; bytes = readSync(from, piece)) {
      writeFileSync(to, piece.subarray(0, bytes));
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
  install(__dirname, target, files.length > 0 ? files : undefined);
}
