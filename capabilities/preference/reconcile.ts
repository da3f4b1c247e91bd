/** Switches over to the preferred primary. */
import { membersOf, VOTERS } from "../../api/kinds/members";
import { MYSQLOPERATION_KIND, type MySQLOperation } from "../../api/kinds/mysqloperation";
import { API_VERSION } from "../../api/kinds/names";
import { errorText } from "../../api/kinds/errorText";
import { weightOf } from "../../api/plan/groups";
import { isOpen } from "../../api/plan/windows";
import { addressOf } from "../../agentClient/agents";
import { isNextAfter } from "../cluster/members/leadership";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { pendingEffect } from "../run/pendingEffects";
import { scaling } from "../run/status/scaling";
import { decidePreference, type Voter } from "./decide";

/** Runs after the rollout reconciler, whose own switchovers take precedence. */
export async function reconcilePreference(context: Context): Promise<Partial<Observed>> {
  const { members, now } = context;
  const { leader } = members;
  if (!leader || !context.cluster.spec.overrides?.some(({ weight }) => weight !== undefined)) return {};
  const step = decidePreference({
    voters: votersIn(context),
    leader: leader.name,
    last: leader.lastFailover,
    busy: busyWith(context),
    nowMs: now.getTime(),
  });
  if (step.do === "nothing") return {};
  const { to } = step;
  if (step.do === "wait") return { preference: without(step) };
  // A user's switchover holds until the next failover. This check needs an API request, so it comes last.
  const asked = await switchoverBefore(context, leader);
  if (asked !== undefined) return {};
  const refusal = await handOver(context, to);
  return { preference: { to, ...(refusal !== undefined && { waitsFor: refusal }) } };
}

const without = ({ do: _, ...rest }: { readonly do: "wait" } & NonNullable<Observed["preference"]>) => rest;

const votersIn = ({ cluster, members }: Context): readonly Voter[] =>
  membersOf(cluster).flatMap(({ group, name, ordinal }) => {
    const one = members.all.find((each) => each.name === name);
    if (group !== VOTERS || !one || !members.hasVote(name)) return [];
    const { readySince } = one.pod ?? {};
    const readySinceMs = readySince === undefined ? undefined : Date.parse(readySince);
    return [{ name, weight: weightOf(cluster.spec, ordinal), lacks: members.lacks(one), readySinceMs }];
  });

/** Returns a `waitsFor` phrase for work that a switchover must not overlap with. */
function busyWith(context: Context): string | undefined {
  const { cluster, observed, now } = context;
  const { maintenance } = cluster.spec;
  const { operation, exchange, backups, rollout } = observed;
  if (operation) return `MySQLOperation ${operation.name} to complete`;
  if (exchange) return `MySQLRestore ${exchange.name} to be concluded`;
  if (backups?.active !== undefined) return `MySQLBackup ${backups.active} to complete`;
  if (rollout && rollout.outdated.length > 0) return "the rolling restart to complete";
  const isClosed = maintenance?.restarts === "window" && !isOpen(maintenance.windows, now);
  return scaling(context) ?? pendingEffect(context) ?? (isClosed ? "a maintenance window" : undefined);
}

/** Returns the name of the MySQLOperation that made this member the primary, if any. */
async function switchoverBefore(
  { kube, namespace, name }: Context,
  leader: NonNullable<Context["members"]["leader"]>,
): Promise<string | undefined> {
  const all = await kube.list<MySQLOperation>({
    apiVersion: API_VERSION,
    kind: MYSQLOPERATION_KIND,
    namespace,
  });
  const mine = all.filter(({ spec }) => spec.cluster === name && /^(switchover|failover)$/.test(spec.type));
  return mine.find(
    ({ status }) => status?.phase === "Succeeded" && isNextAfter(leader, status.before?.["term"]),
  )?.metadata.name;
}

/** Returns a `waitsFor` phrase if the switchover did not start. */
async function handOver(context: Context, to: string): Promise<string | undefined> {
  const { credentials, instances = [] } = context.observed;
  const from = instances.find(({ name }) => name === context.members.leader?.name);
  const address = from && addressOf(context, from);
  if (!credentials || !address) return "the primary to become reachable";
  const wanted = { to, reason: `${to} is preferred`, spare: true };
  const answer = await context.agents.transfer(address, credentials, wanted).catch(errorText);
  if (typeof answer === "string") return `the primary to respond (${answer})`;
  return answer.accepted ? undefined : `the primary to accept the switchover (${answer.reason})`;
}
