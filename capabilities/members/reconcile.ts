/** Polls every agent for its status, and sends the intent to those that have an older one. */
import { depositionOf } from "../../api/kinds/deposed";
import { siteDelayMs } from "../../api/kinds/siteDelay";
import type { Intent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { Context } from "../run/context";
import { addressOf, type Credentials } from "../../agentClient/agents";
import { intentOf, isBehind, onlineConfigOf } from "../cluster/intent";
import type { ObservedInstance } from "../cluster/instance";
import { heldBy } from "../cluster/stopOrder";
import type { Observed } from "../run/observed";

/** The cache is cleared at this size, which discards the entries of deleted pods. */
const TOLD_MAX = 10_000;

/** An unresponsive agent is an observation, not an error. */
export async function reconcileMembers(context: Context): Promise<Partial<Observed>> {
  const { credentials, instances, exchange } = context.observed;
  // If the instances could not be observed, they must stay unknown instead of becoming an empty list.
  if (!credentials || !instances) return {};
  const isHeld = heldBy(instances) !== undefined;
  const common = {
    ...intentOf({ ...context, closed: exchange?.closed === true, isHeld }, instances),
    ...siteIn(context),
  };
  const observe = async (instance: ObservedInstance): Promise<ObservedInstance> => {
    const intent = { ...common, onlineConfig: onlineConfigOf(context.cluster, instance) };
    const member = await observeMember(context, credentials, { instance, intent });
    return member ? { ...instance, member } : instance;
  };
  return { instances: await Promise.all(instances.map(observe)) };
}

/** A new replica cluster must know its role from the start, even if its source has not been resolved. */
function siteIn({ cluster, observed, initialised }: Context): Pick<Intent, "site"> {
  const { epoch = 0, writer } = depositionOf(cluster) ?? {};
  // Data copied from the source may have no row that names this cluster.
  const copied = observed.exchange?.follows && { begins: true };
  if (writer !== undefined) return { site: { ...observed.site?.followed, deposed: { epoch, writer } } };
  const delayMs = siteDelayMs(cluster.spec);
  const delay = delayMs > 0 ? { delayMs } : {};
  if (observed.site) return { site: { ...observed.site.followed, ...delay, ...copied } };
  if (copied ?? (cluster.spec.replicaOf && !initialised)) return { site: { begins: true, ...delay } };
  // A reconcile that has not found the link must not remove the delay either.
  return delayMs > 0 ? { site: delay } : {};
}

async function observeMember(
  context: Context,
  credentials: Credentials,
  { instance, intent }: { readonly instance: ObservedInstance; readonly intent: Intent },
): Promise<MemberStatus | undefined> {
  const { agents, lastIntentByPod } = context;
  const { uid = "" } = instance.pod ?? {};
  const address = addressOf(context, instance);
  if (address === undefined) return undefined;
  const ask = (): Promise<MemberStatus> => agents.status(address, credentials);
  // Retries once, because one timeout on a busy node means little. A dead agent refuses both attempts
  // immediately.
  const member = await ask()
    .catch(ask)
    .catch(() => undefined);
  // The key includes the bundle, because an updated agent may understand fields that its predecessor dropped.
  const told = `${uid} ${member?.bundle?.sha256 ?? ""}`;
  if (member === undefined || !mustTell(member, intent, lastIntentByPod.get(told))) return member;
  try {
    await agents.putIntent(address, credentials, intent);
    if (lastIntentByPod.size > TOLD_MAX) lastIntentByPod.clear();
    lastIntentByPod.set(told, JSON.stringify(intent));
  } catch {
    lastIntentByPod.delete(told); // The next reconcile sends it again. The status is still valid.
  }
  return member;
}

/**
 * True if the agent's intent is outdated or has another epoch, or if this exact intent is not known to have
 * been delivered.
 */
export function mustTell(
  member: Pick<MemberStatus, "epoch" | "generation">,
  intent: Intent,
  last: string | undefined,
): boolean {
  const { epoch = intent.epoch } = member;
  return isBehind(member, intent) || epoch !== intent.epoch || last !== JSON.stringify(intent);
}
