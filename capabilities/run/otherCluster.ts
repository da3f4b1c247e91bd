/** Another cluster with the same data: where it is, and how its agents and this one's are given orders. */
import { addressOf, type AgentAddress, type Credentials } from "../../agentClient/agents";
import { API_VERSION, names } from "../../api/kinds/names";
import type { SiteAnswer, SiteRequest } from "../../api/wire/site";
import type { Pod, Secret } from "../../kube/objects";
import { valueOf } from "../cluster/secrets";
import type { Context } from "./context";

export interface Place {
  readonly name: string;
  readonly namespace: string;
}

/** Of "namespace/name". */
export function placeIn(text = ""): Place | undefined {
  const [namespace, name] = text.split("/");
  return namespace && name ? { namespace, name } : undefined;
}

export const clusterRef = ({ name, namespace }: Place) => ({
  ...{ apiVersion: API_VERSION, kind: "MySQLCluster" },
  ...{ namespace, name },
});

/** Whoever leads one of the clusters. */
export interface SiteLeader {
  /** @throws Error with its reason */
  order(request: SiteRequest): Promise<SiteAnswer>;
}

export function ownLeader(context: Context, name: string): SiteLeader | undefined {
  const { credentials, instances = [] } = context.observed;
  const instance = instances.find((one) => one.name === name);
  const address = instance && addressOf(context, instance);
  if (!credentials || !address) return undefined;
  return { order: (request) => context.agents.orderSite(address, credentials, request) };
}

/**
 * The primary of a cluster in another Kubernetes, as the own leader reads it: it takes no orders.
 * `whileAsking`: a follower that does not ask for the writes any more has not answered.
 */
export const farLeader = (own: SiteLeader, { whileAsking = false } = {}): SiteLeader => ({
  async order(request) {
    if (request.do !== "await") throw new Error("a cluster in another Kubernetes is only read");
    const answer = await own.order({ ...request, do: "far" });
    if (whileAsking && answer.status.phase === "follows" && answer.asks !== true)
      throw new Error("it does not ask for them any more");
    return answer;
  },
});

export async function leaderOf(
  context: Context,
  place: Place,
  primary: string | undefined,
): Promise<SiteLeader | undefined> {
  const agent = primary === undefined ? undefined : await agentOf(context, place, primary);
  return agent && { order: (request) => context.agents.orderSite(...agent, request) };
}

/** Of an instance of the other cluster; undefined = it has no pod with an address. */
export async function agentOf(
  { kube }: Context,
  { name: c, namespace }: Place,
  instance: string,
): Promise<readonly [AgentAddress, Credentials] | undefined> {
  const [pod, secret] = await Promise.all([
    kube.get<Pod>({ apiVersion: "v1", kind: "Pod", namespace, name: names.pod(instance) }),
    kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name: names.agentSecret(c) }),
  ]);
  const ip = pod?.status?.podIP;
  const address = addressOf(
    { name: c, namespace },
    { name: instance, pod: { ...(ip !== undefined && { ip }) } },
  );
  if (!address || !secret) return undefined;
  const [certificate = "", key = "", authority = ""] = ["tls.crt", "tls.key", "ca.crt"].map((file) =>
    valueOf(secret, file),
  );
  return [address, { certificate, key, authority }];
}
