import type { MysqlOptionValue } from "../../../api/kinds/mysqlcluster";
import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { createUsageError } from "../framework/errors";
import { defineCommand } from "../framework/command";
import { parseOptionInput } from "../options/parseValue";

export const reconfigureCommand = defineCommand({
  name: "reconfigure",
  help: "Change MySQL options",
  args: [{ name: "CLUSTER" }, { name: "OPTION", repeatable: true }],
  flags: OPERATION_FLAGS,
  description: ["Each OPTION has the form name=value. If an instance rejects the change, it is rolled back."],
  examples: `
# Raise the connection limit of the cluster shop
kubectl porpoise reconfigure shop max_connections=800
# Preview the effect of changing two options
kubectl porpoise reconfigure shop max_connections=800 innodb_page_cleaners=4 --dry-run`,
  async run(call) {
    const [name, ...options] = call.args;
    const config = Object.fromEntries(options.map(parseOptionAssignment));
    const cluster = await resolveClusterArgument(call, name);
    return runOperation(call, cluster, { type: "reconfigure", reconfigure: { config } });
  },
});

/**
 * Parses an argument such as "sql_mode=ANSI,TRADITIONAL".
 * @throws CliError if it is not an assignment
 */
function parseOptionAssignment(word: string): [option: string, value: MysqlOptionValue] {
  const at = word.indexOf("=");
  if (at < 1)
    throw createUsageError(
      `an option must have the form name=value, for example max_connections=800; got ${JSON.stringify(word)}`,
    );
  return [word.slice(0, at), parseOptionInput(word.slice(at + 1))];
}
