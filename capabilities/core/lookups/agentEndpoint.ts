import {
  getAgentAddress,
  type AgentAddress,
  type AgentTlsCredentials,
} from "../../../lib/agentClient/client";
import type { ReconcileContext } from "../reconciler/context";

/** The first two arguments of every request to an agent. */
export type AgentEndpoint = readonly [AgentAddress, AgentTlsCredentials];

/** Returns undefined if the instance has no pod with an address, or the controller has no credentials. */
export function findAgentEndpoint(
  context: ReconcileContext,
  name: string | undefined,
): AgentEndpoint | undefined {
  const { credentials, instances = [] } = context.observed;
  const instance = instances.find((one) => one.name === name);
  const address = instance && getAgentAddress(context, instance);
  return credentials && address && [address, credentials];
}
