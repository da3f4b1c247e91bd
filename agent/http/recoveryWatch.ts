/**
 * Asks the voters that this member has lost contact with whether they have recovered without it (docs/adr/0154).
 * Nothing waits for the answers, so a failover takes no longer.
 */
import type { ClusterIntent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { pollOnSharedTimer } from "../runtime/pollTimer";
import type { ReplicationTopology } from "../topology/topology";

const POLL_INTERVAL_MS = 1_000;
const SILENT_AFTER_MS = 2_000;

export interface RecoveryWatchOptions {
  readonly instance: string;
  readonly topology: Pick<ReplicationTopology, "member" | "report">;
  readonly getIntent: () => ClusterIntent | undefined;
  /** @throws if the member does not respond. */
  readonly fetchStatus: (instance: string) => Promise<MemberStatus>;
  readonly onStatus: (status: MemberStatus) => void;
}

/** A member that follows a leader leaves the question to that leader. */
function listSilentVoters({ instance, topology, getIntent }: RecoveryWatchOptions): readonly string[] {
  const { members = [], stopped } = getIntent() ?? {};
  const voters = members.filter(({ role }) => role === "voter").map(({ name }) => name);
  const { clusterId, mayWrite, knownLeaders } = topology.member();
  if (stopped === true || clusterId === "" || !voters.includes(instance)) return [];
  const peers = mayWrite ? topology.report().peers : undefined;
  if (!peers && knownLeaders.length > 0) return [];
  const answering = peers?.filter(({ answeredMsAgo = Infinity }) => answeredMsAgo < SILENT_AFTER_MS) ?? [];
  return voters.filter((name) => name !== instance && !answering.some((peer) => peer.name === name));
}

export function watchForRecovery(options: RecoveryWatchOptions): void {
  const pending = new Set<string>();
  const poll = (): void => {
    for (const name of listSilentVoters(options).filter((one) => !pending.has(one))) {
      pending.add(name);
      void options
        .fetchStatus(name)
        .then(options.onStatus, () => undefined)
        .finally(() => pending.delete(name));
    }
  };
  poll();
  pollOnSharedTimer(poll, POLL_INTERVAL_MS);
}
