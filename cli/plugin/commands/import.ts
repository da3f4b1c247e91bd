import { formatCount } from "../../../utils/formatCount";
import { formatBytes, TransferProgress } from "../dumps/progress";
import { defineCommand } from "../framework/command";
import type { FlagDefinitions } from "../framework/flags";
import { ACCOUNT_FLAG } from "../sql/account";

const FLAGS = {
  database: {
    type: "string",
    valueName: "DATABASE",
    help: "Load the dump into this database, whichever one it names. With --account=root, the database is created if necessary.",
  },
  ...ACCOUNT_FLAG,
} as const satisfies FlagDefinitions;

export const importCommand = defineCommand({
  name: "import",
  help: "Load a local SQL dump into a cluster",
  args: [{ name: "CLUSTER" }, { name: "FILE" }],
  flags: FLAGS,
  description: [
    "Loads a plain or compressed dump from mysqldump, mariadb-dump, phpMyAdmin, Workbench, Navicat, HeidiSQL or DBeaver. Definers, storage engines and other settings of the original server are converted, and row data is never changed. Most dumps replace existing tables of the same name.",
    "The dump goes into the application's database, unless it names databases that the account can use. The account root can use and create any database.",
  ],
  examples: `
# Load a dump into the application's database in the cluster shop
kubectl porpoise import shop shop.sql.gz
# Load a dump of several databases
kubectl porpoise import shop all.sql --account=root`,
  async run(call) {
    const [cluster = "", file = ""] = call.args;
    const { runUntilStopped } = await import("../framework/kubectlProcess");
    const { assertRegularFile } = await import("../dumps/file");
    const { importDump } = await import("../dumps/importDump");
    const { connectToPrimary } = await import("../dumps/podClient");
    await assertRegularFile(file);
    const progress = new TransferProgress(call.host);
    const result = await runUntilStopped(call.host.signal, async (signal) => {
      const startClient = await connectToPrimary(call, signal);
      return importDump({ file, database: call.flags.database, startClient, progress, signal });
    }).finally(() => progress.clear());
    call.output.show({ file, ...result }, () => [
      `Imported ${file} into ${result.databases.join(", ")} on ${cluster}: ${formatCount(result.statements, "statement")}, ${formatBytes(result.bytes)}`,
    ]);
  },
});
