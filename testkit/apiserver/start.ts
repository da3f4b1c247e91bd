/**
 * A real API server without nodes: etcd and kube-apiserver from the sandbox's cache, on free loopback ports,
 * in about five seconds. Several can run at once, and none needs the sandbox or its lock. For tests of
 * admission, CRDs, RBAC and the controller's calls.
 *
 *   const api = await startApiServer();             // { kubeconfig, url, directory, audit(), stop() }
 *   await installCrds(api.kubeconfig);               // crds/*.yaml, served
 *   const module = await startModule(api.kubeconfig, { webhooks: true, controller: true });   // module.ts
 *   const kube = kubeOf(api.kubeconfig); // as administrator; or kubectl(api.kubeconfig, ["get", ...])
 *   ...
 *   await module.stop();
 *   await api.stop();
 *
 * Options: `audit: true` logs every request (audit() parses it); `controllers:
 * ["garbage-collector-controller", ...]` runs kube-controller-manager with exactly these. Without it no
 * garbage is collected, StatefulSets get no pods, and deleted Namespaces stay. The processes end with the one
 * that started them; the next start removes what a killed test left in the temporary directory.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KubeConfig } from "@kubernetes/client-node";
import { load } from "js-yaml";
import { HttpKube } from "../../kube/client";
import { describeRef, refOf, type KubeObject } from "../../kube/objects";
import { binaryOf } from "../../sandbox/build";
import { CHECKOUT } from "../../scripts/lib/directories";
import { apiServerFlags } from "../../sandbox/controlplane";
import { makePki, pkiIn, type Leaf } from "../../sandbox/pki";
import { isAlive } from "../../sandbox/processes";
import { put, run } from "../../sandbox/run";
import { answers, freePorts, startChild, upWhen, type Child } from "./children";
import { sleep } from "../waits";

export interface ApiServer {
  /** Of the administrator (system:masters). */
  readonly kubeconfig: string;
  readonly url: string;
  /** Logs, keys and data, until stop(). */
  readonly directory: string;
  readonly pids: { readonly apiserver: number; readonly etcd: number };
  /** What was asked so far; empty without `audit`. */
  readonly audit: () => AuditEvent[];
  readonly stop: () => Promise<void>;
}

export interface ApiServerOptions {
  /** Logs every request with who asked and the answer's code. */
  readonly audit?: boolean;
  /** Controllers of kube-controller-manager to run. */
  readonly controllers?: readonly string[];
  /** Admission plugins beside those that are on by default. */
  readonly plugins?: readonly string[];
}

/** As audit.k8s.io/v1 has it, as far as tests look. */
export interface AuditEvent {
  readonly verb: string;
  readonly requestURI: string;
  readonly user: { readonly username: string };
  readonly userAgent?: string;
  readonly objectRef?: {
    readonly apiGroup?: string;
    readonly resource?: string;
    readonly subresource?: string;
    readonly namespace?: string;
    readonly name?: string;
  };
  readonly responseStatus?: { readonly code?: number; readonly reason?: string };
  readonly stageTimestamp: string;
}

const PREFIX = "porpoise-api-";
const LOOPBACK = "127.0.0.1";
const UP_MS = 60_000;
/** Another process may take a port between its choice and its use. */
const TRIES = 3;

const LEAVES: readonly Leaf[] = [
  { file: "apiserver", cn: "kube-apiserver", dns: ["localhost"], ips: [LOOPBACK] },
  { file: "admin", cn: "test-admin", group: "system:masters" },
  { file: "controller-manager", cn: "system:kube-controller-manager" },
  { file: "webhooks", cn: "webhooks", dns: ["localhost"], ips: [LOOPBACK] },
];

/** Starts one. @throws when the sandbox's binaries were never built, or it does not come up. */
export async function startApiServer(options: ApiServerOptions = {}): Promise<ApiServer> {
  if (!existsSync(binaryOf("kube-apiserver")))
    throw new Error("no kube-apiserver in the cache: `npx tsx sandbox/main.ts build` makes it (once)");
  removeLeftovers();
  for (let tries = 1; ; tries++) {
    try {
      return await startOnce(options);
    } catch (error) {
      const isPort = error instanceof Error && error.message.includes("address already in use");
      if (!isPort || tries >= TRIES) throw error;
    }
  }
}

