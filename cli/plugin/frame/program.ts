import { COMMON, type Switches } from "./switches";

/** Describes an executable with subcommands: the kubectl plugin, or `porpoise` (cli/porpoise). */
export interface Program {
  /** The name as the user types it. */
  readonly name: string;
  /** The first line of the help. */
  readonly about: string;
  /** The field manager and user agent for API requests. */
  readonly fieldManager: string;
  /** The kubectl flags that apply to this program. */
  readonly common: Switches;
}

export const PLUGIN: Program = {
  name: "kubectl porpoise",
  about: "Manage the MySQL clusters that the Porpoise operator runs.",
  fieldManager: "kubectl-porpoise",
  common: COMMON,
};
