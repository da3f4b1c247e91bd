/** Packs the diagnostic report into a .tar.gz file. */
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import type { ReportFile } from "./gather";

/** @param folder the archive's top-level directory */
export async function archiveOf(folder: string, files: readonly ReportFile[], atMs: number): Promise<Buffer> {
  const tar = pack();
  const chunks: Buffer[] = [];
  tar.on("data", (chunk) => chunks.push(chunk as Buffer));
  const whole = new Promise<void>((resolve, reject) => tar.on("end", resolve).on("error", reject));
  for (const { name, text } of files) tar.entry({ name: `${folder}/${name}`, mtime: new Date(atMs) }, text);
  tar.finalize();
  await whole;
  return gzipSync(Buffer.concat(chunks));
}
