import { STATEMENT_EXAMPLE, type Statements } from "../../../api/wire/statements";
import { messageIn } from "../../../api/wire/schema";
import { askAgent, type Member } from "../frame/agent";
import { clusterNamed } from "../frame/clusters";
import { Failure, misused } from "../frame/failure";
import type { Switches } from "../frame/switches";
import { verb, type Call } from "../frame/verb";
import { sessionOf } from "../sql/session";
import { statementsOf } from "../top/ask";
import { ordered, ORDERS, span, type Order } from "../top/figures";
import { aboutOne, tableOf } from "../top/page";

const SWITCHES = {
  by: { type: "string", value: "KEY", choices: ORDERS, defaultText: "time", help: "Sort key." },
  limit: {
    type: "string",
    value: "NUMBER",
    defaultText: "10",
    help: "Number of queries to show, from 1 to 50.",
  },
  digest: {
    type: "string",
    value: "DIGEST",
    help: "Show the details of the query whose digest has this prefix.",
  },
  replica: { type: "boolean", help: "Read the statistics of a replica instead of the primary." },
  instance: {
    type: "string",
    value: "INSTANCE",
    help: "Read the statistics of this instance, for example shop-2.",
  },
} as const satisfies Switches;

export const top = verb({
  name: "top",
  help: "Show the most expensive queries of the last hour",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  examples: `
# Show the queries with the highest total time on the primary
kubectl porpoise top shop
# Show the queries that examined the most rows on a replica
kubectl porpoise top shop --by=rows --replica
# Show one query with sample values and its execution plan
kubectl porpoise top shop --digest=8a2d3739`,
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const { by = "time", digest, replica, instance: wish } = call.switches;
    const { instance, role } = sessionOf(cluster, { account: "app", replica, instance: wish });
    const { name, namespace = "default" } = cluster.metadata;
    const member = { cluster: name, namespace, instance };
    const most = limitOf(call.switches.limit);
    const statistics = await statementsOf(call, member);
    if (digest !== undefined) return showOne(call, member, { statistics, digest });
    const statements = ordered(statistics.statements, by as Order).slice(0, most);
    const { paint } = call.output;
    call.output.show({ instance, ...statistics, statements }, () => [
      `Top queries on ${instance} (${role}) in the last ${span(statistics.since, call.world.nowMs())}`,
      ...tableOf({ statements, seconds: statistics.seconds, columns: call.world.out.columns, paint }),
    ]);
  },
});

const MOST = 50;

function limitOf(text = "10"): number {
  const limit = Number(text);
  if (!Number.isInteger(limit) || limit < 1 || limit > MOST)
    throw misused(`--limit must be an integer from 1 to ${MOST}; got ${text}`);
  return limit;
}

async function showOne(
  call: Call<typeof SWITCHES>,
  member: Member,
  { statistics, digest }: { readonly statistics: Statements; readonly digest: string },
): Promise<void> {
  const found = statistics.statements.filter((one) => one.digest.startsWith(digest));
  const [first] = found;
  if (first === undefined || digest === "")
    throw new Failure(`no query of the last hour has a digest that starts with ${digest}`);
  if (new Set(found.map((one) => one.digest)).size > 1)
    throw misused(`--digest=${digest} matches more than one query; use a longer prefix`);
  const answer = messageIn(
    STATEMENT_EXAMPLE,
    await askAgent(call, member, { path: `/v1/statements/${first.digest}` }),
  );
  const example = typeof answer === "string" ? { noPlan: answer } : answer;
  call.output.show({ instance: member.instance, ...first, ...example }, () => aboutOne(first, example));
}
