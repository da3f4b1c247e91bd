import { GLOBAL_FLAGS, type FlagDefinitions } from "./flags";

/** Describes an executable with subcommands: the kubectl plugin, or `porpoise` (cli/porpoise). */
export interface CliProgram {
  /** The name as the user types it. */
  readonly name: string;
  /** The first line of the help. */
  readonly summary: string;
  /** The field manager and user agent for API requests. */
  readonly fieldManager: string;
  /** The kubectl flags that apply to this program. */
  readonly globalFlags: FlagDefinitions;
}

export const KUBECTL_PLUGIN_PROGRAM: CliProgram = {
  name: "kubectl porpoise",
  summary: "Manage the MySQL clusters that the Porpoise operator runs.",
  fieldManager: "kubectl-porpoise",
  globalFlags: GLOBAL_FLAGS,
};
