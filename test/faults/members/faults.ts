/** The faults that the harness injects. A fault is in effect when its promise resolves. */
import { sleep } from "../../kit/waits";
import type { RandomNumberSource } from "../../kit/random";
import { MYSQL_PORT } from "../../../api/wire/agent";
import { BinlogClient, buildBinlogAccountStatements } from "../../kit/clients/binlogClient";
import type { FaultTestCluster } from "./cluster";
import { waitUntil } from "../../kit/faults/command";
import type { FaultTestMember } from "./member";
import type { MysqlPodProcess } from "../../../sandbox/faults";
import type { FaultName as AnyFaultName } from "../../kit/faults/names";
import { cutPower, cutPowerTwice } from "./powerCuts";
import {
  blockMysqlForPeers,
  isolateAll,
  partitionFromPeers,
  healPartition,
  setLinkUp,
  setLinkDown,
} from "../../kit/faults/network";

/** The target and duration of a fault. */
export interface FaultContext {
  readonly cluster: FaultTestCluster;
  readonly victim: FaultTestMember;
  readonly otherMembers: readonly FaultTestMember[];
  /** The time until the fault is undone. */
  readonly durationMs: number;
  readonly random: RandomNumberSource;
}

/** Called once, `durationMs` after the fault started. */
export type UndoFault = () => Promise<void> | void;
export type InjectClusterFault = (context: FaultContext) => Promise<UndoFault> | UndoFault;

/** The undo function of a fault that is instantaneous or clears automatically. */
export const NO_UNDO_NEEDED: UndoFault = () => undefined;

const signalProcess =
  (kind: MysqlPodProcess, name: NodeJS.Signals): InjectClusterFault =>
  ({ victim }) => {
    victim.signal(kind, name);
    return NO_UNDO_NEEDED;
  };

const freezeProcess =
  (kind: MysqlPodProcess): InjectClusterFault =>
  ({ victim }) =>
    victim.freeze(kind);

/** Undoing the fault restarts the pods, after `whileDown` has run. */
function killPods(members: readonly FaultTestMember[], whileDown?: () => Promise<void>): UndoFault {
  const exited = members.map((member) => member.kill());
  return async () => {
    await Promise.all(exited);
    await whileDown?.();
    for (const member of members) if (!member.isRunning) member.start();
  };
}

/** Purges the binary logs that the victim needs while it is down, which forces it to clone. */
const purgeLogsWhileDown: InjectClusterFault = ({ cluster, victim }) =>
  killPods([victim], async () => {
    for (const other of cluster.dataMembers.filter((member) => member !== victim))
      await purgeLogs(other).catch(() => undefined);
  });

/** Destroys the volume with the pod, so that a new member starts under the same name. */
const wipe: InjectClusterFault = ({ victim }) => killPods([victim], () => victim.wipe());

/** Purges all binary logs except the last and those that a replica is reading. Throws if mysqld is down. */
async function purgeLogs(member: FaultTestMember): Promise<void> {
  await member.sql("FLUSH BINARY LOGS", 3_000);
  const logs = await member.sql("SHOW BINARY LOGS", 3_000);
  await member.sql(`PURGE BINARY LOGS TO '${String(logs.at(-1)?.["Log_name"])}'`, 3_000);
}

const listLinks = (members: readonly FaultTestMember[]) => members.map(({ veth }) => veth);

/** Puts the victim and a random number of other members on one side, and the rest on the other. */
function choosePartitionSides({
  cluster,
  victim,
  otherMembers,
  random,
}: FaultContext): [FaultTestMember[], FaultTestMember[]] {
  const count = Math.floor(random() * (cluster.members.length - 1));
  const shuffled = [...otherMembers].sort(() => random() - 0.5);
  return [[victim, ...shuffled.slice(0, count)], shuffled.slice(count)];
}

async function split([one, other]: [FaultTestMember[], FaultTestMember[]]): Promise<UndoFault> {
  await Promise.all([
    ...one.map((member) => partitionFromPeers(member.veth, listLinks(other))),
    ...other.map((member) => partitionFromPeers(member.veth, listLinks(one))),
  ]);
  return async () => void (await Promise.all([...one, ...other].map((member) => healPartition(member.veth))));
}

const dropPeerTraffic =
  (direction: "in" | "out"): InjectClusterFault =>
  ({ victim, otherMembers }) =>
    partitionFromPeers(victim.veth, listLinks(otherMembers), direction).then(
      () => () => healPartition(victim.veth),
    );

