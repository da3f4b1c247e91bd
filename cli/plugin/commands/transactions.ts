import { formatQuantity } from "../../../api/kinds/quantity";
import { CHANGE_KINDS, type FoundTransaction } from "../../../api/wire/transactionSearch";
import { formatCount } from "../../../utils/formatCount";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";
import { CliError, createUsageError } from "../framework/errors";
import type { FlagDefinitions } from "../framework/flags";
import { getLocalTimeZone } from "../restore/target";
import { parseTransactionFilter } from "../transactions/filter";
import {
  buildTransactionRecord,
  describeFormerNames,
  formatRestoreCommand,
  formatTransactionLine,
  TRANSACTION_HEADER,
} from "../transactions/format";
import { ClusterSearch } from "../transactions/search";

const FLAGS = {
  since: {
    type: "string",
    valueName: "TIME",
    help: "List only transactions committed at or after this time.",
  },
  until: {
    type: "string",
    valueName: "TIME",
    help: "List only transactions committed at or before this time.",
  },
  table: {
    type: "string",
    valueName: "DATABASE.TABLE",
    multiple: true,
    help: "List only transactions that change this table, including DDL.",
  },
  kind: {
    type: "string",
    valueName: "KINDS",
    multiple: true,
    help: `List only these kinds of change, separated by commas: ${CHANGE_KINDS.join(", ")}.`,
  },
  "min-rows": {
    type: "string",
    valueName: "NUMBER",
    help: "List only transactions whose matching changes have at least this many rows.",
  },
} as const satisfies FlagDefinitions;

const HIDDEN_CASCADES_NOTICE =
  "This server does not log the changes that foreign keys make. Add --table for each table that refers to these tables, directly or indirectly, with CASCADE or SET NULL.";

export const transactionsCommand = defineCommand({
  name: "transactions",
  help: "Find transactions in the binary logs and the archive",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  description: [
    "Lists the matching transactions, oldest first, and prints the command that recovers the data from before the last one. -o json prints one object per line, each with its own restore command.",
    'Times have the same forms as in "restore --to", and are in your local time zone unless you specify one. The output is in UTC.',
  ],
  examples: `
# Find a large DELETE
kubectl porpoise transactions shop --table=shop.orders --kind=delete --min-rows=100
# Find out when a table was dropped, truncated or renamed
kubectl porpoise transactions shop --table=shop.orders --kind=ddl
# List everything in a period
kubectl porpoise transactions shop --since="yesterday 23:00" --until="yesterday 23:10"`,
  async run(call) {
    const { output, host, globalFlags } = call;
    if (output.format === "name")
      throw createUsageError("transactions have no names; use -o json or -o yaml");
    const zone = getLocalTimeZone(host.environment);
    const filter = parseTransactionFilter(call.flags, { nowMs: host.nowMs(), zone });
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const { name, namespace } = cluster.metadata;
    const connection = {
      kubeconfig: globalFlags.kubeconfig,
      context: globalFlags.context,
      cluster: globalFlags.cluster,
    };
    const formatRestore = (transaction: FoundTransaction): string =>
      formatRestoreCommand(transaction, { name, namespace, connection });
    const isText = output.format !== "json" && output.format !== "yaml";

    const search = new ClusterSearch(call, cluster, filter);
    let count = 0;
    let last: FoundTransaction | undefined;
    const renames = new Set<string>();
    for await (const transaction of search.run()) {
      if (!isText) output.stream(buildTransactionRecord(transaction, formatRestore(transaction)), "");
      else
        output.printLines([...(count === 0 ? [TRANSACTION_HEADER] : []), formatTransactionLine(transaction)]);
      for (const line of describeFormerNames(transaction)) renames.add(line);
      count += 1;
      last = transaction;
      await host.out.drain?.();
    }
    if (host.signal.aborted) return;

    const summary = `Found ${formatCount(count, "transaction")} after reading ${formatQuantity(search.bytes)} of binary logs.`;
    for (const line of [summary, ...search.coverage.describeLimits(), ...renames]) output.printNotice(line);
    if (last && isText) {
      output.printNotice(`To recover the data from before transaction ${last.gtid}, run:`);
      output.printNotice(`  ${formatRestore(last)}`);
      if (last.mayHideCascades) output.printNotice(HIDDEN_CASCADES_NOTICE);
    }
    if (search.hasFailures) throw new CliError("the list may be incomplete; see the warnings above");
  },
});
