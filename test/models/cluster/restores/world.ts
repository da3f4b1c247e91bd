/** A simulated cluster with Jobs, a client that writes in every moment, and a controller that can be killed. */
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import type { MySQLRestore } from "../../../../api/kinds/mysqlrestore";
import type { KubeObject } from "../../../../lib/kube/objects";
import { formatKubectl, INITIAL_SPECS, type Request } from "../environment";
import { Violation } from "../rules";
import type { Fields } from "../schema";
import { NAMESPACE, ValidatingKube } from "../simulated/apiServer";
import { CLOCK_STEPS_MS, SimulatedControlPlane } from "../simulated/controlPlane";
import { NODES } from "../simulated/scheduler";
import { buildOwnerReferences, STORAGE_CLASSES } from "../simulated/workloads";
import { RestoringAgents } from "./agents";
import { Archive } from "./archive";
import { addWrite } from "./data";
import { SimulatedJobs } from "./jobs";
import { Ledger } from "./ledger";
import { commit } from "./members";
import { JobPrograms, type Store } from "./programs";
import { isFinished, parseReport, readMessage, type Event, type Task } from "./reports";

export const FIRST_BACKUP = "nightly";
const BACKUP = {
  stores: [{ name: "main", secretName: "store", s3: { bucket: "backups", region: "eu-west-1" } }],
  archive: { enabled: false },
};
export const buildStoreSecret = (name: string): KubeObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name, namespace: NAMESPACE },
});
const TASK_KINDS = ["MySQLRestore", "MySQLBackup", "MySQLOperation"];
const READ_METHODS: readonly unknown[] = ["get", "list", "status"];

/** A wait ends after this many moments, because a fault can cause endless retries. */
export const MAX_WAIT_MOMENTS = 40;
/** Longer than any sequence takes to finish. */
const MAX_MOMENTS = 300;
/** The time that a running controller has to stop a deleted restore, which can take a Job. */
const CANCELLATION_MOMENTS = 8;

const originals = new Map<number, World>();

export class World {
  /** The requests, faults and reports so far. */
  readonly transcript: string[] = [];
  readonly server: ValidatingKube;
  readonly agents: RestoringAgents;
  readonly ledger: Ledger;
  readonly programs: JobPrograms;
  readonly store: Store;
  /** The cluster's last spec, from which it is re-created. */
  spec: Fields;
  /** The `spec.bootstrap` that the data on the volumes came from. */
  dataOrigin?: Fields;
  /** The last restore with a fixed target. */
  lastRestore?: { readonly name: string; readonly spec: Fields };
  /** The controller dies after this many more writes to the API server or to agents. */
  controllerWritesLeft = Infinity;
  /** Otherwise, a dead controller is replaced in the next moment. */
  staysWithoutController = false;
  hasLostVolume = false;
  private readonly jobs: SimulatedJobs;
  private readonly momentsSinceDeletion = new Map<string, number>();
  private controlPlane: SimulatedControlPlane<RestoringAgents>;

  private constructor(instances: number, original?: World) {
    this.spec = { ...INITIAL_SPECS[0], instances, backup: BACKUP };
    this.server = original?.server.copy() ?? new ValidatingKube();
    this.agents = new RestoringAgents(
      this.server,
      original?.agents.volumes.map((member) => ({ ...member })),
    );
    this.ledger = original?.ledger.copy() ?? new Ledger();
    this.store = {
      backupsByPath: new Map(original?.store.backupsByPath),
      archive: original?.store.archive.copy() ?? new Archive(),
    };
    this.programs = new JobPrograms(this.server, this.agents, this.store);
    this.programs.onBackup = (name, rows) => this.ledger.recordBackup(name, rows);
    this.jobs = new SimulatedJobs(this.server, (...job) => this.programs.start(...job));
    this.controlPlane = this.startController();
  }

  /** Returns a ready cluster with one backup. Each size is created only once and then copied. */
  static async start(instances: number): Promise<World> {
    if (!originals.has(instances)) originals.set(instances, await World.create(instances));
    return new World(instances, originals.get(instances));
  }

