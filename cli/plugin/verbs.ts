/** The plugin's commands, in the order in which the help lists them. */
import type { CliCommand } from "./frame/verb";
import { backupCommand } from "./verbs/backup";
import { cancelCommand } from "./verbs/cancel";
import { completionCandidatesCommand, completionCommand } from "./verbs/completion";
import { consoleCommand } from "./verbs/console";
import { createClusterCommand } from "./verbs/create";
import { explainCommand } from "./verbs/explain";
import { failoverCommand } from "./verbs/failover";
import { fenceCommand, unfenceCommand } from "./verbs/fence";
import { helpCommand } from "./verbs/help";
import { logsCommand } from "./verbs/logs";
import { linkCommand } from "./verbs/link";
import { promoteCommand } from "./verbs/promote";
import { rebuildCommand } from "./verbs/rebuild";
import { reconfigureCommand } from "./verbs/reconfigure";
import { recoverCommand } from "./verbs/recover";
import { reportCommand } from "./verbs/report";
import { restartCommand } from "./verbs/restart";
import { restoreCommand } from "./verbs/restore";
import { sqlCommand } from "./verbs/sql";
import { startClusterCommand } from "./verbs/start";
import { statusCommand } from "./verbs/status";
import { stopClusterCommand } from "./verbs/stop";
import { switchoverCommand } from "./verbs/switchover";
import { toolboxCommand } from "./verbs/toolbox";
import { topCommand } from "./verbs/top";
import { upgradeMysqlCommand } from "./verbs/upgrade";
import { usersCommand } from "./verbs/users";
import { verifyCommand } from "./verbs/verify";
import { versionCommand } from "./verbs/version";

const INSPECTION_COMMANDS: readonly CliCommand[] = [
  statusCommand,
  sqlCommand,
  topCommand,
  logsCommand,
  reportCommand,
  explainCommand,
  consoleCommand,
];
const MANAGEMENT_COMMANDS: readonly CliCommand[] = [
  ...[
    createClusterCommand,
    switchoverCommand,
    restartCommand,
    reconfigureCommand,
    upgradeMysqlCommand,
    stopClusterCommand,
    startClusterCommand,
    rebuildCommand,
    fenceCommand,
    unfenceCommand,
    verifyCommand,
    failoverCommand,
    recoverCommand,
    promoteCommand,
    linkCommand,
    cancelCommand,
  ],
  ...[backupCommand, restoreCommand, usersCommand, toolboxCommand],
];

export const PLUGIN_COMMANDS: readonly CliCommand[] = [
  ...INSPECTION_COMMANDS,
  ...MANAGEMENT_COMMANDS,
  versionCommand,
  completionCommand,
  helpCommand,
  completionCandidatesCommand,
];
