/** Shared setup and scenarios for the proxy tests with real members. */
import { expect } from "vitest";
import { freeze } from "../../testkit/applications/loopback";
import { Cluster, type Instance } from "../../testkit/process/cluster";
import { PATIENT } from "../../testkit/process/options";
import { waitUntil } from "../../testkit/waits";
import { behind, Crowd, enter, wrongIn, type DoorName } from "./crowd";
import { TABLE } from "./knocking";

/** Long enough for a busy machine. */
export const SLOW_MS = 240_000;
export const CLUSTER = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
/** Not a round number, so that splitting between replicas or into batches leaves a remainder. */
const CROWD = 337;

/** Starts three members at 127.0.<net>.* with a high connection limit. Does not wait for a primary. */
export const startCluster = (net: number): Promise<Cluster> =>
  Cluster.start({
    net,
    template: true,
    ...PATIENT,
    clusterId: CLUSTER,
    intentLimitMs: SLOW_MS,
    config: { max_connections: "2000" },
  });

/** Waits until the application can write to its table. @returns the primary */
export async function opened(cluster: Cluster): Promise<Instance> {
  let primary = await cluster.settled({ limitMs: SLOW_MS });
  await cluster.putIntent({ initialised: true });
  const make = async (): Promise<boolean> => {
    // On a busy machine a new primary may already have been replaced.
    primary = await cluster.settled({ limitMs: SLOW_MS });
    const connection = await primary.connect();
    await connection.query(TABLE);
    connection.destroy();
    return true;
  };
  await waitUntil("the application's account", make, SLOW_MS);
  return primary;
}

/** Does not wait for the replicas, which on a busy machine catch up only after the writers stop. */
export const nextPrimary = (cluster: Cluster, term: number): Promise<Instance> =>
  cluster.settled({ above: term, ready: 1, limitMs: SLOW_MS });

const uuidOf = async (instance: Instance): Promise<string> => (await instance.status()).serverUuid ?? "";

/** Waits until new connections to the read port reach only replicas, and `count` different ones. */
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
 * Freezes and then resumes the primary's node with clients on every port. A frozen node closes no
 * connections, so the proxy has to disconnect its clients.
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
    console.log("connections while the former primary is frozen", { primary, counts });
    expect(wrongIn(counts, primary)).toEqual([]);
    await replicasAreRead(host, 1);
    await allAreRight(primary);
  } finally {
    thaw();
  }
  await allAreRight(await uuidOf(await cluster.settled({ limitMs: SLOW_MS })));
  crowd.close();
}
