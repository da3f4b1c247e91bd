/** A cluster in its own namespace of the sandbox, with a client that writes to it all the time. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Pod } from "../../../../lib/kube/objects";
import { getKubectlTarget, applyManifests, kubectl } from "../../../../sandbox/kube";
import { readApplicationCredentials } from "../../../kit/clients/access";
import { readInstanceData, formatWriterRowKey } from "../../../kit/clients/member";
import { WriteLoadGenerator } from "../../../kit/clients/writers";
import { applyCluster, ensureNamespace } from "../../../kit/cluster/create";
import {
  getSandboxKubeClient,
  readMemberStatus,
  readInstancePods,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { createApiRequestSender } from "../../../samples/apiRequest";
import {
  buildManifest,
  buildProvidedObjects,
  type Environment,
  type Request,
  type Response,
} from "../environment";
import {
  describeStatus,
  hasCondition,
  isConverged,
  isUnfinished,
  readObservation,
  type Observation,
} from "../observation";
import { isStopped } from "../rules";
import type { Fields } from "../schema";

/** How long the state must stay the same to count as settled. */
const QUIET_MS = { converged: 1_000, held: 5_000, stalled: 25_000, other: 90_000 };
const METHODS = { create: "POST", patch: "PATCH", delete: "DELETE" } as const;

const readPodMember = async ({ status }: Pod) =>
  status?.podIP === undefined ? undefined : readMemberStatus(status.podIP, 5_000);
const observeNamespace = (namespace: string) =>
  readObservation(getSandboxKubeClient(), namespace, Date.now(), readPodMember);

export class SandboxEnvironment implements Environment {
  private readonly sendRequest = createApiRequestSender(getKubectlTarget().kubeconfig);
  private lastState = "";
  private lastChangeMs = 0;

  private constructor(
    private readonly ref: ClusterRef,
    private readonly writers: WriteLoadGenerator,
    private readonly onRequest: (request: Request, response: Response) => void,
  ) {}

  static async start(
    namespace: string,
    spec: Fields,
    onRequest: SandboxEnvironment["onRequest"],
  ): Promise<SandboxEnvironment> {
    const ref = { namespace, name: "shop" };
    await ensureNamespace(namespace);
    await applyManifests(buildProvidedObjects(namespace));
    await applyCluster(ref, spec);
    await waitFor("the new cluster", { deadlineMs: 300_000, intervalMs: 1_000 }, async () => {
      const observation = await observeNamespace(namespace);
      return isConverged(observation) ? { value: undefined } : describeStatus(observation);
    });
    return new SandboxEnvironment(
      ref,
      await WriteLoadGenerator.start(ref, { writers: 1, pauseMs: 200 }),
      onRequest,
    );
  }

  async submit(request: Request): Promise<Response> {
    const { verb, kind, name } = request;
    const collection = `/apis/porpoise.dev/v1/namespaces/${this.ref.namespace}/${kind.toLowerCase()}s`;
    const { code, denialReasons, warnings } = await this.sendRequest({
      method: METHODS[verb],
      path: verb === "create" ? collection : `${collection}/${name}`,
      body: verb === "delete" ? undefined : buildManifest(request),
    });
    if (code >= 500) throw new Error(denialReasons.join("\n"));
    const response = { denial: code < 400 ? undefined : denialReasons.join("\n"), warnings };
    this.lastState = "";
    this.onRequest(request, response);
    return response;
  }

  observe(): Promise<Observation> {
    return observeNamespace(this.ref.namespace);
  }

  advance(): Promise<void> {
    return sleep(1_000);
  }

  isSettled(observation: Observation): boolean {
    const { instances, primary, operations, cluster, nowMs } = observation;
    const state = JSON.stringify([
      instances.map(({ podUid, claimUid, isHealthy, podBlocker }) => [
        podUid,
        claimUid,
        isHealthy,
        podBlocker,
      ]),
      operations.map(({ status }) => status?.phase),
      [primary, cluster.status?.observedGeneration, isConverged(observation)],
    ]);
    if (state !== this.lastState) this.lastChangeMs = nowMs;
    this.lastState = state;
    return nowMs - this.lastChangeMs >= QUIET_MS[classify(observation)];
  }

