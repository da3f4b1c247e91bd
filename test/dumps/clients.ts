/** Runs the MySQL clients from the image of the tested series without a chroot. */
import { join } from "node:path";
import { IS_SHIPPED, program as getSeriesCommand } from "../../testkit/process/mysqlPackage";
import { rootDirectory } from "./servers";

/** Returns the executable and leading arguments of each client. */
export async function clientPrograms(): Promise<Readonly<Record<"mysql" | "mysqldump", readonly string[]>>> {
  if (!IS_SHIPPED)
    return { mysql: getSeriesCommand("usr/bin/mysql"), mysqldump: getSeriesCommand("usr/bin/mysqldump") };
  const root = await rootDirectory("mysql");
  const libraries = ["usr/lib/x86_64-linux-gnu", "usr/lib/mysql/private"].map((each) => join(root, each));
  const loader = join(root, "usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2");
  const program = (name: string): string[] => [
    ...[loader, "--library-path", libraries.join(":")],
    join(root, "usr/bin", name),
  ];
  return { mysql: program("mysql"), mysqldump: program("mysqldump") };
}
