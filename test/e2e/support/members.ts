/** Helpers that change a cluster's membership and wait until the status and the primary confirm it. */
import {
  readAgentCredentials,
  readCluster,
  readClusterEvents,
  readMemberStatuses,
  readInstancePods,
  type ClusterRef,
} from "../../kit/cluster/read";
import { findWritablePrimary } from "../../kit/cluster/snapshot";
import { waitFor } from "../../kit/waits";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { buildInstanceHostname, getInstanceName, resourceNames } from "../../../api/kinds/names";
import { HttpAgentClient } from "../../../lib/agentClient/client";
import { kubectl } from "../../../sandbox/kube";
import { HEALTHY_TIMEOUT_MS } from "./sharedCluster";

export const listInstanceNames = ({ name }: ClusterRef, count: number): string[] =>
  Array.from({ length: count }, (_, n) => resourceNames.instance(name, n));

/** Changes the spec as `kubectl patch` does. */
export async function patchClusterSpec({ namespace, name }: ClusterRef, spec: object): Promise<void> {
  const patch = JSON.stringify({ spec });
  await kubectl(["-n", namespace, "patch", "mysqlcluster", name, "--type=merge", "-p", patch]);
}

/** Scales the cluster through the scale subresource. */
export async function scaleCluster({ namespace, name }: ClusterRef, replicas: number): Promise<void> {
  await kubectl(["-n", namespace, "scale", "mysqlcluster", name, `--replicas=${replicas}`]);
}

/** Returns the status that the primary's agent reports. Throws if there is no primary. */
export async function readPrimaryStatus(ref: ClusterRef): Promise<MemberStatus> {
  const leader = findWritablePrimary({ members: await readMemberStatuses(await readInstancePods(ref)) });
  if (!leader) throw new Error(`cluster ${ref.name} has no primary`);
  return leader;
}

/** Returns the voters in a member's Raft configuration. */
export const listVoterNames = ({ configuration }: MemberStatus): string[] =>
  (configuration?.voters ?? []).map(getInstanceName).sort();

/**
 * Requests a switchover as the controller does. Retries for two minutes, then throws with the primary's
 * reason.
 */
export async function switchPrimaryTo(ref: ClusterRef, to: string): Promise<void> {
  const { namespace, name } = ref;
  const credentials = await readAgentCredentials(ref);
  const agents = new HttpAgentClient();
  await waitFor(`${to} to become the primary`, { deadlineMs: 120_000, intervalMs: 500 }, async () => {
    const leader = await readPrimaryStatus(ref).catch(() => undefined);
    if (leader?.name === to) return { value: undefined };
    const ip = (await readInstancePods(ref)).find(({ instance }) => instance === leader?.name)?.ip;
    if (!leader || ip === undefined) return "there is no primary";
    const address = { ip, host: buildInstanceHostname(name, leader.name, namespace) };
    const response = await agents.transfer(address, credentials, { to, reason: "requested by a test" });
    return response.accepted ? `${leader.name} is switching over` : response.reason;
  });
}

/**
 * Waits until the current generation is Ready with exactly these members and voters. By default, all members
 * vote.
 */
export function waitForClusterMembers(
  ref: ClusterRef,
  { members, voters = members }: { readonly members: readonly string[]; readonly voters?: readonly string[] },
  deadlineMs = HEALTHY_TIMEOUT_MS,
): Promise<void> {
  return waitFor(`members ${members.join(", ")}`, { deadlineMs, intervalMs: 500 }, async () => {
    const cluster = await readCluster(ref);
    const { status, metadata } = cluster ?? {};
    if (status?.observedGeneration !== metadata?.generation)
      return "the status describes an older generation";
    if (status?.phase !== "Ready") {
      const unready = (status?.members ?? [])
        .filter(({ ready }) => !ready)
        .map((one) => `${one.name} ${one.phase}`);
      return `the phase is ${status?.phase}: ${unready.join("; ")}`;
    }
    const found = (status.members ?? []).map(({ name }) => name).sort();
    if (found.join() !== [...members].sort().join()) return `members are ${found.join(", ")}`;
    const pods = await readInstancePods(ref);
    if (pods.length !== members.length) return `${pods.length} pods exist`;
    const voting = listVoterNames(await readPrimaryStatus(ref));
    return voting.join() === [...voters].sort().join()
      ? { value: undefined }
      : `voters are ${voting.join(", ")}`;
  });
}

export async function readMemberRoles(ref: ClusterRef): Promise<Record<string, string>> {
  const { status } = (await readCluster(ref)) ?? {};
  return Object.fromEntries((status?.members ?? []).map(({ name, role }) => [name, role]));
}

/** Returns the event reason of the first change of primary after `since` (epoch ms). */
export async function readFirstPrimaryChangeReason(
  ref: ClusterRef,
  since: number,
): Promise<string | undefined> {
  const events = await readClusterEvents(ref, since - 1_000);
  return events.find(({ reason }) => /^(SwitchedOver|FailedOver)$/.test(reason))?.reason;
}