async function flap({ victim, otherMembers, random, durationMs }: FaultContext): Promise<UndoFault> {
  const endsAt = performance.now() + durationMs;
  while (performance.now() < endsAt) {
    await partitionFromPeers(victim.veth, listLinks(otherMembers));
    await sleep(100 + random() * 900);
    await healPartition(victim.veth);
    await sleep(50 + random() * 400);
  }
  return NO_UNDO_NEEDED;
}

/** Leaves a little free space, so that the first writes succeed and a later one fails partway. */
async function fillVolume({ victim, random }: FaultContext): Promise<UndoFault> {
  await victim.fillVolume(4_096 + Math.floor(random() * 100_000));
  return () => victim.restoreFreeSpace();
}

const slowFsync = (members: readonly FaultTestMember[], { random }: FaultContext): UndoFault => {
  const ms = 30 + random() * 400;
  for (const { shim } of members) shim.slowFsync(ms);
  return () => members.forEach(({ shim }) => shim.slowFsync(0));
};

/** Moves the wall clock forwards or backwards by seconds to hours. */
function jumpClock({ victim, random }: FaultContext): UndoFault {
  const ms = 10 ** (3 + random() * 4) * (random() < 0.5 ? -1 : 1);
  victim.shim.setClockOffset(ms);
  return () => victim.shim.setClockOffset(0);
}

function freezeAndUnplug({ victim }: FaultContext): Promise<UndoFault> {
  const thaw = victim.freeze();
  return setLinkDown(victim.veth).then(() => async () => {
    await setLinkUp(victim.veth);
    thaw();
  });
}

/** Sends SIGTERM to PID 1, as the kubelet does, and restarts the pod after it exits. */
function deletePod({ victim }: FaultContext): UndoFault {
  victim.signal("supervisor", "SIGTERM");
  // Start waiting now, because another fault of the incident may restart the pod.
  const exited = victim.waitForExit();
  exited.catch(() => undefined); // Reported where it is awaited.
  return async () => {
    await exited;
    if (!victim.isRunning) victim.start();
  };
}

/** Requests a switchover, so that a second fault can interrupt it. */
async function transfer({ cluster, victim }: FaultContext): Promise<UndoFault> {
  const primary = await cluster.primary();
  if (primary === undefined) return NO_UNDO_NEEDED;
  const before = await cluster.highestTerm();
  if ((await cluster.requestSwitchover(primary, victim === primary ? undefined : victim.name)) !== 200)
    return NO_UNDO_NEEDED;
  // The cluster still appears healthy while it prepares the switchover, which a second fault may prevent.
  const isOver = async (): Promise<boolean> => (await cluster.highestTerm()) > before;
  await waitUntil("a new term", isOver, { limitMs: 5_000 }).catch(() => undefined);
  return NO_UNDO_NEEDED;
}

/**
 * An isolated primary keeps its clients until its lease ends. If the external replica could still acknowledge
 * then, they would get OK for commits that no voter has. The partition begins after the window that
 * docs/failover.md excludes from the guarantee.
 */
async function isolateWithExternalAcknowledger({
  cluster,
  victim,
  otherMembers,
  random,
}: FaultContext): Promise<UndoFault> {
  const isolate = (): Promise<UndoFault> => split([[victim], [...otherMembers]]);
  if (cluster.isGroup) return isolate();
  const user = `external${Math.floor(random() * 1e9)}`;
  const primary = (await cluster.primary()) ?? victim;
  for (const statement of buildBinlogAccountStatements(user)) await primary.sql(statement);
  const replica = new BinlogClient({ host: victim.host, port: MYSQL_PORT, user, semiSync: true });
  await waitUntil("the external replica to connect", () => replica.streams.length > 0);
  // If the replica is never stopped, the verdict shows what that loses.
  await waitUntil("the external replica to stop", () => replica.hasStopped, { limitMs: 3_000 }).catch(
    () => undefined,
  );
  const reconnect = await isolate();
  return () => {
    replica.close();
    return reconnect();
  };
}