async function startOnce(options: ApiServerOptions): Promise<ApiServer> {
  const directory = mkdtempSync(join(tmpdir(), `${PREFIX}${process.pid}-`));
  const [port = 0, client = 0, peer = 0, manager = 0] = await freePorts(4);
  const url = `https://${LOOPBACK}:${port}`;
  const files = pkiIn(directory);
  await makePki(files, LEAVES, url);
  const kubeconfig = files.kubeconfig("admin");
  const children: Child[] = [];
  const stop = async (): Promise<void> => {
    for (const child of children.reverse()) await child.stop("SIGKILL"); // Their data is not needed.
    rmSync(directory, { recursive: true, force: true });
  };
  const start = (name: string, command: readonly string[]): Child => {
    const child = startChild({ name, directory, command });
    children.push(child);
    return child;
  };
  try {
    const etcd = start("etcd", etcdCommand(directory, client, peer));
    const audit = options.audit === true ? auditFlags(directory) : [];
    const apiserver = start("kube-apiserver", [
      binaryOf("kube-apiserver"),
      ...apiServerFlags({ ip: LOOPBACK, port, etcd: `http://${LOOPBACK}:${client}`, files }),
      `--bind-address=${LOOPBACK}`,
      // No Endpoints of a loopback address: they would be refused, again and again.
      "--endpoint-reconciler-type=none",
      ...(options.plugins ?? []).map((plugin) => `--enable-admission-plugins=${plugin}`),
      ...audit,
    ]);
    const ca = readFileSync(files.cert("ca"), "utf8");
    await upWhen(apiserver, UP_MS, () => answers({ port, path: "/readyz", ca }));
    if (options.controllers)
      start("kube-controller-manager", managerCommand(directory, manager, options.controllers));
    const pids = { apiserver: apiserver.pid, etcd: etcd.pid };
    return { kubeconfig, url, directory, pids, audit: () => readAudit(directory), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function etcdCommand(directory: string, client: number, peer: number): string[] {
  const [clients, peers] = [client, peer].map((port) => `http://${LOOPBACK}:${port}`);
  return [
    binaryOf("etcd"),
    "--data-dir",
    join(directory, "etcd"),
    "--unsafe-no-fsync",
    "--log-level=warn",
    `--listen-client-urls=${clients}`,
    `--advertise-client-urls=${clients}`,
    `--listen-peer-urls=${peers}`,
    `--initial-advertise-peer-urls=${peers}`,
    `--initial-cluster=default=${peers}`,
  ];
}

/** A line for each request when its answer is complete; secrets' contents are not logged. */
function auditFlags(directory: string): string[] {
  const policy = {
    apiVersion: "audit.k8s.io/v1",
    kind: "Policy",
    omitStages: ["RequestReceived", "ResponseStarted"],
    rules: [{ level: "Metadata" }],
  };
  put(join(directory, "audit-policy.json"), JSON.stringify(policy));
  const policyFile = `--audit-policy-file=${join(directory, "audit-policy.json")}`;
  // In MB, so that there is one file: calls are counted from an offset in it, and the default rotates at 100
  // MB.
  return [policyFile, `--audit-log-path=${join(directory, "audit.log")}`, "--audit-log-maxsize=16384"];
}

function readAudit(directory: string): AuditEvent[] {
  const file = join(directory, "audit.log");
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, "utf8").split("\n");
  return lines.filter((line) => line.endsWith("}")).map((line) => JSON.parse(line) as AuditEvent);
}

function managerCommand(directory: string, port: number, controllers: readonly string[]): string[] {
  const files = pkiIn(directory);
  return [
    binaryOf("kube-controller-manager"),
    `--kubeconfig=${files.kubeconfig("controller-manager")}`,
    `--secure-port=${port}`,
    `--bind-address=${LOOPBACK}`,
    `--root-ca-file=${files.cert("ca")}`,
    `--service-account-private-key-file=${files.key("service-account")}`,
    `--controllers=${controllers.join(",")}`,
    "--use-service-account-credentials=true",
    "--leader-elect=false",
    "--kube-api-qps=300",
    "--kube-api-burst=600",
  ];
}

/** Directories of processes that are gone. */
function removeLeftovers(): void {
  for (const name of readdirSync(tmpdir())) {
    const pid = new RegExp(`^${PREFIX}(\\d+)-`).exec(name)?.[1];
    if (pid === undefined || isAlive(Number(pid), undefined)) continue;
    rmSync(join(tmpdir(), name), { recursive: true, force: true });
  }
}

/** Runs kubectl with a kubeconfig and returns its output. @throws with kubectl's message. */
export function kubectl(
  kubeconfig: string,
  args: readonly string[],
  input?: string,
  timeoutMs?: number,
): Promise<string> {
  // A home of its own: kubectl's cache of what a server serves is kept by address, and ports are used again.
  const home = join(kubeconfig, "..", "home");
  mkdirSync(home, { recursive: true });
  return run(binaryOf("kubectl"), ["--kubeconfig", kubeconfig, ...args], {
    input,
    timeoutMs,
    env: { HOME: home },
  });
}

/** The controller's client, as the user of the kubeconfig. */
export function kubeOf(kubeconfig: string, fieldManager = "test"): HttpKube {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  return new HttpKube(config, fieldManager);
}

/** Applies every CRD of crds/ (or of `directory`) and waits until they are served. */
export async function installCrds(kubeconfig: string, directory = join(CHECKOUT, "crds")): Promise<void> {
  const files = readdirSync(directory).filter((file) => file.endsWith(".yaml"));
  const crds = files.map((file) => load(readFileSync(join(directory, file), "utf8")) as KubeObject);
  await applyCrds(kubeconfig, crds);
}

/** Applies CRDs and waits until they are served. @throws when one is refused, or not served after 15 s. */
export async function applyCrds(kubeconfig: string, crds: readonly KubeObject[]): Promise<void> {
  const kube = kubeOf(kubeconfig);
  await Promise.all(crds.map((crd) => kube.apply(crd)));
  await Promise.all(crds.map((crd) => served(kube, crd)));
}

/** A CRD is "Established" a moment before its first request is answered: ask for objects instead. */
async function served(kube: HttpKube, crd: KubeObject): Promise<void> {
  const { group, names, versions } = (crd as unknown as { spec: CrdSpec }).spec;
  const query = { apiVersion: `${group}/${versions[0]?.name}`, kind: names.kind };
  const endMs = Date.now() + 15_000;
  for (;;) {
    try {
      await kube.list(query);
      return;
    } catch (cause) {
      if (Date.now() > endMs) throw new Error(`${describeRef(refOf(crd))} is not served`, { cause });
    }
    await sleep(50);
  }
}

interface CrdSpec {
  readonly group: string;
  readonly names: { readonly kind: string };
  readonly versions: readonly { readonly name: string }[];
}
