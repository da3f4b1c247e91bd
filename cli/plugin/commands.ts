/** The plugin's commands, in the order in which the help lists them. */
import type { CliCommand } from "./framework/command";
import { auditCommand } from "./commands/audit";
import { backupCommand } from "./commands/backup";
import { cancelCommand } from "./commands/cancel";
import { completionCandidatesCommand, completionCommand } from "./commands/completion";
import { consoleCommand } from "./commands/console";
import { createClusterCommand } from "./commands/create";
import { explainCommand } from "./commands/explain";
import { exportCommand } from "./commands/export";
import { failoverCommand } from "./commands/failover";
import { fenceCommand, unfenceCommand } from "./commands/fence";
import { helpCommand } from "./commands/help";
import { importCommand } from "./commands/import";
import { logsCommand } from "./commands/logs";
import { linkCommand } from "./commands/link";
import { portForwardCommand } from "./commands/portForward";
import { preflightCommand } from "./commands/preflight";
import { promoteCommand } from "./commands/promote";
import { rebuildCommand } from "./commands/rebuild";
import { reconfigureCommand } from "./commands/reconfigure";
import { recoverCommand } from "./commands/recover";
import { reportCommand } from "./commands/report";
import { restartCommand } from "./commands/restart";
import { restoreCommand } from "./commands/restore";
import { killCommand, sessionsCommand } from "./commands/sessions";
import { skipTransactionCommand } from "./commands/skipTransaction";
import { sqlCommand } from "./commands/sql";
import { startClusterCommand } from "./commands/start";
import { statusCommand } from "./commands/status";
import { stopClusterCommand } from "./commands/stop";
import { switchoverCommand } from "./commands/switchover";
import { toolboxCommand } from "./commands/toolbox";
import { topCommand } from "./commands/top";
import { transactionsCommand } from "./commands/transactions";
import { upgradeMysqlCommand } from "./commands/upgrade";
import { usersCommand } from "./commands/users";
import { verifyCommand } from "./commands/verify";
import { versionCommand } from "./commands/version";

export const PLUGIN_COMMANDS: readonly CliCommand[] = [
  statusCommand,
  auditCommand,
  sqlCommand,
  portForwardCommand,
  topCommand,
  sessionsCommand,
  logsCommand,
  transactionsCommand,
  reportCommand,
  explainCommand,
  consoleCommand,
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
  preflightCommand,
  promoteCommand,
  skipTransactionCommand,
  linkCommand,
  cancelCommand,
  killCommand,
  backupCommand,
  restoreCommand,
  importCommand,
  exportCommand,
  usersCommand,
  toolboxCommand,
  versionCommand,
  completionCommand,
  helpCommand,
  completionCandidatesCommand,
];
