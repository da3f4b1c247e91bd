/** Packs the diagnostic report into a .tar.gz file. */
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import type { DiagnosticFile } from "./collect";

/** @param folder the archive's top-level directory */
export async function buildReportArchive(
  folder: string,
  files: readonly DiagnosticFile[],
  atMs: number,
): Promise<Buffer> {
  const tar = pack();
  for (const { name, text } of files) tar.entry({ name: `${folder}/${name}`, mtime: new Date(atMs) }, text);
  tar.finalize();
  return gzipSync(await buffer(tar));
}
