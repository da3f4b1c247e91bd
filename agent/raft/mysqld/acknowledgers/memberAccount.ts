/**
 * Finds external replicas among the clients that use the members' own account, which older link Secrets contain
 * (docs/adr/0040). Disconnecting a member would block writes, so a client counts as external only on positive evidence.
 * That evidence never depends on an address, a server UUID or the current membership, all of which change. Pure.
 */
import {
  isDumpThreadStreaming,
  type BinlogDumpThread,
  type DumpThreadSample,
  type DumpThreadVerdict,
  type RegisteredReplica,
} from "./classify";

/** By connection ID. The value is undefined if the Performance Schema does not show the thread. */
export type ObservedThreads = ReadonlyMap<number, DumpThreadVerdict | undefined>;

/** The mysqld of every release registers with its member ID as `report_user` (agent/mysqld/config/config.ts). */
export const isMemberId = (reportUser: string): boolean => /^.+\.[0-9a-f]{8}$/.test(reportUser);

const listMembers = ({ replicas }: DumpThreadSample): RegisteredReplica[] =>
  replicas.filter(({ memberRole }) => memberRole !== undefined);

/** Returns the streaming threads of the members' account, unless the registered members account for all of them. */
export function listMemberAccountThreads(sample: DumpThreadSample): BinlogDumpThread[] {
  const threads = sample.threads.filter(({ isExternal }) => !isExternal);
  return threads.length > listMembers(sample).length ? threads.filter(isDumpThreadStreaming) : [];
}

/** Returns the registered replicas that are not members and that can be stopped by their UUID. */
export function listExternalReplicas(sample: DumpThreadSample): RegisteredReplica[] {
  const members = listMembers(sample);
  return sample.replicas.filter(({ uuid }) => uuid !== "" && !members.some((member) => member.uuid === uuid));
}

/**
 * A member can be missing from SHOW REPLICAS, because another replica with its server ID replaces its row. An
 * unregistered thread is therefore external only if its session differs from that of a member's receiver.
 */
export function isExternalClient(
  { uuid, resemblesMember }: DumpThreadVerdict,
  sample: DumpThreadSample,
): boolean {
  if (listMembers(sample).some((member) => member.uuid === uuid)) return false;
  return resemblesMember === false || listExternalReplicas(sample).some((replica) => replica.uuid === uuid);
}

/**
 * For use without the Performance Schema: whether more clients acknowledge than there are members that may.
 * Returns undefined while a thread starts or ends, or one of another account could explain the surplus.
 */
export function hasSurplusAcknowledger(
  sample: DumpThreadSample,
  verdicts: ReadonlyMap<number, DumpThreadVerdict>,
): boolean | undefined {
  const isSettled = sample.threads.every(
    (thread) =>
      isDumpThreadStreaming(thread) && (!thread.isExternal || verdicts.get(thread.id)?.mode === "async"),
  );
  return isSettled
    ? sample.semiSyncClients > listMembers(sample).filter(({ memberRole }) => memberRole === "voter").length
    : undefined;
}
