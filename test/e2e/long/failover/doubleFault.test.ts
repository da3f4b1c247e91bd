/**
 * Injects a second fault during recovery from the first. test/faults draws such combinations at random; here
 * each runs once on Kubernetes.
 */
import { describe } from "vitest";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { readMemberStatuses } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import type { InstancePodSnapshot, ClusterStateSnapshot } from "../../../kit/cluster/snapshot";
import { waitFor } from "../../../kit/waits";
import { killPodProcess, freezePodProcess } from "../../../../sandbox/faults";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  getNamespacedPodName,
  clusterTest,
  runUnderWriteLoad,
  waitForClusterRecovery,
  ensureHealthyCluster,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

/** Covers two elections and the return of a member, without which no commit is acknowledged. */
const MAX_DOUBLE_OUTAGE_MS = 60_000;
/**
 * The initial timeout for polling an agent, doubled on each attempt. It is short so that one busy agent does
 * not hide the state of the others.
 */
const POLL_TIMEOUT_MS = 200;

interface DoubleFault {
  readonly name: string;
  /** Injects the first fault and returns its time (epoch ms). */
  readonly injectFirst: (start: ClusterStateSnapshot) => Promise<number>;
  /** Matches the member state that triggers the second fault. */
  readonly isTriggerState: (status: MemberStatus) => boolean;
  /** Whose mysqld the second fault kills: the matching member's or the primary's. */
  readonly secondVictim: "itself" | "the primary";
}

const killPrimary = async (start: ClusterStateSnapshot): Promise<number> =>
  (await killPodProcess(getNamespacedPodName(getPrimaryAndTerm(start).primary), "mysqld")).at;

/** Deletes a replica's data directory but not its agent's state, which forces a clone. */
async function emptyReplica(start: ClusterStateSnapshot): Promise<number> {
  const { primary } = getPrimaryAndTerm(start);
  const replica = start.pods.find(({ instance }) => instance !== primary)?.name ?? "";
  const at = Date.now();
  // Freeze mysqld, which would otherwise create new files or exit during the deletion.
  await freezePodProcess(`${E2E_NAMESPACE}/${replica}`, "mysqld");
  await kubectlInNamespace("exec", replica, "-c", "mysql", "--", "sh", "-c", "rm -rf /data/mysql/*");
  await killPodProcess(`${E2E_NAMESPACE}/${replica}`, "mysqld");
  return at;
}

const DOUBLE_FAULTS: readonly DoubleFault[] = [
  {
    name: "the candidate's mysqld dies during its election or promotion",
    injectFirst: killPrimary,
    isTriggerState: ({ phase }) => /requesting votes to become primary|^elected in term/.test(phase),
    secondVictim: "itself",
  },
  {
    name: "the new primary's mysqld dies while the old primary is rewound",
    injectFirst: killPrimary,
    isTriggerState: ({ mysqld }) => mysqld === "rewinding",
    secondVictim: "the primary",
  },
  {
    name: "the primary's mysqld dies during a clone",
    injectFirst: emptyReplica,
    isTriggerState: ({ mysqld }) => mysqld === "cloning",
    secondVictim: "the primary",
  },
];

/**
 * Returns the member in the trigger state, or undefined if that state passed between two polls. It polls the
 * agents directly because the cluster status lags too much.
 */
function waitForTriggerState(
  start: ClusterStateSnapshot,
  { name, isTriggerState }: DoubleFault,
  pollTimeoutMs: number,
): Promise<MemberStatus | undefined> {
  const { term } = getPrimaryAndTerm(start);
  return waitFor(name, { deadlineMs: 60_000, intervalMs: 5 }, async () => {
    const members = [...(await readMemberStatuses(start.pods, pollTimeoutMs)).values()];
    const found = members.find(isTriggerState);
    // Every recovery ends in a later term or with cloned data.
    const isNew = ({ name: memberName, ...one }: MemberStatus): boolean =>
      one.term > term || one.serverUuid !== start.members.get(memberName)?.serverUuid;
    const isFinished = members.length === 3 && members.every(({ ready }) => ready) && members.some(isNew);
    if (found || isFinished) return { value: found };
    return members.map(({ name: memberName, phase }) => `${memberName} ${phase}`).join("; ");
  });
}

/** Injects the first fault, and repeats it if the trigger state was missed. */
async function injectFirstFault(double: DoubleFault): Promise<{
  readonly initialState: ClusterStateSnapshot;
  readonly injectedAtMs: number;
  readonly triggerStatus: MemberStatus;
}> {
  for (let tries = 0; tries < 5; tries += 1) {
    const initialState = await ensureHealthyCluster();
    const injectedAtMs = await double.injectFirst(initialState);
    const triggerStatus = await waitForTriggerState(initialState, double, POLL_TIMEOUT_MS * 2 ** tries);
    if (triggerStatus) return { initialState, injectedAtMs, triggerStatus };
  }
  throw new Error(`${double.name}: the trigger state was not observed in 5 attempts`);
}

/** Returns the member with the primary role, even if its promotion is not complete. */
const waitForElectedPrimary = (pods: readonly InstancePodSnapshot[]): Promise<string> =>
  waitFor("a leader", { deadlineMs: 30_000, intervalMs: 5 }, async () => {
    const members = [...(await readMemberStatuses(pods)).values()];
    const leader = members.find(({ role }) => role === "primary");
    return leader ? { value: leader.name } : "there is no primary";
  });

describe("all members recover without losing an acknowledged row when", () => {
  for (const double of DOUBLE_FAULTS)
    clusterTest(double.name, () =>
      runUnderWriteLoad({}, async (writers) => {
        const { initialState, injectedAtMs, triggerStatus } = await injectFirstFault(double);
        const victim =
          double.secondVictim === "itself"
            ? triggerStatus.name
            : await waitForElectedPrimary(initialState.pods);
        await killPodProcess(getNamespacedPodName(victim), "mysqld");
        await writers.waitForCommit(Date.now(), 60_000);
        await waitForClusterRecovery(initialState, { allowSameTerm: false });
        checkWriteGap(double.name, writers, injectedAtMs, MAX_DOUBLE_OUTAGE_MS);
      }),
    );
});
