import { formatCount } from "../../../utils/formatCount";
import { toPlainText } from "../../../utils/plainText";
import { formatBytes, throwPlainError, TransferProgress } from "../dumps/progress";
import { defineCommand } from "../framework/command";
import type { FlagDefinitions } from "../framework/flags";
import { ACCOUNT_FLAG } from "../sql/account";

const FLAGS = {
  database: {
    type: "string",
    valueName: "DATABASE",
    help: "Database to dump. Defaults to the application's database.",
  },
  ...ACCOUNT_FLAG,
} as const satisfies FlagDefinitions;

export const exportCommand = defineCommand({
  name: "export",
  help: "Dump a database to a local SQL file",
  args: [{ name: "CLUSTER" }, { name: "FILE" }],
  flags: FLAGS,
  description: [
    "Dumps the tables, views, triggers, routines and events of one database from a snapshot on the primary, without blocking writes. The import command and the mysql client both load the file. A name that ends in .gz selects gzip. The file appears only when it is complete.",
  ],
  examples: `
# Dump the application's database in the cluster shop
kubectl porpoise export shop shop.sql.gz
# Dump another database
kubectl porpoise export shop orders.sql --database=orders --account=root`,
  async run(call) {
    const [cluster = "", file = ""] = call.args;
    const { runUntilStopped } = await import("../framework/kubectlProcess");
    const { assertExportPath, exportDump } = await import("../dumps/exportDump");
    const { connectToPrimary } = await import("../dumps/podClient");
    assertExportPath(file);
    const progress = new TransferProgress(call.host);
    const result = await runUntilStopped(call.host.signal, async (signal) => {
      const startClient = await connectToPrimary(call, signal);
      return exportDump({ file, database: call.flags.database, startClient, progress, signal });
    })
      .catch(throwPlainError)
      .finally(() => progress.clear());
    call.output.show({ file, ...result }, () => [
      `Exported ${toPlainText(result.database)} from ${cluster} to ${file}: ${formatCount(result.tables, "table")}, ${formatBytes(result.bytes)} of SQL`,
    ]);
  },
});
