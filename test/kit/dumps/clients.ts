/** Runs the MySQL clients from the image of the tested series without a chroot. */
import { join } from "node:path";
import {
  IS_TESTING_SHIPPED_SERIES,
  buildMysqlProgramCommand as getSeriesCommand,
} from "../process/mysqlPackage";
import { unpackImageRoot } from "../../../scripts/images/cache";

/** Returns the executable and leading arguments of each client. */
export async function resolveMysqlClientCommands(): Promise<
  Readonly<Record<"mysql" | "mysqldump", readonly string[]>>
> {
  if (!IS_TESTING_SHIPPED_SERIES)
    return { mysql: getSeriesCommand("usr/bin/mysql"), mysqldump: getSeriesCommand("usr/bin/mysqldump") };
  const root = await unpackImageRoot("mysql");
  const libraries = ["usr/lib/x86_64-linux-gnu", "usr/lib/mysql/private"].map((each) => join(root, each));
  const loader = join(root, "usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2");
  const program = (name: string): string[] => [
    ...[loader, "--library-path", libraries.join(":")],
    join(root, "usr/bin", name),
  ];
  return { mysql: program("mysql"), mysqldump: program("mysqldump") };
}
