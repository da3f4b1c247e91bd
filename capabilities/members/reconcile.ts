/** Asks every agent for its status and tells it the intent when it holds an older one. */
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

/** Pods come and go; the memory of the gone ones is not worth keeping. */
const TOLD_MAX = 10_000;

/** Comes after tls and instances. An agent that does not answer is a finding, no error. */
export async function reconcileMembers(context: Context): Promise<Partial<Observed>> {
  const { credentials, instances, exchange } = context.observed;
  // Without a word of Kubernetes' about them nobody is to say that there are none.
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

/** A new cluster that is to follow another must know it from its first moment, whatever is known of that. */
function siteIn({ cluster, observed, initialised }: Context): Pick<Intent, "site"> {
  const { epoch = 0, writer } = depositionOf(cluster) ?? {};
  // The other's data may have no row that names this cluster.
  const copied = observed.exchange?.follows && { begins: true };
  if (writer !== undefined) return { site: { ...observed.site?.followed, deposed: { epoch, writer } } };
  const delayMs = siteDelayMs(cluster.spec);
  const delay = delayMs > 0 ? { delayMs } : {};
  if (observed.site) return { site: { ...observed.site.followed, ...delay, ...copied } };
  if (copied ?? (cluster.spec.replicaOf && !initialised)) return { site: { begins: true, ...delay } };
  // Nor may a run that has not found the link end the delay.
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
  // One lost second on a busy machine is no finding; two are. An agent that is gone refuses both at once.
  const member = await ask()
    .catch(ask)
    .catch(() => undefined);
  // An agent that was renewed may know what the one before has left out.
  const told = `${uid} ${member?.bundle?.sha256 ?? ""}`;
  if (member === undefined || !mustTell(member, intent, lastIntentByPod.get(told))) return member;
  try {
    await agents.putIntent(address, credentials, intent);
    if (lastIntentByPod.size > TOLD_MAX) lastIntentByPod.clear();
    lastIntentByPod.set(told, JSON.stringify(intent));
  } catch {
    lastIntentByPod.delete(told); // The next run tells it again; what it said of itself counts.
  }
  return member;
}

/**
 * Pure. The agent lacks this intent, holds one that no object of ours ever was, or we do not know that it has
 * it.
 */
export function mustTell(
  member: Pick<MemberStatus, "epoch" | "generation">,
  intent: Intent,
  last: string | undefined,
): boolean {
  const { epoch = intent.epoch } = member;
  return isBehind(member, intent) || epoch !== intent.epoch || last !== JSON.stringify(intent);
}
