/** Injects one fault into a cluster behind proxies, and checks the result. */
import { errorText } from "../../testkit/errors";
import { random } from "../../testkit/random";
import { sleep, waitUntil } from "../../testkit/waits";
import type { Cluster } from "../faults/cluster";
import { FAULTS as MEMBER_FAULTS, nothing, type Undo } from "../faults/faults";
import type { Member } from "../faults/member";
import { CLIENTS, cut, heal } from "../faults/network";
import { wrongIn, type Crowd } from "../process/crowd";
import { ROWS, type Drivers } from "../process/drivers";
import { visit, type Newcomers } from "./newcomers";
import { FAULTS, type Plan, type ProxyType } from "./plan";
import type { Pod } from "./pod";

/** A proxy and its clients. */
export interface Front {
  readonly type: ProxyType;
  readonly pod: Pod;
  readonly drivers: Drivers;
  readonly crowd: Crowd;
  readonly newcomers: Newcomers;
}

export interface Lab {
  readonly cluster: Cluster;
  readonly fronts: readonly Front[];
  /** `topology: async`: a failover may lose acknowledged rows. */
  readonly isLossy: boolean;
}

export interface Verdict {
  /** The failed checks. Empty if the incident passed. */
  readonly wrong: readonly string[];
  /** The primary has changed. */
  readonly hasMoved: boolean;
}

/** On a machine with other work, mysqld alone can take a minute to start. */
export const WHOLE_MS = 300_000;

export async function runIncident(lab: Lab, plan: Plan): Promise<Verdict> {
  const { cluster, isLossy } = lab;
  const wrong: string[] = [];
  try {
    const { primary: before } = await cluster.whole(WHOLE_MS);
    // On a busy machine the primary may change without a fault.
    for (const { crowd } of lab.fronts)
      await waitUntil("the persistent connections to open", () => crowd.fill().then(() => true));
    wrong.push(...(await disturb(lab, plan, before)));
    const { primary } = await cluster.whole(WHOLE_MS);
    const found = await ofEach(lab, async (front) => {
      await front.drivers.goOn(2);
      await waitUntil(
        "the read port to reach a replica",
        async () => (await visit(front.pod.host, "read")).isReplica,
      );
      const lost = isLossy ? [] : await lostRows(cluster, front);
      return [
        ...(await misplaced(cluster, front)),
        ...front.newcomers.wrong.splice(0),
        ...(lost.length === 0 ? [] : [`acknowledged rows were lost: ${lost.slice(0, 10).join(", ")}`]),
      ];
    });
    return { wrong: [...wrong, ...found], hasMoved: primary !== before };
  } catch (error) {
    return { wrong: [...wrong, errorText(error)], hasMoved: false };
  }
}

/** Checks each proxy, and prefixes each failure with the proxy's type. */
async function ofEach(
  { fronts }: Lab,
  judge: (front: Front) => Promise<readonly string[]>,
): Promise<string[]> {
  const all = fronts.map(async (front) => {
    const wrong = await judge(front).catch((error: unknown) => [errorText(error)]);
    return wrong.map((one) => `${front.type}: ${one}`);
  });
  return (await Promise.all(all)).flat();
}

/**
 * Injects and undoes the fault. A failed primary stays down until its clients' connections have been checked.
 */
async function disturb(lab: Lab, plan: Plan, primary: Member): Promise<readonly string[]> {
  const { cluster } = lab;
  const { programs, awayMs, lastsMs, fault, victim } = plan;
  const restarted = ofEach(lab, async ({ type, pod }) => {
    const program = programs[type];
    if (program !== undefined) await pod.restart(program, awayMs);
    return [];
  });
  const undo = await inject(cluster, plan, primary);
  try {
    const [wrong] = await Promise.all([restarted, sleep(lastsMs)]);
    if (victim !== 0 || !FAULTS[fault]) return wrong;
    await waitUntil("the next primary", async () => ((await cluster.primary()) ?? primary) !== primary);
    return [...wrong, ...(await ofEach(lab, (front) => misplaced(cluster, front)))];
  } finally {
    await undo();
  }
}

async function inject(cluster: Cluster, plan: Plan, primary: Member): Promise<Undo> {
  const { fault, lastsMs, number } = plan;
  if (fault === "program-killed") return nothing;
  const victim = [primary, ...cluster.members.filter((one) => one !== primary)][plan.victim] ?? primary;
  const { cable } = victim;
  if (fault === "unseen") return cut(cable, [{ ...cable, ip: CLIENTS }]).then(() => () => heal(cable));
  const others = cluster.members.filter((one) => one !== victim);
  return MEMBER_FAULTS[fault]({ cluster, victim, others, lastsMs, random: random(number) });
}

interface Leader {
  readonly term: number;
  readonly uuid: string;
}

async function leaderOf(cluster: Cluster): Promise<Leader> {
  let leader: Leader = { term: 0, uuid: "" };
  await waitUntil("a primary", async () => {
    const status = await (await cluster.primary())?.status();
    leader = { term: status?.term ?? 0, uuid: status?.serverUuid ?? "" };
    return status?.role === "primary";
  });
  return leader;
}

/** Checks the persistent connections. Retries if an election during the count made it meaningless. */
async function misplaced(cluster: Cluster, { crowd }: Front): Promise<readonly string[]> {
  for (let tries = 0; tries < 3; tries += 1) {
    const { term, uuid } = await leaderOf(cluster);
    const counts = await crowd.count();
    if ((await leaderOf(cluster)).term === term) return wrongIn(counts, uuid);
  }
  return ["elections keep occurring without a fault; try a higher ELECTION_MS"];
}

/** Returns the rows acknowledged since the start of the run that are missing on the primary. */
export async function lostRows(cluster: Cluster, { drivers }: Front): Promise<readonly string[]> {
  const acknowledged = drivers.acknowledged();
  const rows = await cluster.onPrimary((primary) => primary.sql(ROWS), WHOLE_MS);
  const there = new Set(rows.map(({ id }) => String(id)));
  return acknowledged.filter((row) => !there.has(row));
}
