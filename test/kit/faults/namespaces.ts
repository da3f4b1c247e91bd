/** Runs a test whose members each have their own network namespace, as in the fault harness. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { getIsolatedRunDirectory, runInNamespaces } from "./isolate";
import { prepareMysqlPackage, TESTED_MYSQL_SERIES } from "../process/mysqlPackage";

export { createMemberNetworks, getInstanceLink } from "./memberNetworks";

const VITEST = join(__dirname, "../../../node_modules/vitest/vitest.mjs");

/** Defines a `process-long` test that runs itself again inside new namespaces, on the given MySQL series. */
export function testInNamespace(name: string, run: () => Promise<void>, series = TESTED_MYSQL_SERIES): void {
  test(name, async ({ task }) => {
    if (getIsolatedRunDirectory() !== undefined) return run();
    prepareMysqlPackage(series); // The namespace cannot reach a package registry.
    const selection = [task.file.filepath, "-t", `^${name.replace(/\W/g, "\\$&")}$`];
    const command = [process.execPath, VITEST, "run", "--project", "process-long", ...selection];
    expect(await runInNamespaces(command, { MYSQL: series }), "exit code of the run above").toBe(0);
  });
}
