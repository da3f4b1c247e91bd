/**
 * Installs Porpoise on a real API server with fake nodes and agents, and measures the API calls and resource
 * usage of each process.
 */
import { fork, type ChildProcess } from "node:child_process";
import { openSync, readSync, closeSync, statSync } from "node:fs";
import { join } from "node:path";
import { API_VERSION } from "../../api/kinds/names";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { HttpKube } from "../../kube/client";
import type { KubeObject } from "../../kube/objects";
import { startModule, type Module } from "./module";
import { installCrds, kubeOf, startApiServer, type ApiServer, type AuditEvent } from "./start";
import { readUsage, type Usage } from "../cluster/usage";
import { waitFor } from "../waits";
import type { KubeletMessage } from "./fakeKubeletMessage";

export const PER_NAMESPACE = 50;
const namespaceOf = (index: number): string => `bench-${Math.floor(index / PER_NAMESPACE)}`;
export const nameOf = (index: number): string => `shop-${index}`;
export const keyOf = (index: number): string => `${namespaceOf(index)}/${nameOf(index)}`;

/** Builds a cluster with three instances and otherwise default settings. */
export const clusterOf = (index: number, spec: object = {}): KubeObject & { readonly spec: object } => ({
  apiVersion: API_VERSION,
  kind: "MySQLCluster",
  metadata: { name: nameOf(index), namespace: namespaceOf(index) },
  spec: { instances: 3, ...spec },
});

export interface TestInstallationOptions {
  /** Returns the URL at which the module reaches the API server, so that a test can insert a proxy. */
  readonly through?: (api: ApiServer) => Promise<string>;
}

/** The address range of the fake pods depends on the PID, so that concurrent tests do not collide. */
const firstAddress = (): string => `127.${64 + (process.pid % 128)}.${(process.pid >> 7) % 200}.1`;

/** The cumulative resource usage of the processes at one point in time. */
export interface Costs {
  readonly controller: Usage;
  readonly admission: Usage;
  readonly apiserver: Usage;
  readonly agentRequests: number;
  readonly at: number;
  /** The size of the audit log in bytes. */
  readonly log: number;
}

export class TestInstallation {
  requests = 0;
  private readonly listeners = new Set<(message: KubeletMessage) => void>();

  private constructor(
    readonly api: ApiServer,
    readonly module: Module,
    readonly kube: HttpKube,
    private readonly kubelet: ChildProcess,
  ) {
    kubelet.on("message", (message: KubeletMessage) => {
      if (message.what === "requests") this.requests = message.count;
      this.listeners.forEach((listener) => listener(message));
    });
  }

  /** Starts all processes and creates enough namespaces for `size` clusters. */
  static async start(size: number, { through }: TestInstallationOptions = {}): Promise<TestInstallation> {
    const api = await startApiServer({ audit: true, controllers: ["statefulset-controller"] });
    try {
      await installCrds(api.kubeconfig);
      const kube = kubeOf(api.kubeconfig, "bench");
      for (let index = 0; index < size; index += PER_NAMESPACE)
        await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespaceOf(index) } });
      const kubelet = fork(join(__dirname, "fakeKubelet.ts"), [api.kubeconfig, firstAddress()], {
        execArgv: ["--import", "tsx"],
        stdio: ["ignore", "inherit", "inherit", "ipc"],
      });
      const module = await startModule(api.kubeconfig, {
        webhooks: true,
        controller: true,
        server: await through?.(api),
        env: { LOG_LEVEL: process.env["LOG_LEVEL"] ?? "info" },
      });
      return new TestInstallation(api, module, kube, kubelet);
    } catch (error) {
      await api.stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    this.kubelet.kill("SIGKILL");
    await this.module.stop();
    await this.api.stop();
  }

  /** Calls the listener until the returned function is called. */
  listen(listener: (message: KubeletMessage) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  clusters(): Promise<MySQLCluster[]> {
    return this.kube.list<MySQLCluster>({ apiVersion: API_VERSION, kind: "MySQLCluster" });
  }

  /** Waits until `count` clusters are `Ready` at their current generation. */
  async untilReady(count: number, limitMs: number): Promise<void> {
    const options = { deadlineMs: limitMs, everyMs: Math.max(250, count * 2) };
    await waitFor(`${count} Ready clusters`, options, async () => {
      const ready = (await this.clusters()).filter(isReady).length;
      return ready >= count ? { value: ready } : `${ready} Ready`;
    });
  }

  costs(): Costs {
    return {
      controller: readUsage(this.module.controller?.pid ?? 0),
      admission: readUsage(this.module.admission?.pid ?? 0),
      apiserver: readUsage(this.api.pids.apiserver),
      agentRequests: this.requests,
      at: Date.now(),
      log: statSync(join(this.api.directory, "audit.log")).size,
    };
  }

  /** Returns the API calls between two samples that match the predicate. */
  calls(before: Costs, after: Costs, wanted: (event: AuditEvent) => boolean): AuditEvent[] {
    const file = openSync(join(this.api.directory, "audit.log"), "r");
    const bytes = Buffer.alloc(after.log - before.log);
    readSync(file, bytes, 0, bytes.length, before.log);
    closeSync(file);
    const lines = bytes.toString().split("\n");
    const whole = lines.filter((line) => line.startsWith("{") && line.endsWith("}"));
    return whole.map((line) => JSON.parse(line) as AuditEvent).filter(wanted);
  }

  /** Reads the total number of reconciles from the controller's metrics. */
  async reconciles(): Promise<number> {
    const text = await (await fetch(this.module.metrics)).text();
    const values = [...text.matchAll(/^porpoise_reconciles_total\{.*?\} (\d+)/gm)];
    return values.reduce((sum, [, value]) => sum + Number(value), 0);
  }
}

export function isReady({ metadata, status }: MySQLCluster): boolean {
  return status?.phase === "Ready" && status.observedGeneration === metadata.generation;
}

/** Returns whether the request came from the controller's or the admission server's ServiceAccount. */
export function isOurs({ user }: AuditEvent): boolean {
  return /:pepr-porpoise(-watcher)?$/.test(user.username);
}
