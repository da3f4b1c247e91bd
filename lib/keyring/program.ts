/**
 * Builds the memory-backed folder from which mysqld runs with its keyring. MySQL looks for its component
 * manifest next to its executable, and for a component's configuration next to that component's library. Both
 * locations are in the read-only image, so the folder contains:
 *
 * - `bin/mysqld`, a symlink, and `bin/mysqld.my`, which names the component to load
 * - `plugins/`, with symlinks to the libraries and `component_keyring_file.cnf`, which locates the keys
 * - `private`, a symlink to the shared libraries that the plugins need, if the image has any
 * - `keyring`, the keys, and `keyring.backup`, which prevents mysqld from modifying them
 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, readdir, rename, rm, symlink, writeFile } from "node:fs/promises";
import { delimiter, isAbsolute, join } from "node:path";
import { promisify } from "node:util";

const COMPONENT = "component_keyring_file";

export interface KeyringMysqldCommand {
  readonly command: readonly string[];
  /** Without these options, mysqld would look for its files next to the symlink. */
  readonly options: Readonly<Record<string, string>>;
}

export interface MysqldDirectories {
  readonly basedir: string;
  readonly plugins: string;
}

/** Reads the directories from mysqld's help output. @throws Error if that fails. */
export async function readMysqldDirectories([
  file = "",
  ...leading
]: readonly string[]): Promise<MysqldDirectories> {
  const { stdout } = await promisify(execFile)(file, [...leading, "--no-defaults", "--verbose", "--help"], {
    maxBuffer: 16 * 2 ** 20,
  });
  const value = (name: string): string =>
    new RegExp(`^${name}\\s+(/\\S*)`, "m").exec(stdout)?.[1] ?? throwMissingDirectory(file, name);
  return { basedir: value("basedir"), plugins: value("plugin-dir") };
}

function throwMissingDirectory(file: string, name: string): never {
  throw new Error(`${file} --verbose --help did not report ${name}`);
}

/** Creates the folder unless it exists. @throws Error if the image has no keyring component. */
export async function prepareKeyringCommand(
  folder: string,
  [file = "", ...leading]: readonly string[],
  { basedir, plugins }: MysqldDirectories,
): Promise<KeyringMysqldCommand> {
  const folders = { bin: join(folder, "bin"), plugins: join(folder, "plugins") };
  const program = join(folders.bin, "mysqld");
  const manifest = `${program}.my`;
  if (!existsSync(manifest)) {
    const names = await readdir(plugins);
    if (!names.includes(`${COMPONENT}.so`))
      throw new Error(`${plugins} has no ${COMPONENT}.so: this MySQL image cannot encrypt data`);
    for (const path of Object.values(folders)) {
      await rm(path, { recursive: true, force: true });
      await mkdir(path, { recursive: true, mode: 0o750 });
    }
    await symlink(await resolveExecutable(file), program);
    for (const name of names) await symlink(join(plugins, name), join(folders.plugins, name));
    const settings = { path: getPlaintextKeyringPath(folder), read_only: true };
    await writeFile(join(folders.plugins, `${COMPONENT}.cnf`), JSON.stringify(settings), { mode: 0o440 });
    // The manifest is written last, because it marks the folder as complete.
    await writeFile(manifest, JSON.stringify({ components: `file://${COMPONENT}` }), { mode: 0o440 });
  }
  // Oracle's plugins search `$ORIGIN/../private`, and the loader takes `$ORIGIN` from the symlink's location.
  const [libraries, link] = [`${plugins}/../private`, join(folder, "private")];
  if (existsSync(libraries) && !existsSync(link)) await symlink(libraries, link);
  return { command: [program, ...leading], options: { basedir, plugin_dir: folders.plugins } };
}

export const getPlaintextKeyringPath = (folder: string): string => join(folder, "keyring");

/**
 * Writes the keys for mysqld's next start or keyring reload. `read_only` does not stop mysqld from writing
 * (measured on 9.7.4). However, mysqld writes a `.backup` file first, and a dangling symlink makes that fail.
 */
export async function writePlaintextKeyring(folder: string, text: string): Promise<void> {
  const file = getPlaintextKeyringPath(folder);
  await mkdir(folder, { recursive: true, mode: 0o750 });
  await rm(`${file}.backup`, { recursive: true, force: true });
  await symlink("nowhere/closed", `${file}.backup`);
  await writeFile(`${file}.new`, text, { mode: 0o600 });
  await rename(`${file}.new`, file);
}

async function resolveExecutable(file: string): Promise<string> {
  if (isAbsolute(file)) return file;
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const found = folders.map((folder) => join(folder, file)).find((path) => existsSync(path));
  if (found === undefined) throw new Error(`executable ${file} was not found in ${folders.join(", ")}`);
  return found;
}
