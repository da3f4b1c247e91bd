/** What the stories of the proxies on real members have in common. */
import { expect } from "vitest";
import { freeze } from "../../testkit/applications/loopback";
import { Cluster, type Instance } from "../../testkit/process/cluster";
import { PATIENT } from "../../testkit/process/options";
import { waitUntil } from "../../testkit/waits";
import { behind, Crowd, enter, wrongIn, type DoorName } from "./crowd";
import { TABLE } from "./knocking";

/** On a machine with other work. */
export const SLOW_MS = 240_000;
export const CLUSTER = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
/** At each door. No round number: what is dealt out to two replicas, or in batches, has a rest. */
const CROWD = 337;

/** Three members at 127.0.<net>.*, with room for the crowd; waits for nothing. */
export const startCluster = (net: number): Promise<Cluster> =>
  Cluster.start({
    ...{ net, template: true, ...PATIENT, clusterId: CLUSTER, intentLimitMs: SLOW_MS },
    config: { max_connections: "2000" },
  });

/** Waits until the application can write to its table. @returns the primary */
export async function opened(cluster: Cluster): Promise<Instance> {
  let primary = await cluster.settled({ limitMs: SLOW_MS });
  await cluster.putIntent({ initialised: true });
  const make = async (): Promise<boolean> => {
    // Without time on the processor a young primary may have handed over again.
    primary = await cluster.settled({ limitMs: SLOW_MS });
    const connection = await primary.connect();
    await connection.query(TABLE);
    connection.destroy();
    return true;
  };
  await waitUntil("the application's account", make, SLOW_MS);
  return primary;
}

/** Not for the others: on a machine with other work, replicas catch up only once the writers have ended. */
export const nextPrimary = (cluster: Cluster, term: number): Promise<Instance> =>
  cluster.settled({ above: term, ready: 1, limitMs: SLOW_MS });

const uuidOf = async (instance: Instance): Promise<string> => (await instance.status()).serverUuid ?? "";

/** Waits until new connections of the port for reads lead to replicas, and to so many different ones. */
export async function replicasAreRead(host: string, count: number): Promise<void> {
  await waitUntil(`${count} replicas are read`, async () => {
    const all = await Promise.all([1, 2, 3, 4].map(() => enter(host, "read")));
    const found = await Promise.all(all.map((one) => behind(one, "read"))).finally(() =>
      all.forEach((one) => one.destroy()),
    );
    return found.every(({ isReplica }) => isReplica) && new Set(found.map(({ uuid }) => uuid)).size === count;
  });
}

/**
 * The primary's node is lost under a crowd at every door, and comes back. It says no farewell: only the proxy
 * can take its clients away from it.
 */
export async function crowdFailsOver(
  cluster: Cluster,
  host: string,
  doors: readonly DoorName[],
): Promise<void> {
  const former = await cluster.settled({ limitMs: SLOW_MS });
  const { term } = await former.status();
  const crowd = new Crowd(host, doors, CROWD);
  const allAreRight = async (primary: string): Promise<void> => {
    await crowd.fill();
    const { read = {}, ...writers } = await crowd.count();
    expect(Object.values(writers), [...crowd.errors].join("; ")).toEqual(
      doors.slice(1).map(() => ({ [primary]: CROWD })),
    );
    const onReplicas = members.filter((one) => one !== primary).map((one) => read[one] ?? 0);
    expect(onReplicas.reduce((sum, n) => sum + n)).toBe(CROWD);
  };
  const members = await Promise.all(cluster.instances.map(uuidOf));
  await replicasAreRead(host, 2);
  await allAreRight(await uuidOf(former));
  const thaw = await freeze(former);
  try {
    const primary = await uuidOf(await nextPrimary(cluster, term));
    const counts = await crowd.count();
    console.log("while the former primary is away", { primary, counts });
    expect(wrongIn(counts, primary)).toEqual([]);
    await replicasAreRead(host, 1);
    await allAreRight(primary);
  } finally {
    thaw();
  }
  await allAreRight(await uuidOf(await cluster.settled({ limitMs: SLOW_MS })));
  crowd.close();
}
