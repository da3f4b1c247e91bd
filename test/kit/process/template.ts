/**
 * Copies a fresh data directory from the cache in 0.1 s, where initialising one takes at least 3 s (mysql.md,
 * Test servers).
 */
import { execFile } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { cp, mkdtemp, readdir, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { buildFirstBootScript } from "../../../agent/mysqld/lifecycle/boot";
import { buildMysqldInitialiseArgs } from "../../../agent/mysqld/config/config";
import type { AccountSecrets } from "../../../agent/mysqld/options";
import { SMALL_MYSQLD_OPTIONS } from "./options";
import { TEST_CACHE_DIRECTORY, TESTED_MYSQL_SERIES, type MysqlPackage } from "./mysqlPackage";

/** Instances that start concurrently share one build of the template. */
const pendingTemplates = new Map<string, Promise<void>>();

/** Creates `datadir` as the agent would on its first start with these secrets. */
export async function copyDataDirectoryTemplate(
  datadir: string,
  secrets: AccountSecrets,
  install: MysqlPackage,
  { lower_case_table_names }: Readonly<Record<string, string>> = {},
): Promise<void> {
  // MySQL fixes this option when it initialises the directory.
  const config = { ...SMALL_MYSQLD_OPTIONS, ...(lower_case_table_names && { lower_case_table_names }) };
  const key = createHash("sha256")
    .update(JSON.stringify([buildFirstBootScript(secrets), config]))
    .digest("hex")
    .slice(0, 12);
  const template = join(TEST_CACHE_DIRECTORY, `mysqld-template-${TESTED_MYSQL_SERIES}-${key}`);
  if (!existsSync(template)) {
    const making =
      pendingTemplates.get(template) ??
      createTemplate(template, secrets, { ...install, config: { ...config, ...install.config } });
    pendingTemplates.set(template, making);
    await making;
  }
  await cp(template, datadir, { recursive: true });
}

async function createTemplate(
  template: string,
  secrets: AccountSecrets,
  install: MysqlPackage,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "mysqld-template-"));
  // The lanes of a fault run have their own PID namespaces, so a process ID would not be unique.
  const partial = `${template}.${randomUUID()}`;
  const [config, boot] = [join(directory, "my.cnf"), join(directory, "boot.sql")];
  const options = Object.entries(install.config).map(([name, value]) => `${name}=${value}`);
  const plugins = "plugin_load_add=semisync_source.so;semisync_replica.so;mysql_clone.so";
  await writeFile(config, ["[mysqld]", ...options, plugins, ""].join("\n"));
  await writeFile(boot, buildFirstBootScript(secrets));
  await promisify(execFile)(install.command, buildMysqldInitialiseArgs(config, partial, boot));
  for (const name of await readdir(partial))
    if (/^(auto\.cnf|binlog\.|relay\.|ib_buffer_pool)/.test(name)) await rm(join(partial, name));
  await rename(partial, template).catch(() => rm(partial, { recursive: true })); // Another test was quicker.
  await rm(directory, { recursive: true });
}
