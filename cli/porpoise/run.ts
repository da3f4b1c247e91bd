import { runCommandLine } from "../plugin/framework/run";
import { createCliHost } from "../plugin/framework/host";
import type { InstallableRelease } from "./product";
import { INSTALLER_PROGRAM, buildInstallerCommands } from "./commands";

/** Runs one `porpoise` command line and returns its exit code. */
export function runInstallerCli(line: readonly string[], product: InstallableRelease): Promise<number> {
  const world = createCliHost(INSTALLER_PROGRAM, buildInstallerCommands(product));
  return runCommandLine(line, {
    ...world,
    // Hide change plans, which admission returns even for the dry run that tests the webhooks.
    connect: (common, warned) =>
      world.connect(common, (text) => (text.startsWith("plan: ") ? undefined : warned(text))),
  });
}
