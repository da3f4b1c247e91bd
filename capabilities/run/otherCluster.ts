/** Clients for sending replication requests to the agents of this cluster and of its peer cluster. */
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

/** Parses "namespace/name". */
export function placeIn(text = ""): Place | undefined {
  const [namespace, name] = text.split("/");
  return namespace && name ? { namespace, name } : undefined;
}

export const clusterRef = ({ name, namespace }: Place) => ({
  apiVersion: API_VERSION,
  kind: "MySQLCluster",
  namespace,
  name,
});

export interface SiteLeader {
  /** Throws an error with the agent's reason if the request is rejected. */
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
 * Reads the primary in another Kubernetes cluster through this cluster's primary. It accepts no commands.
 * With `whileAsking`, a replica cluster that no longer requests promotion counts as a failure.
 */
export const farLeader = (own: SiteLeader, { whileAsking = false } = {}): SiteLeader => ({
  async order(request) {
    if (request.do !== "await")
      throw new Error("cannot send commands to a MySQLCluster in another Kubernetes cluster");
    const answer = await own.order({ ...request, do: "far" });
    if (whileAsking && answer.status.phase === "follows" && answer.asks !== true)
      throw new Error("the remote cluster no longer requests promotion");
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

/** Returns undefined if the instance has no pod with an address, or the agent Secret is missing. */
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
