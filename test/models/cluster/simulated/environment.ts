/** The simulated cluster to which the model applies changes, mistakes and reverts. */
import type { Pod } from "../../../../lib/kube/objects";
import { arbitraryCommand } from "../commands";
import { buildProvidedObjects, type Environment } from "../environment";
import { describeStatus, isConverged, readObservation, type Observation } from "../observation";
import type { Fields } from "../schema";
import type { SequenceProfile } from "../sequences";
import { SimulatedAgents } from "./agents";
import { NAMESPACE, ValidatingKube } from "./apiServer";
import { CLOCK_STEPS_MS, SimulatedControlPlane } from "./controlPlane";
import { NODES } from "./scheduler";
import { STORAGE_CLASSES } from "./workloads";

export const QUICK_FORM: SequenceProfile = {
  command: arbitraryCommand(["settle", "settle", "settle", 0, 1, 2, 4]),
  minCommands: 2,
  maxCommands: 6,
  start: (spec) => SimulatedEnvironment.start(spec),
};

/** The memory that an idle instance uses (docs/sizing.md). */
const IDLE_MEBIBYTES = 770;

function createAgents(server: ValidatingKube, state?: SimulatedAgents["state"]): SimulatedAgents {
  const isUnreachable = (pod: Pod) => server.isOnLostNode(pod);
  return new SimulatedAgents(
    server,
    { mysqldMebibytes: IDLE_MEBIBYTES, mysqlVersion: "9.7.4", isUnreachable },
    state,
  );
}

const convergedBySpec = new Map<Fields, SimulatedEnvironment>();

export class SimulatedEnvironment extends SimulatedControlPlane<SimulatedAgents> implements Environment {
  /** Returns a converged cluster. Each spec is created only once and then copied, which saves generating keys. */
  static async start(spec: Fields): Promise<SimulatedEnvironment> {
    const original = convergedBySpec.get(spec) ?? (await SimulatedEnvironment.create(spec));
    convergedBySpec.set(spec, original);
    const server = original.server.copy();
    return new SimulatedEnvironment(server, createAgents(server, structuredClone(original.agents.state)));
  }

  private static async create(spec: Fields): Promise<SimulatedEnvironment> {
    const server = new ValidatingKube();
    for (const object of [...NODES, ...STORAGE_CLASSES, ...buildProvidedObjects(NAMESPACE)])
      server.store(object);
    const environment = new SimulatedEnvironment(server, createAgents(server));
    const { denial } = await environment.submit({ verb: "create", kind: "MySQLCluster", name: "shop", spec });
    if (denial !== undefined) throw new Error(denial);
    for (let tick = 0; tick < 10; tick++) await environment.advance();
    const observation = await environment.observe();
    if (!isConverged(observation))
      throw new Error(`the cluster did not start: ${describeStatus(observation)}`);
    return environment;
  }

  /** Returns the same cluster under a new controller, which has just listed the operations. */
  restartController(): SimulatedEnvironment {
    const restarted = new SimulatedEnvironment(this.server, this.agents);
    for (const operation of this.server.all("MySQLOperation")) this.server.onChange(operation, operation);
    return restarted;
  }

  async observe(): Promise<Observation> {
    const { server, agents, reconcileErrors } = this;
    const readMember = async ({ metadata }: Pod) => agents.members.get(metadata.name.replace(/-0$/, ""));
    const observation = await readObservation(server, NAMESPACE, server.clockMs, readMember);
    return {
      ...observation,
      reconcileErrors,
      isOutOfMemory: agents.runningAgents.some((agent) => agent.isOutOfMemory),
    };
  }

  isSettled(observation: Observation): boolean {
    return (
      this.idleTicks >=
      (isConverged(observation) && this.reconcileErrors.length === 0 ? 1 : CLOCK_STEPS_MS.length)
    );
  }

  async killMysqld(instance: string): Promise<void> {
    this.agents.killMysqld(instance);
    this.agents.advance();
    this.idleTicks = 0;
  }
}
