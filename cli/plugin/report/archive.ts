/** Packs the diagnostic report into a .tar.gz file. */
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
  const chunks: Buffer[] = [];
  tar.on("data", (chunk) => chunks.push(chunk as Buffer));
  const finished = new Promise<void>((resolve, reject) => tar.on("end", resolve).on("error", reject));
  for (const { name, text } of files) tar.entry({ name: `${folder}/${name}`, mtime: new Date(atMs) }, text);
  tar.finalize();
  await finished;
  return gzipSync(Buffer.concat(chunks));
}
