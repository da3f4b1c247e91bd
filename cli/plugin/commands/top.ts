import { STATEMENT_EXAMPLE_SCHEMA, type TopStatementsReport } from "../../../api/wire/statements";
import { parseWireMessage } from "../../../api/wire/schema";
import { callAgentViaExec, type ClusterMemberRef } from "../framework/agent";
import { resolveClusterArgument } from "../framework/clusters";
import { CliError, createUsageError } from "../framework/errors";
import type { FlagDefinitions } from "../framework/flags";
import { defineCommand, type CommandInvocation } from "../framework/command";
import { selectSqlSessionTarget } from "../sql/session";
import { fetchQueryStatistics } from "../top/fetchStatistics";
import {
  sortQueriesByCost,
  QUERY_SORT_KEYS,
  formatStatisticsPeriod,
  type QuerySortKey,
} from "../top/statistics";
import { formatQueryDetails, formatQueryTable } from "../top/page";

const FLAGS = {
  by: { type: "string", valueName: "KEY", choices: QUERY_SORT_KEYS, defaultText: "time", help: "Sort key." },
  limit: {
    type: "string",
    valueName: "NUMBER",
    defaultText: "10",
    help: "Number of queries to show, from 1 to 50.",
  },
  digest: {
    type: "string",
    valueName: "DIGEST",
    help: "Show the details of the query whose digest has this prefix.",
  },
  replica: { type: "boolean", help: "Read the statistics of a replica instead of the primary." },
  instance: {
    type: "string",
    valueName: "INSTANCE",
    help: "Read the statistics of this instance, for example shop-2.",
  },
} as const satisfies FlagDefinitions;

export const topCommand = defineCommand({
  name: "top",
  help: "Show the most expensive queries of the last hour",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  examples: `
# Show the queries with the highest total time on the primary
kubectl porpoise top shop
# Show the queries that examined the most rows on a replica
kubectl porpoise top shop --by=rows --replica
# Show one query with sample values and its execution plan
kubectl porpoise top shop --digest=8a2d3739`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const { by = "time", digest, replica, instance: requested } = call.flags;
    const { instance, role } = selectSqlSessionTarget(cluster, { replica, instance: requested });
    const { name, namespace = "default" } = cluster.metadata;
    const member = { cluster: name, namespace, instance };
    const limit = parseLimit(call.flags.limit);
    const statistics = await fetchQueryStatistics(call, member);
    if (digest !== undefined) return showQueryDetails(call, member, { statistics, digest });
    const statements = sortQueriesByCost(statistics.statements, by as QuerySortKey).slice(0, limit);
    const { colourise } = call.output;
    call.output.show({ instance, ...statistics, statements }, () => [
      `Top queries on ${instance} (${role}) in the last ${formatStatisticsPeriod(statistics.since, call.host.nowMs())}`,
      ...formatQueryTable({
        statements,
        totalSeconds: statistics.seconds,
        columns: call.host.out.columns,
        colourise,
      }),
    ]);
  },
});

const MAX_LIMIT = 50;

function parseLimit(text = "10"): number {
  const limit = Number(text);
  if (!Number.isInteger(limit) || limit < 1 || limit > MAX_LIMIT)
    throw createUsageError(`--limit must be an integer from 1 to ${MAX_LIMIT}; got ${text}`);
  return limit;
}

async function showQueryDetails(
  call: CommandInvocation<typeof FLAGS>,
  member: ClusterMemberRef,
  { statistics, digest }: { readonly statistics: TopStatementsReport; readonly digest: string },
): Promise<void> {
  const found = statistics.statements.filter((one) => one.digest.startsWith(digest));
  const [first] = found;
  if (first === undefined || digest === "")
    throw new CliError(`no query of the last hour has a digest that starts with ${digest}`);
  if (new Set(found.map((one) => one.digest)).size > 1)
    throw createUsageError(`--digest=${digest} matches more than one query; use a longer prefix`);
  const answer = parseWireMessage(
    STATEMENT_EXAMPLE_SCHEMA,
    await callAgentViaExec(call, member, { path: `/v1/statements/${first.digest}` }),
  );
  const example = typeof answer === "string" ? { noPlan: answer } : answer;
  call.output.show({ instance: member.instance, ...first, ...example }, () =>
    formatQueryDetails(first, example),
  );
}