export const CLUSTER_FAULTS = {
  "mysqld-sigkill": signalProcess("mysqld", "SIGKILL"),
  "mysqld-sigterm": signalProcess("mysqld", "SIGTERM"),
  "mysqld-sigstop": freezeProcess("mysqld"),
  "agent-sigkill": signalProcess("agent", "SIGKILL"),
  "agent-sigterm": signalProcess("agent", "SIGTERM"),
  "agent-sigstop": freezeProcess("agent"),
  "supervisor-sigstop": freezeProcess("supervisor"),
  "pod-killed": ({ victim }) => killPods([victim]),
  "pod-deleted": deletePod,
  "pod-frozen": ({ victim }) => victim.freeze(),
  "node-lost": freezeAndUnplug,
  "cable-pulled": async ({ victim }) => {
    await setLinkDown(victim.veth);
    return () => setLinkUp(victim.veth);
  },
  isolated: async ({ victim, otherMembers }) => split([[victim], [...otherMembers]]),
  deaf: dropPeerTraffic("in"),
  mute: dropPeerTraffic("out"),
  "pair-cut": async ({ victim, otherMembers, random }) => {
    const other = otherMembers[Math.floor(random() * otherMembers.length)] ?? victim;
    await partitionFromPeers(victim.veth, [other.veth]);
    return () => healPartition(victim.veth);
  },
  split: (context) => split(choosePartitionSides(context)),
  flapping: flap,
  "disk-full": fillVolume,
  "disk-hung": ({ victim }) => {
    victim.shim.hangFsync();
    return () => victim.shim.slowFsync(0);
  },
  "fsync-slow": (context) => slowFsync([context.victim], context),
  "fsync-slow-everywhere": (context) => slowFsync(context.cluster.members, context),
  "clock-jump": jumpClock,
  "purged-while-away": purgeLogsWhileDown,
  "volume-lost": wipe,
  "all-killed": ({ cluster }) => killPods(cluster.members),
  "majority-killed": ({ cluster, victim, otherMembers }) =>
    killPods([victim, ...otherMembers].slice(0, Math.floor(cluster.members.length / 2) + 1)),
  "all-mysqlds-killed": ({ cluster }) => {
    for (const member of cluster.dataMembers) member.signal("mysqld", "SIGKILL");
    return NO_UNDO_NEEDED;
  },
  transfer,
  "power-lost": ({ victim, random }) => cutPower([victim], random),
  "power-lost-everywhere": ({ cluster, random }) => cutPower(cluster.members, random),
  "power-lost-twice": ({ cluster, random }) => cutPowerTwice(cluster.members, random),
  "power-and-volumes-lost": ({ cluster: { members }, victim, otherMembers, random }) =>
    cutPower(members, random, [victim, ...otherMembers].slice(0, Math.floor((members.length - 1) / 2))),
  "external-acknowledger": isolateWithExternalAcknowledger,
  "all-isolated": async ({ cluster }) => {
    await isolateAll(listLinks(cluster.members));
    return async () => void (await Promise.all(listLinks(cluster.members).map(healPartition)));
  },
  "mysql-port-blocked": async ({ victim, otherMembers }) => {
    await blockMysqlForPeers(victim.veth, listLinks(otherMembers), MYSQL_PORT);
    return () => healPartition(victim.veth);
  },
} as const satisfies Partial<Record<AnyFaultName, InjectClusterFault>>;

export type ClusterFaultName = keyof typeof CLUSTER_FAULTS;

export const POWER_FAULTS: ReadonlySet<ClusterFaultName> = new Set([
  "power-lost",
  "power-lost-everywhere",
  "power-lost-twice",
  "power-and-volumes-lost",
]);

/**
 * These are never drawn at random, so that seeds published before they existed still give the same faults.
 */
export const EXPLICIT_ONLY_FAULTS: ReadonlySet<ClusterFaultName> = new Set([
  ...POWER_FAULTS,
  "disk-hung",
  "external-acknowledger",
  "all-isolated",
  "mysql-port-blocked",
]);

/** Faults that cannot be injected into a witness. */
export const FAULTS_REQUIRING_MYSQLD: ReadonlySet<ClusterFaultName> = new Set([
  "external-acknowledger",
  "mysql-port-blocked",
  "mysqld-sigkill",
  "mysqld-sigterm",
  "mysqld-sigstop",
  "purged-while-away",
  "transfer",
]);

/** Faults that cannot be injected into a single-member cluster. */
export const FAULTS_REQUIRING_PEERS: ReadonlySet<ClusterFaultName> = new Set([
  "external-acknowledger",
  "all-isolated",
  "mysql-port-blocked",
  "isolated",
  "deaf",
  "mute",
  "pair-cut",
  "split",
  "flapping",
  "purged-while-away",
  "volume-lost",
  "transfer",
]);

/** Faults that must not cause a failover when they are injected into a follower. */
export const TOLERATED_FOLLOWER_FAULTS: ReadonlySet<ClusterFaultName> = new Set([
  "external-acknowledger",
  "power-lost",
  "mysqld-sigkill",
  "mysqld-sigterm",
  "mysqld-sigstop",
  "agent-sigkill",
  "agent-sigterm",
  "agent-sigstop",
  "supervisor-sigstop",
  "pod-killed",
  "pod-deleted",
  "pod-frozen",
  "node-lost",
  "cable-pulled",
  "isolated",
  "deaf",
  "mute",
  "flapping",
  "disk-full",
  "fsync-slow",
  "clock-jump",
  "purged-while-away",
  "volume-lost",
]);