  private static async create(instances: number): Promise<World> {
    const world = new World(instances);
    for (const object of [...NODES, ...STORAGE_CLASSES, buildStoreSecret("store")])
      world.server.store(object);
    await world.submit({ verb: "create", kind: "MySQLCluster", name: "shop", spec: world.spec });
    await world.settle();
    await world.submit({
      verb: "create",
      kind: "MySQLBackup",
      name: FIRST_BACKUP,
      spec: { cluster: "shop", deletionPolicy: "delete" },
    });
    await world.settle();
    if (!world.isAtRest() || world.store.backupsByPath.size === 0) throw new Error(world.describe());
    for (const event of world.server.all("Event")) world.server.remove(event);
    return world;
  }

  get cluster(): MySQLCluster | undefined {
    return this.server.findByName<MySQLCluster>("MySQLCluster", "shop");
  }

  get openRestores(): MySQLRestore[] {
    return this.server.all<MySQLRestore>("MySQLRestore").filter((restore) => !isFinished(restore));
  }

  get openTasks(): Task[] {
    return TASK_KINDS.flatMap((kind) => this.server.all<Task>(kind)).filter(
      (task) => !isFinished(task) || task.metadata.deletionTimestamp !== undefined,
    );
  }

  /** Returns whether admission has accepted the request. */
  async submit(request: Request): Promise<boolean> {
    return (await this.request(request)) === undefined;
  }

  /** Returns the denial, if any. */
  async request(request: Request): Promise<string | undefined> {
    const { denial } = await this.controlPlane.submit(request);
    this.transcript.push(
      `  ${formatKubectl(request)}${denial === undefined ? "" : ` # rejected: ${denial}`}`,
    );
    if (this.cluster) this.spec = { ...this.cluster.spec };
    return denial;
  }

  private startController(): SimulatedControlPlane<RestoringAgents> {
    const { server } = this;
    this.controllerWritesLeft = Infinity;
    const wrapClient = <Client extends object>(client: Client): Client =>
      new Proxy(client, {
        get: (target, key) => {
          const value: unknown = Reflect.get(target, key);
          if (typeof value !== "function") return value;
          return (...args: unknown[]): unknown => {
            if (this.controllerWritesLeft === 0) return Promise.reject(new Error("the controller is dead"));
            if (!READ_METHODS.includes(key)) this.controllerWritesLeft--;
            return value.apply(target, args);
          };
        },
      });
    const controlPlane = new SimulatedControlPlane(server, this.agents, {
      reconcilesBackups: true,
      wrapClient,
    });
    const notifyController = server.onChange;
    for (const task of TASK_KINDS.flatMap((kind) => server.all(kind))) notifyController(task, task);
    server.onChange = (object, previous) => {
      notifyController(object, previous);
      this.readReport(object, previous);
    };
    return controlPlane;
  }

  private readReport(object: KubeObject, previous: KubeObject | undefined): void {
    if (object.kind === "Event") {
      const { involvedObject, reason, message } = object as Event;
      this.recordMessage(involvedObject, `event ${reason}`, message);
    }
    if (!TASK_KINDS.includes(object.kind)) return;
    const {
      kind,
      metadata: { name },
      status,
    } = object as Task;
    if (previous && readMessage(object) !== readMessage(previous))
      this.recordMessage({ kind, name }, `${status?.phase}`, readMessage(object));
    if (kind === "MySQLRestore" && (isFinished(object) || !this.server.findByName(kind, name)))
      this.ledger.recordEnd(name);
  }

  private recordMessage({ kind, name }: Event["involvedObject"], label: string, message: string): void {
    this.transcript.push(`    [write ${this.ledger.lastWrite}] ${name} ${label}: ${message}`);
    const report = kind === "MySQLRestore" && parseReport(message);
    if (report) this.ledger.recordReport(name, report);
  }

