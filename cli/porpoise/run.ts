import { runCommandLine } from "../plugin/framework/run";
import { createCliHost } from "../plugin/framework/host";
import type { InstallableRelease } from "./product";
import { INSTALLER_PROGRAM, buildInstallerCommands } from "./commands";

/** Runs one `porpoise` command line and returns its exit code. */
export function runInstallerCli(line: readonly string[], product: InstallableRelease): Promise<number> {
  // Ctrl-C also ends a reader such as `tee`. Progress that cannot be written must not prevent a cleanup.
  process.stderr.on("error", () => undefined);
  const host = createCliHost(INSTALLER_PROGRAM, buildInstallerCommands(product));
  return runCommandLine(line, {
    ...host,
    connect: (globalFlags, onWarning) => host.connect(globalFlags, hideChangePlans(onWarning)),
  });
}

/** Admission returns a plan even for a dry run. A long line continues in warnings that start with an ellipsis. */
function hideChangePlans(onWarning: (text: string) => void): (text: string) => void {
  let isPlan = false;
  return (text) => {
    if (!text.startsWith("… ")) isPlan = text.startsWith("plan: ");
    if (!isPlan) onWarning(text);
  };
}
