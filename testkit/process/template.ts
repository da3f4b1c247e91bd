/**
 * Copies a fresh data directory from the cache in 0.1 s, where initialising one takes at least 3 s (mysql.md,
 * Test servers).
 */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { cp, mkdtemp, readdir, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { initialScript } from "../../agent/mysqld/boot";
import { initialiseArguments } from "../../agent/mysqld/config";
import type { Secrets } from "../../agent/mysqld/options";
import { SMALL } from "./options";
import { CACHE, TESTED_SERIES, type MysqlPackage } from "./mysqlPackage";

/** Instances that start concurrently share one build of the template. */
const inTheMaking = new Map<string, Promise<void>>();

/** Creates `datadir` as the agent would on its first start with these secrets. */
export async function fromTemplate(datadir: string, secrets: Secrets, install: MysqlPackage): Promise<void> {
  const key = createHash("sha256")
    .update(JSON.stringify([initialScript(secrets), SMALL]))
    .digest("hex")
    .slice(0, 12);
  const template = join(CACHE, `mysqld-template-${TESTED_SERIES}-${key}`);
  if (!existsSync(template)) {
    const making = inTheMaking.get(template) ?? make(template, secrets, install);
    inTheMaking.set(template, making);
    await making;
  }
  await cp(template, datadir, { recursive: true });
}

async function make(template: string, secrets: Secrets, install: MysqlPackage): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "mysqld-template-"));
  const partial = `${template}.${process.pid}`;
  const [config, boot] = [join(directory, "my.cnf"), join(directory, "boot.sql")];
  const options = Object.entries({ ...SMALL, ...install.config }).map(([name, value]) => `${name}=${value}`);
  const plugins = "plugin_load_add=semisync_source.so;semisync_replica.so;mysql_clone.so";
  await writeFile(config, ["[mysqld]", ...options, plugins, ""].join("\n"));
  await writeFile(boot, initialScript(secrets));
  await promisify(execFile)(install.command, initialiseArguments(config, partial, boot));
  for (const name of await readdir(partial))
    if (/^(auto\.cnf|binlog\.|relay\.|ib_buffer_pool)/.test(name)) await rm(join(partial, name));
  await rename(partial, template).catch(() => rm(partial, { recursive: true })); // Another test was quicker.
  await rm(directory, { recursive: true });
}