  /** Lets a moment pass, and checks the data. */
  async advance(stepMs?: number): Promise<void> {
    if (this.controllerWritesLeft === 0 && !this.staysWithoutController) {
      this.transcript.push("    A new controller starts.");
      this.controlPlane = this.startController();
    }
    await this.controlPlane.advance(stepMs);
    this.syncUsers();
    if (this.jobs.advance()) this.controlPlane.idleTicks = 0;
    this.checkAndWrite();
    this.store.archive.publishWindow(this.server, this.cluster);
    if (this.controllerWritesLeft === 0) return;
    for (const {
      metadata: { name, deletionTimestamp },
    } of this.openRestores) {
      const moments = (this.momentsSinceDeletion.get(name) ?? 0) + Number(deletionTimestamp !== undefined);
      this.momentsSinceDeletion.set(name, moments);
      if (moments === CANCELLATION_MOMENTS) this.ledger.recordEnd(name);
    }
  }

  /** Stands for the account controller, whose queue has real timers. */
  private syncUsers(): void {
    const { server } = this;
    if (this.agents.primaries.length === 0 || this.controllerWritesLeft === 0) return;
    for (const user of server.all("MySQLUser")) {
      const metadata = {
        name: `${user.metadata.name}-mysql`,
        namespace: NAMESPACE,
        ownerReferences: buildOwnerReferences(user),
      };
      if (!server.findByName("Secret", metadata.name))
        server.store({ apiVersion: "v1", kind: "Secret", metadata } as KubeObject);
      server.update(user, {
        status: { conditions: [{ type: "Ready", status: "True", reason: "AsExpected" }] },
      });
    }
  }

  /** Every primary gets a write, because a client can bypass the Service. */
  private checkAndWrite(): void {
    const {
      ledger,
      agents: { primaries, volumes },
    } = this;
    for (const primary of primaries) {
      ledger.checkPrimary(primary.name, primary.data.rows);
      const write = ledger.acknowledgeWrite();
      commit(volumes, primary, { rows: addWrite(primary.data.rows, write) });
      const { durable, data } = primary;
      ledger.servedClusterIds.add(durable.clusterId);
      this.store.archive.add({ write, folder: durable.clusterId, time: this.server.timestamp, data });
    }
    if (volumes.some(({ durable }) => durable.clusterId !== ""))
      ledger.checkCopies(
        volumes.flatMap(({ data, former, undone }) =>
          [data, former, undone].flatMap((copy) => (copy ? [copy.rows] : [])),
        ),
      );
  }

  /** Whether the cluster is ready, and only the administrator has work left. */
  isAtRest(): boolean {
    const { cluster, agents } = this;
    return (
      cluster?.status?.phase === "Ready" &&
      agents.primaries.length === 1 &&
      agents.volumes.filter(({ isReachable }) => isReachable).length === cluster.spec.instances &&
      this.openTasks.every((task) => awaitsConclusion(task as MySQLRestore))
    );
  }

  /** Waits until nothing happens any more although timeouts expire, or until `isReached`. */
  async wait(maxMoments: number, isReached = () => false): Promise<boolean> {
    this.controlPlane.idleTicks = 0;
    for (let moment = 0; moment < maxMoments; moment++) {
      if (isReached() || this.controlPlane.idleTicks >= (this.isAtRest() ? 1 : CLOCK_STEPS_MS.length))
        return true;
      await this.advance();
    }
    return false;
  }

  async settle(): Promise<void> {
    if (!(await this.wait(MAX_MOMENTS)))
      throw new Violation("work never finishes", "the controller keeps making changes");
  }

  describe(): string {
    const { phase, conditions = [] } = this.cluster?.status ?? {};
    return [
      ...this.transcript,
      `The cluster is ${phase}.`,
      ...conditions.filter(({ type }) => ["Ready", "Stalled"].includes(type)).map(({ message }) => message),
      ...this.controlPlane.reconcileErrors,
      ...this.agents.volumes.map(
        ({ durable: { memberId, clusterId, config }, data, isReachable }) =>
          `${memberId}: ${isReachable ? "up" : "down"}, cluster ID ${clusterId}, voters ${config?.voters}, position ${data.position}`,
      ),
    ].join("\n");
  }
}

export const awaitsConclusion = ({ metadata, spec, status }: MySQLRestore): boolean =>
  status?.phase === "AwaitingConclusion" &&
  spec.conclude === undefined &&
  metadata.deletionTimestamp === undefined;
