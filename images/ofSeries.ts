/**
 * Builds images of other MySQL series for the sandbox, which cannot pull them. Each adds conda-forge's build
 * of MySQL as a layer over the stand-in for the official 9.7 image.
 */
import { chmodSync, cpSync, existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { cacheDir } from "../scripts/lib/directories";
import { builtDir } from "../sandbox/images";
import { condaMysql } from "../testkit/process/condaMysql";
import { packLayer, writeImage, writeTar } from "./pack";

const PLACE = "opt/mysql";
const USED = ["bin/mysqld", "bin/mysql", "bin/mysqldump", "lib", "share/mysql"];
/** The executables of the base layer that are replaced by links. */
const PROGRAMS = ["usr/sbin/mysqld", "usr/bin/mysql", "usr/bin/mysqldump"];

/** Builds the image if it is not cached, and returns the path of its archive. The sandbox must be running. */
export async function seriesImage(series: string): Promise<string> {
  const built = condaMysql(series, cacheDir());
  const dir = join(cacheDir(), "series", basename(built));
  const file = join(dir, "image.tar");
  if (existsSync(file)) return file;
  const root = join(dir, "root");
  rmSync(dir, { recursive: true, force: true });
  for (const path of USED)
    cpSync(join(built, path), join(root, PLACE, path), { recursive: true, verbatimSymlinks: true });
  for (const path of PROGRAMS) {
    mkdirSync(join(root, path, ".."), { recursive: true });
    symlinkSync(`/${PLACE}/bin/${basename(path)}`, join(root, path));
  }
  for (const folder of ["", "usr", "usr/sbin", "usr/bin", "opt"]) chmodSync(join(root, folder), 0o755);
  const below = await packLayer("", join(builtDir("official"), "layer.tar"));
  const layer = await packLayer(root, join(dir, "layer.tar"));
  const config = {
    name: `docker.io/library/mysql:${series}`,
    env: ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
    cmd: ["mysqld"],
  };
  const layout = await writeImage(join(dir, "oci"), config, { ship: [below, layer] });
  await writeTar(layout, `${file}.partial`);
  for (const part of [root, layout, layer.file, `${layer.file}.json`]) rmSync(part, { recursive: true });
  renameSync(`${file}.partial`, file);
  return file;
}
