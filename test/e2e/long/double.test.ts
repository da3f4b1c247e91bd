/**
 * Injects a second fault during recovery from the first. test/faults draws such combinations at random; here
 * each runs once on Kubernetes.
 */
import { describe } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { readMembers } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import type { PodView, View } from "../../../testkit/cluster/view";
import { waitFor } from "../../../testkit/waits";
import { killInPod, freezeInPod } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { NAMESPACE, podOf, scenario, underWriters, wholeAgain, wholeShop } from "../shop";
import { noteGap } from "../silence";

/** Covers two elections and the return of a member, without which no commit is acknowledged. */
const TWICE_MS = 60_000;
/**
 * The initial timeout for polling an agent, doubled on each attempt. It is short so that one busy agent does
 * not hide the state of the others.
 */
const LOOK_MS = 200;

interface Double {
  readonly name: string;
  /** Injects the first fault and returns its time (epoch ms). */
  readonly first: (start: View) => Promise<number>;
  /** Matches the member state that triggers the second fault. */
  readonly moment: (status: MemberStatus) => boolean;
  /** Whose mysqld the second fault kills: the matching member's or the primary's. */
  readonly then: "itself" | "the primary";
}

const killPrimary = async (start: View): Promise<number> =>
  (await killInPod(podOf(leadershipOf(start).primary), "mysqld")).at;

/** Deletes a replica's data directory but not its agent's state, which forces a clone. */
async function emptyReplica(start: View): Promise<number> {
  const { primary } = leadershipOf(start);
  const replica = start.pods.find(({ instance }) => instance !== primary)?.name ?? "";
  const at = Date.now();
  // Freeze mysqld, which would otherwise create new files or exit during the deletion.
  await freezeInPod(`${NAMESPACE}/${replica}`, "mysqld");
  await kubectl(["-n", NAMESPACE, "exec", replica, "-c", "mysql", "--", "sh", "-c", "rm -rf /data/mysql/*"]);
  await killInPod(`${NAMESPACE}/${replica}`, "mysqld");
  return at;
}

const DOUBLES: readonly Double[] = [
  {
    name: "the candidate's mysqld dies during its election or promotion",
    first: killPrimary,
    moment: ({ phase }) => /requesting votes to become primary|^elected in term/.test(phase),
    then: "itself",
  },
  {
    name: "the new primary's mysqld dies while the old primary is rewound",
    first: killPrimary,
    moment: ({ mysqld }) => mysqld === "rewinding",
    then: "the primary",
  },
  {
    name: "the primary's mysqld dies during a clone",
    first: emptyReplica,
    moment: ({ mysqld }) => mysqld === "cloning",
    then: "the primary",
  },
];

/**
 * Returns the member in the trigger state, or undefined if that state passed between two polls. It polls the
 * agents directly because the cluster status lags too much.
 */
function awaitMoment(
  start: View,
  { name, moment }: Double,
  lookMs: number,
): Promise<MemberStatus | undefined> {
  const { term } = leadershipOf(start);
  return waitFor(name, { deadlineMs: 60_000, everyMs: 5 }, async () => {
    const members = [...(await readMembers(start.pods, lookMs)).values()];
    const found = members.find(moment);
    // Every recovery ends in a later term or with cloned data.
    const isNew = ({ name: of, ...one }: MemberStatus): boolean =>
      one.term > term || one.serverUuid !== start.members.get(of)?.serverUuid;
    const isOver = members.length === 3 && members.every(({ ready }) => ready) && members.some(isNew);
    if (found || isOver) return { value: found };
    return members.map(({ name: of, phase }) => `${of} ${phase}`).join("; ");
  });
}

/** Injects the first fault, and repeats it if the trigger state was missed. */
async function strikeFirst(
  double: Double,
): Promise<{ readonly start: View; readonly at: number; readonly there: MemberStatus }> {
  for (let tries = 0; tries < 5; tries += 1) {
    const start = await wholeShop();
    const at = await double.first(start);
    const there = await awaitMoment(start, double, LOOK_MS * 2 ** tries);
    if (there) return { start, at, there };
  }
  throw new Error(`${double.name}: the trigger state was not observed in 5 attempts`);
}

/** Returns the member with the primary role, even if its promotion is not complete. */
const leaderNow = (pods: readonly PodView[]): Promise<string> =>
  waitFor("a leader", { deadlineMs: 30_000, everyMs: 5 }, async () => {
    const members = [...(await readMembers(pods)).values()];
    const leader = members.find(({ role }) => role === "primary");
    return leader ? { value: leader.name } : "there is no primary";
  });

describe("all members recover without losing an acknowledged row when", () => {
  for (const double of DOUBLES)
    scenario(double.name, () =>
      underWriters({}, async (writers) => {
        const { start, at, there } = await strikeFirst(double);
        const victim = double.then === "itself" ? there.name : await leaderNow(start.pods);
        await killInPod(podOf(victim), "mysqld");
        await writers.awaitOk(Date.now(), 60_000);
        await wholeAgain(start, { sameTerm: false });
        noteGap(double.name, writers, at, TWICE_MS);
      }),
    );
});
