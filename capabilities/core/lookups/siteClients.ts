/** Clients for sending replication requests to the agents of this cluster and of its peer cluster. */
import { getAgentAddress } from "../../../lib/agentClient/client";
import { API_VERSION, resourceNames } from "../../../api/kinds/names";
import {
  SITE_PHASE,
  WRITER_ACTION,
  type WriterRoleResponse,
  type WriterRoleRequest,
} from "../../../api/wire/site";
import type { Pod } from "../../../lib/kube/objects";
import { readSecret, decodeSecretValue } from "../cluster/secrets/secrets";
import type { ReconcileContext } from "../reconciler/context";
import { getInstancePodRef } from "../cluster/objects";
import { type AgentEndpoint, findAgentEndpoint } from "./agentEndpoint";
import { formatGtidSet, type GtidSet } from "../../../api/mysql/gtid";

export interface NamespacedClusterName {
  readonly name: string;
  readonly namespace: string;
}

/** Parses "namespace/name". */
export function parseNamespacedClusterName(text = ""): NamespacedClusterName | undefined {
  const [namespace, name] = text.split("/");
  return namespace && name ? { namespace, name } : undefined;
}

export const buildClusterRef = ({ name, namespace }: NamespacedClusterName) => ({
  apiVersion: API_VERSION,
  kind: "MySQLCluster",
  namespace,
  name,
});

export interface SitePrimaryClient {
  /** Throws an error with the agent's reason if the request is rejected. */
  order(request: WriterRoleRequest): Promise<WriterRoleResponse>;
}

/** Returns the primary's status and executed GTIDs without waiting, and changes nothing. */
export const READ_SITE_STATE = { do: WRITER_ACTION.awaitGtids, gtids: "", forMs: 0 } as const;

/** The cluster replicates from the other one, or is about to after a forced demotion. */
export const isReplicaPhase = (phase: string | undefined): boolean =>
  phase === SITE_PHASE.replica || phase === SITE_PHASE.rejoining;

const MAX_GTID_TEXT_LENGTH = 200;

/** Formats a GTID set for a message, and shortens a long one. */
export function abbreviateGtidSet(gtids: GtidSet): string {
  const text = formatGtidSet(gtids);
  return text.length > MAX_GTID_TEXT_LENGTH ? `${text.slice(0, MAX_GTID_TEXT_LENGTH)}…` : text;
}

export function createOwnPrimaryClient(
  context: ReconcileContext,
  name: string,
): SitePrimaryClient | undefined {
  const agent = findAgentEndpoint(context, name);
  return agent && { order: (request) => context.agents.sendSiteCommand(...agent, request) };
}

/**
 * Reads the primary in another Kubernetes cluster through this cluster's primary. It accepts no commands.
 * With `needsPromotionRequest`, a replica cluster that no longer requests promotion counts as a failure.
 */
export const createRemotePrimaryClient = (
  localPrimary: SitePrimaryClient,
  { needsPromotionRequest = false } = {},
): SitePrimaryClient => ({
  async order(request) {
    if (request.do !== WRITER_ACTION.awaitGtids)
      throw new Error("cannot send commands to a MySQLCluster in another Kubernetes cluster");
    const response = await localPrimary.order({ ...request, do: WRITER_ACTION.awaitRemote });
    if (needsPromotionRequest && response.status.phase === SITE_PHASE.replica && response.asks !== true)
      throw new Error("the remote cluster no longer requests promotion");
    return response;
  },
});

export async function createPeerPrimaryClient(
  context: ReconcileContext,
  clusterRef: NamespacedClusterName,
  primary: string | undefined,
): Promise<SitePrimaryClient | undefined> {
  const agent = primary === undefined ? undefined : await resolvePeerAgent(context, clusterRef, primary);
  return agent && { order: (request) => context.agents.sendSiteCommand(...agent, request) };
}

/** Returns undefined if the instance has no pod with an address, or the agent Secret is missing. */
export async function resolvePeerAgent(
  { kube }: ReconcileContext,
  { name, namespace }: NamespacedClusterName,
  instance: string,
): Promise<AgentEndpoint | undefined> {
  const [pod, secret] = await Promise.all([
    kube.get<Pod>(getInstancePodRef(namespace, instance)),
    readSecret(kube, namespace, resourceNames.agentSecret(name)),
  ]);
  const ip = pod?.status?.podIP;
  const address = getAgentAddress(
    { name, namespace },
    { name: instance, pod: ip === undefined ? {} : { ip } },
  );
  if (!address || !secret) return undefined;
  const [certificate = "", key = "", authority = ""] = ["tls.crt", "tls.key", "ca.crt"].map((file) =>
    decodeSecretValue(secret, file),
  );
  return [address, { certificate, key, authority }];
}
