/** Executes at most one step of a rolling restart or an agent update per reconciliation. */
import { names } from "../../api/kinds/names";
import type { Context } from "../run/context";
import { pendingEffect } from "../run/pendingEffects";
import { scaling } from "../run/status/scaling";
import { decideRollout, type Step } from "./decide";
import { restartsOf } from "../run/restarts";
import { decideRenewal, type Renewal } from "./renewal";
import { closedWindow } from "../cluster/closedWindow";
import type { ObservedInstance } from "../cluster/instance";
import { addressOf } from "../../agentClient/agents";
import type { Observed, Rollout } from "../run/observed";
import { parseDurationMs } from "../../api/kinds/duration";
import { errorText } from "../../api/kinds/errorText";
import { rfc3339 } from "../../kube/time";
import type { Pace } from "./pace";

type Taken = Pick<Rollout, "waitsFor" | "restarted" | "byPerson" | "isWindow"> & {
  readonly isPaused?: boolean;
};

export async function reconcileRollout(context: Context): Promise<Partial<Observed>> {
  const outdated = [...restartsOf(context.members.all).outdated].map(([{ name }, why]) => ({ name, why }));
  const byHand = context.cluster.spec.update.strategy === "onDelete";
  const taken = await restartNext(context);
  const renewed = taken === undefined || taken.isPaused ? ((await renewNext(context)) ?? taken) : taken;
  const { waitsFor, restarted, byPerson, isWindow } = renewed ?? {};
  const rests = { ...(byPerson && { byPerson }), ...(isWindow && { isWindow }) };
  const since = outdated.length > 0 && { since: sinceOf(context.cluster) ?? rfc3339(context.now) };
  return { rollout: { outdated, byHand, waitsFor, restarted, ...rests, ...since } };
}

/** Returns when the current change was first observed, according to the status. */
const sinceOf = ({ status }: Context["cluster"]): string | undefined => status?.rollout?.since;

const without = ({ do: _, ...rest }: Extract<Step | Renewal, { readonly do: "wait" }>): Taken => rest;

function paceOf({ cluster, now }: Context): Pace {
  const { canary, settle, primary } = cluster.spec.update;
  const since = sinceOf(cluster);
  const own = { canary, primary, settleMs: parseDurationMs(settle), now: now.getTime() };
  const window = cluster.spec.maintenance?.restarts === "window" ? closedWindow(cluster, now) : undefined;
  return { ...own, ...(since !== undefined && { since }), ...(window !== undefined && { window }) };
}

/** Returns undefined if no restart is pending. */
async function restartNext(context: Context): Promise<Taken | undefined> {
  const { cluster, members, observed } = context;
  const { strategy } = cluster.spec.update;
  const { exchange } = observed;
  const before = { busy: scaling(context), settling: pendingEffect(context) };
  const step = decideRollout({ members, strategy, exchange, pace: paceOf(context), ...before });
  switch (step.do) {
    case "nothing":
      return undefined;
    case "wait":
      return without(step);
    case "pause":
      return { waitsFor: step.waitsFor, isPaused: true };
    case "handOver":
      return { waitsFor: await handOver(context, step.from) };
    case "restart": {
      const { name, pod } = step.instance;
      const ref = { apiVersion: "v1", kind: "Pod", namespace: context.namespace, name: names.pod(name) };
      // On SIGTERM, the agent transfers leadership if it has it, and then stops mysqld.
      await context.kube.delete(ref, pod?.uid);
      return { restarted: { name, why: step.why } };
    }
  }
}

/** Returns what the rollout waits for next. */
async function handOver(context: Context, from: ObservedInstance): Promise<string> {
  const { credentials } = context.observed;
  const address = addressOf(context, from);
  if (!credentials || !address) return `${from.name} to respond`;
  const reason = "rolling restart";
  const answer = await context.agents
    .transfer(address, credentials, { reason, spare: true })
    .catch(errorText);
  if (typeof answer === "string") return `${from.name} to switch over: ${answer}`;
  return answer.accepted ? `${from.name} to switch over` : `${from.name} to switch over: ${answer.reason}`;
}

const isRenewalDue = ({ cluster, observed, now }: Context): boolean =>
  observed.needsCurrentAgents ??
  (cluster.spec.update.agent === "window" && closedWindow(cluster, now) === undefined);

async function renewNext(context: Context): Promise<Taken | undefined> {
  const { cluster, members, bundle, bundleSentAtByPod, observed } = context;
  const { credentials } = observed;
  if (scaling(context) !== undefined || !bundle || !credentials) return undefined;
  const { primary } = cluster.spec.update;
  const policy = isRenewalDue(context) ? "now" : cluster.spec.update.agent;
  const now = context.now.getTime();
  const own = { members, sha256: bundle.sha256, policy, primary, sent: bundleSentAtByPod, now };
  const step = decideRenewal({ ...own, settling: pendingEffect(context) });
  if (step.do === "nothing") return undefined;
  if (step.do === "wait") return without(step);
  const { name, pod } = step.instance;
  const address = addressOf(context, step.instance);
  if (!address) return undefined;
  bundleSentAtByPod.set(pod?.uid ?? "", now);
  const answer = await context.agents.renew(address, credentials, bundle).catch(errorText);
  return {
    waitsFor:
      typeof answer === "string"
        ? `${name} to accept the agent update: ${answer}`
        : `${name} to start its updated agent`,
  };
}
