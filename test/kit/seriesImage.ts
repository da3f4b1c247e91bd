/**
 * Builds images of other MySQL series for the sandbox, which cannot pull them. Each adds conda-forge's build
 * of MySQL as a layer over the stand-in for the official 9.7 image.
 */
import { chmodSync, cpSync, existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { getBuildCacheDir } from "../../scripts/lib/directories";
import { ensureCondaMysql } from "./process/condaMysql";
import { packImageLayer, writeOciLayout, writeOciArchive } from "../../scripts/images/oci";
import { getImageCacheDir } from "../../scripts/images/cache";

const INSTALL_DIR = "opt/mysql";
const COPIED_PATHS = ["bin/mysqld", "bin/mysql", "bin/mysqldump", "lib", "share/mysql"];
/** The executables of the base layer that are replaced by links. */
const PROGRAMS = ["usr/sbin/mysqld", "usr/bin/mysql", "usr/bin/mysqldump"];

/** Builds the image if it is not cached, and returns the path of its archive. The sandbox must be running. */
export async function buildMysqlSeriesImage(series: string): Promise<string> {
  const built = ensureCondaMysql(series, getBuildCacheDir());
  const dir = join(getBuildCacheDir(), "series", basename(built));
  const file = join(dir, "image.tar");
  if (existsSync(file)) return file;
  const root = join(dir, "root");
  rmSync(dir, { recursive: true, force: true });
  for (const path of COPIED_PATHS)
    cpSync(join(built, path), join(root, INSTALL_DIR, path), { recursive: true, verbatimSymlinks: true });
  for (const path of PROGRAMS) {
    mkdirSync(join(root, path, ".."), { recursive: true });
    symlinkSync(`/${INSTALL_DIR}/bin/${basename(path)}`, join(root, path));
  }
  for (const folder of ["", "usr", "usr/sbin", "usr/bin", "opt"]) chmodSync(join(root, folder), 0o755);
  const below = await packImageLayer("", join(getImageCacheDir("official"), "layer.tar"));
  const layer = await packImageLayer(root, join(dir, "layer.tar"));
  const config = {
    name: `docker.io/library/mysql:${series}`,
    env: ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
    cmd: ["mysqld"],
  };
  const layout = await writeOciLayout(join(dir, "oci"), config, { layers: [below, layer] });
  await writeOciArchive(layout, `${file}.partial`);
  for (const part of [root, layout, layer.file, `${layer.file}.json`]) rmSync(part, { recursive: true });
  renameSync(`${file}.partial`, file);
  return file;
}
