/** Starts a simulated cluster and puts its members into the states of an incident. */
import { formatFenceAnnotation, readFencedInstances } from "../../../../api/kinds/fences";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import type { Pod } from "../../../../lib/kube/objects";
import { merge } from "../../../kit/controller/mergePatch";
import { INITIAL_SPECS } from "../environment";
import type { Fields } from "../schema";
import { ValidatingKube } from "../simulated/apiServer";
import { SimulatedControlPlane } from "../simulated/controlPlane";
import { buildNode } from "../simulated/scheduler";
import { STORAGE_CLASSES } from "../simulated/workloads";
import { ReplicatingAgents, VOLUME_SIZE } from "./agents";
import { GROUP } from "./group";
import { REPLICA_STATES, type Incident, type MemberState } from "./incidents";
import { listMissing, WITNESS, type Member } from "./members";
import { RAFT } from "./raft";

export type Simulation = SimulatedControlPlane<ReplicatingAgents>;

export const readCluster = (server: ValidatingKube): MySQLCluster =>
  server.findByName<MySQLCluster>("MySQLCluster", "shop")!;

const readyBySpec = new Map<string, Simulation>();

async function createCluster(spec: Fields): Promise<Simulation> {
  const server = new ValidatingKube();
  // There is a spare node for each one that can be lost.
  const nodes = Array.from({ length: 9 }, (_, index) => buildNode(String(index)));
  for (const object of [...nodes, ...STORAGE_CLASSES]) server.store(object);
  const simulation = new SimulatedControlPlane(
    server,
    new ReplicatingAgents(server, spec["topology"] === "group" ? GROUP : RAFT),
  );
  const { denial } = await simulation.submit({ verb: "create", kind: "MySQLCluster", name: "shop", spec });
  if (denial !== undefined) throw new Error(denial);
  for (let tick = 0; tick < 10; tick++) await simulation.advance();
  const { status } = readCluster(server);
  if (status?.phase !== "Ready" || status.primary !== "shop-0")
    throw new Error(`the cluster did not start: ${JSON.stringify(status)}`);
  return simulation;
}

/** Returns a Ready cluster. Each spec is created only once and then copied. */
export async function startCluster({ topology, instances, witness }: Incident): Promise<Simulation> {
  const spec = merge(INITIAL_SPECS[0]!, {
    topology,
    instances: instances.length,
    storage: { size: VOLUME_SIZE },
    ...(witness && { witness: {} }),
  });
  const original = readyBySpec.get(JSON.stringify(spec)) ?? (await createCluster(spec));
  readyBySpec.set(JSON.stringify(spec), original);
  const server = original.server.copy();
  const { protocol, cluster } = original.agents;
  return new SimulatedControlPlane(server, new ReplicatingAgents(server, protocol, structuredClone(cluster)));
}

const FAULTS: Readonly<Record<MemberState, (member: Member, server: ValidatingKube) => unknown>> = {
  healthy: () => undefined,
  lagging: (member) => (member.isLagging = true),
  full: (member) => (member.isFull = true),
  corrupt: (member) => (member.isCorrupt = true),
  diverged: (member) => (member.errant = `${member.serverUuid}:1`),
  "applier-stopped"(member) {
    member.isApplierStopped = true;
    member.executed = member.received.slice(0, -1);
  },
  fenced(member, server) {
    const cluster = readCluster(server);
    const fence = { by: "admin", since: server.timestamp };
    const fences = formatFenceAnnotation({ ...readFencedInstances(cluster), [member.name]: fence });
    server.update(cluster, { metadata: { annotations: { [ANNOTATION.fenced]: fences } } });
    member.intent = { ...member.intent!, fenced: [{ name: member.name, ...fence }] };
  },
  empty({ name }, server) {
    const claim = server.findByName("PersistentVolumeClaim", `data-${name}-0`)!;
    server.remove(server.findByName("Pod", `${name}-0`)!);
    server.remove(server.update(claim, { metadata: { finalizers: null } }));
  },
  lost({ name }, server) {
    const pod = server.findByName<Pod>("Pod", `${name}-0`)!;
    const setReady = (status: string) => ({
      status: { conditions: [{ type: "Ready", status, lastTransitionTime: server.timestamp }] },
    });
    server.update(server.findByName("Node", pod.spec?.nodeName)!, setReady("Unknown"));
    server.update(pod, setReady("False"));
  },
};

/** Returns the commits that some replica had not yet received when the last fault struck. */
export async function injectIncident(
  simulation: Simulation,
  { instances, witness, timing }: Incident,
): Promise<number[]> {
  const { server, agents } = simulation;
  const faults = instances.map((state, index) => ({ name: `shop-${index}`, state })).reverse();
  if (witness) faults.splice(-1, 0, { name: WITNESS, state: witness });
  const early = faults.filter(({ state }) => REPLICA_STATES.includes(state));
  const late = faults.filter((fault) => !early.includes(fault) && fault.state !== "healthy");
  const rounds = [early, ...(timing === "together" ? [late] : late.map((fault) => [fault]))];
  let unreplicated: number[] = [];
  for (const [index, round] of rounds.filter(({ length }) => length > 0).entries()) {
    if (index > 0) await simulation.advance(2_000);
    const { members, acknowledged } = agents.cluster;
    unreplicated = members.flatMap((one) =>
      one.received.length === 0 ? [] : listMissing(acknowledged, one),
    );
    for (const { name, state } of round)
      FAULTS[state](
        members.find((one) => one.name === name)!,
        server,
      );
    agents.advance();
  }
  return unreplicated;
}