  async killMysqld(instance: string): Promise<void> {
    const { instances } = await this.observe();
    const pid = instances.find(({ name }) => name === instance)?.member?.pid?.mysqld;
    if (pid === undefined) throw new Error(`${instance} reports no mysqld process`);
    const command = ["sh", "-c", `kill -9 ${pid}`];
    await kubectl(["-n", this.ref.namespace, "exec", `${instance}-0`, "-c", "mysql", "--", ...command]);
    this.lastState = "";
  }

  /** The primary must have every row at once. In a converged cluster, the replicas must catch up too. */
  async findLostRows(observation: Observation): Promise<string | undefined> {
    const { run } = this.writers;
    const acknowledged = this.writers.entries().filter(({ outcome }) => outcome === "ok");
    const isAtRest = isConverged(observation);
    for (const { instance, ip = "" } of await readInstancePods(this.ref)) {
      const isPrimary = instance === observation.primary;
      const isReplica = observation.instances.some(
        ({ name, member }) => name === instance && member?.role === "replica",
      );
      if (!isPrimary && !(isAtRest && isReplica)) continue;
      const expected = acknowledged.filter(({ at }) => at < observation.nowMs);
      const findMissing = async () => {
        const { rows } = await readInstanceData(await readApplicationCredentials(this.ref), {
          instance,
          ip,
          runs: [run],
          computeChecksums: false,
        });
        const missing = expected.filter(({ writer, seq }) => !rows.has(formatWriterRowKey(run, writer, seq)));
        return missing.length === 0
          ? undefined
          : `${instance} lacks ${missing.length} of ${expected.length} rows`;
      };
      // During a change, the primary may go away while it is being read. A later step checks the same rows.
      const problem = await findMissing().catch((cause: unknown) => (isAtRest ? { cause } : undefined));
      if (problem === undefined) continue;
      if (isPrimary && typeof problem === "string") return problem;
      const catchUp = waitFor(
        `every row to be readable on ${instance}`,
        { deadlineMs: 90_000, intervalMs: 500 },
        async () => (await findMissing().catch(String)) ?? { value: undefined },
      );
      const remaining = await catchUp.catch(String);
      if (remaining !== undefined) return remaining;
    }
    return undefined;
  }

  async close(): Promise<void> {
    const { acknowledged } = await this.writers.stop();
    this.writers.deleteLog();
    console.log(`${this.ref.namespace}: ${acknowledged} rows were acknowledged`);
    const spec = { paused: false, deletion: { protect: false, finalBackup: false } };
    await getSandboxKubeClient().patch(
      { apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", ...this.ref },
      { spec },
    );
    await kubectl(["delete", "namespace", this.ref.namespace, "--wait=false"]);
  }
}

function classify(observation: Observation): keyof typeof QUIET_MS {
  const { cluster, instances, operations } = observation;
  const { metadata, spec, status } = cluster;
  if (isConverged(observation)) return "converged";
  if (spec.paused === true || (isStopped(observation) && status?.phase === "Stopped")) return "held";
  if (status?.observedGeneration !== metadata.generation) return "other";
  const isServing = instances.every(({ isHealthy, member }) => isHealthy || member?.fenced);
  if (!isServing) return hasCondition(observation, "Stalled") ? "stalled" : "other";
  // The status follows the agents only after the next readiness probe and reconciliation.
  if (status?.phase === "Degraded") return "stalled";
  return isHeld(observation) && !operations.some(isUnfinished) ? "held" : "stalled";
}

const isHeld = (observation: Observation): boolean =>
  hasCondition(observation, "Stalled") ||
  observation.cluster.spec.maintenance?.restarts === "window" ||
  !hasCondition(observation, "Reconciling");
