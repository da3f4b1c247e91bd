/** A sandbox cluster with default settings, which serves one trial after another. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { parseDurationMs } from "../../../api/kinds/duration";
import { applyClusterDefaults } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { POD_PATHS } from "../../../api/wire/paths";
import { resolvePodPathOnHost } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { connectWithCredentials } from "../../kit/clients/member";
import { applyCluster, deleteNamespace } from "../../kit/cluster/create";
import { readCluster, readMemberStatuses, readSecret, type ClusterRef } from "../../kit/cluster/read";
import type { InstancePodSnapshot } from "../../kit/cluster/snapshot";
import { FailoverTrialClients } from "../trials/clients";
import { PorpoiseTrialCluster } from "../trials/porpoise";
import { assertProgramOfBuild, hashFile, type Build } from "./builds";
import { WRITE_LOAD, WRITERS } from "./clientFindings";
import { openConnection } from "../../kit/process/query";

export const CLUSTER: ClusterRef = { namespace: "bench-incidents", name: "shop" };
export const RECOVERY_TIMEOUT_MS = 180_000;
const CONNECT_TIMEOUT_MS = 10_000;

export interface Member {
  readonly pod: InstancePodSnapshot;
  /** The pod as "namespace/name", the format that the fault injectors take. */
  readonly podKey: string;
  readonly ip: string;
  readonly status: MemberStatus;
}

export interface MemberRoles {
  readonly primary: Member;
  readonly replicas: readonly Member[];
}

/** Shortens the pods' grace period, because nothing needs an orderly shutdown. */
export async function deleteIncidentCluster(): Promise<void> {
  await kubectl(["delete", "namespace", CLUSTER.namespace, "--ignore-not-found", "--wait=false"]);
  await kubectl(["-n", CLUSTER.namespace, "delete", "pods", "--all", "--grace-period=1", "--wait=false"]);
  await deleteNamespace(CLUSTER.namespace, RECOVERY_TIMEOUT_MS);
}

export class IncidentCluster {
  readonly clients: FailoverTrialClients;
  /** The host path of each pod's root directory, by pod UID. */
  private readonly rootPathByPodUid = new Map<string, string>();

  private constructor(
    readonly build: Build,
    readonly trialCluster: PorpoiseTrialCluster,
    private readonly electionTimeoutMs: number,
  ) {
    this.clients = new FailoverTrialClients(trialCluster.target);
  }

  /** Replaces any existing cluster. */
  static async create(build: Build, topology: "raft" | "group"): Promise<IncidentCluster> {
    await deleteIncidentCluster();
    await applyCluster(CLUSTER, { topology, version: undefined });
    const subject = await PorpoiseTrialCluster.attach(CLUSTER, { isNew: true });
    const { failover } = applyClusterDefaults((await readCluster(CLUSTER))?.spec ?? {});
    return new IncidentCluster(build, subject, parseDurationMs(failover.electionTimeout));
  }

  /** Returns the name of the run once every writer has committed. */
  async startWriters(): Promise<string> {
    const run = `${Date.now().toString(36)}-${process.pid.toString(36)}`;
    await this.clients.startRun(run, WRITERS, RECOVERY_TIMEOUT_MS, WRITE_LOAD);
    return run;
  }

  /** Stops the clients and the watches. The cluster keeps running. */
  async close(): Promise<void> {
    this.trialCluster.close();
    await this.clients.end();
  }

  /** Returns the members, sorted by name. Throws if one does not respond or runs another build. */
  private async readMembers(): Promise<Member[]> {
    const pods = await this.trialCluster.listPods();
    const statuses = await readMemberStatuses(pods);
    return Promise.all(
      pods.map(async (pod) => {
        const status = statuses.get(pod.instance);
        if (!status) throw new Error(`the agent of ${pod.instance} does not respond`);
        const member = { pod, podKey: `${CLUSTER.namespace}/${pod.name}`, ip: pod.ip ?? "", status };
        const supervisor = await this.resolvePath(member, join(POD_PATHS.bin, "supervisor.js"));
        assertProgramOfBuild(this.build, pod.instance, "supervisor.js", hashFile(supervisor));
        assertProgramOfBuild(this.build, pod.instance, "agent.js", status.bundle?.sha256);
        return member;
      }),
    );
  }

  /** Waits until the cluster is healthy, and returns its members by role. */
  async readRoles(): Promise<MemberRoles> {
    const { primary: name } = await this.trialCluster.waitUntilHealthy(RECOVERY_TIMEOUT_MS);
    const members = await this.readMembers();
    const primary = members.find(({ pod }) => pod.instance === name);
    if (!primary) throw new Error(`the primary ${name} has no pod`);
    return { primary, replicas: members.filter((member) => member !== primary) };
  }

  /** A replica persists a lengthened timeout before it uses it (protocol.md, Lease). */
  async isTimeoutLengthened({ replicas }: MemberRoles): Promise<boolean> {
    for (const member of replicas) {
      const file = await this.resolvePath(member, join(POD_PATHS.agentState, "state.json"));
      const { durable } = JSON.parse(readFileSync(file, "utf8")) as { durable: { patienceMs?: number } };
      if ((durable.patienceMs ?? 0) > this.electionTimeoutMs) return true;
    }
    return false;
  }

  /** Connects directly to a member as the application. */
  connect({ ip }: Member): Promise<Connection> {
    return connectWithCredentials(this.trialCluster.target, ip, CONNECT_TIMEOUT_MS);
  }

  async connectAsRoot(member: Member): Promise<Connection> {
    const { password } = await readSecret(CLUSTER.namespace, resourceNames.rootSecret(CLUSTER.name));
    const socketPath = await this.resolvePath(member, POD_PATHS.mysqlSocket);
    return openConnection({ socketPath, user: "root", password });
  }

  private async resolvePath({ pod, podKey }: Member, path: string): Promise<string> {
    let root = this.rootPathByPodUid.get(pod.uid);
    if (root === undefined || !existsSync(root)) {
      root = (await resolvePodPathOnHost(podKey, POD_PATHS.bin)).slice(0, -POD_PATHS.bin.length);
      this.rootPathByPodUid.set(pod.uid, root);
    }
    return join(root, path);
  }
}
