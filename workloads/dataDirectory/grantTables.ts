/** Opens a disposable copy of the data with its grant tables, which privilege checks and components need. */
import { randomBytes } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { quoteString } from "../../api/mysql/quote";
import { JobMysqld, NON_DURABLE_MYSQLD_OPTIONS } from "../job/mysqld";
import type { CopiedDataDirectory } from "./verify";

export interface TemporaryAccount {
  readonly user: string;
  readonly password: string;
}

/** The suffix satisfies validate_password, which the copied data may have installed. */
export const generateAccount = (user: string): TemporaryAccount => ({
  user,
  password: `${randomBytes(24).toString("hex")}aA1!`,
});

export const buildCreateUser = ({ user, password }: TemporaryAccount): string =>
  `CREATE USER ${user}@localhost IDENTIFIED BY ${quoteString(password)}`;

/** The Job knows none of the copy's passwords, so an init file creates its own administrator. */
export async function startWithGrantTables({
  mysqld,
  datadir,
  options,
}: CopiedDataDirectory): Promise<JobMysqld> {
  const account = generateAccount("porpoise_job");
  const folder = await mkdtemp(join(tmpdir(), "account-"));
  const file = join(folder, "init.sql");
  try {
    const grant = `GRANT ALL ON *.* TO ${account.user}@localhost WITH GRANT OPTION`;
    await writeFile(file, `${buildCreateUser(account)};\n${grant};\n`);
    return await JobMysqld.start({ ...mysqld, account }, datadir, {
      ...options,
      ...NON_DURABLE_MYSQLD_OPTIONS,
      skip_replica_start: "ON",
      activate_all_roles_on_login: "ON",
      init_file: file,
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
