/** The commands of `porpoise`, in the order in which the help lists them. */
import { createUsageError } from "../plugin/framework/errors";
import type { CliProgram } from "../plugin/framework/program";
import { GLOBAL_FLAGS } from "../plugin/framework/flags";
import type { CliCommand } from "../plugin/framework/command";
import { helpCommand } from "../plugin/commands/help";
import type { InstallableRelease } from "./product";
import { doctorCommand } from "./commands/doctor";
import { buildInstallCommand, buildOperatorUpgradeCommand } from "./commands/install";
import { buildQuickstartCommand } from "./commands/quickstart";
import { uninstallCommand } from "./commands/uninstall";
import { buildInstallerVersionCommand } from "./commands/version";

/** These flags do not apply, because a Kubernetes cluster has only one installation. */
const NAMESPACE_FLAGS: readonly string[] = ["namespace", "all-namespaces"];

export const INSTALLER_PROGRAM: CliProgram = {
  name: "porpoise",
  summary: "Install and maintain Porpoise, a Kubernetes operator for highly available MySQL.",
  // This must match earlier releases, because server-side apply tracks field ownership by this name.
  fieldManager: "porpoise-deploy",
  globalFlags: Object.fromEntries(
    Object.entries(GLOBAL_FLAGS).filter(([name]) => !NAMESPACE_FLAGS.includes(name)),
  ),
};

export const buildInstallerCommands = (product: InstallableRelease): readonly CliCommand[] =>
  [
    buildQuickstartCommand(product),
    buildInstallCommand(product),
    buildOperatorUpgradeCommand(product),
    uninstallCommand,
    doctorCommand,
    buildInstallerVersionCommand(product),
    { ...helpCommand, examples: helpCommand.examples?.replace("kubectl ", "") },
  ].map(rejectNamespaceFlags);

const rejectNamespaceFlags = (command: CliCommand): CliCommand => ({
  ...command,
  run: (call) => {
    if (call.globalFlags.namespace !== undefined || call.globalFlags["all-namespaces"])
      throw createUsageError(
        `${command.name} does not accept -n or -A, because Porpoise runs in its own namespace. To limit the namespaces that it watches, install it with --namespaces`,
      );
    return command.run(call);
  },
});
