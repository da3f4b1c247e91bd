/** Runs kubectl and client processes against the sandbox or another cluster. */
import { spawn, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { getSandboxPaths } from "./config";
import { buildNetnsCommand } from "./daemon";
import { runHostCommand, type RunCommandOptions } from "../scripts/lib/run";

/** The kubectl binary and the KUBECONFIG with which to administer a cluster. */
export interface KubectlTarget {
  readonly kubectl: string;
  readonly kubeconfig: string;
}

let targetOverride: KubectlTarget | undefined;

/** Returns the sandbox, unless `setKubectlTarget` selected another cluster. */
export const getKubectlTarget = (): KubectlTarget =>
  targetOverride ?? {
    kubectl: join(getSandboxPaths().bin, "kubectl"),
    kubeconfig: getSandboxPaths().kubeconfig,
  };

/** Directs all later kubectl calls of this process to the given cluster. */
export function setKubectlTarget(cluster: KubectlTarget): void {
  targetOverride = cluster;
}

const environment = () => ({ KUBECONFIG: getKubectlTarget().kubeconfig });

/** Runs kubectl as administrator and returns its output. @throws with kubectl's message. */
export function kubectl(args: readonly string[], options: RunCommandOptions = {}): Promise<string> {
  return runHostCommand(getKubectlTarget().kubectl, args, {
    ...options,
    env: { ...environment(), ...options.env },
  });
}

/** Runs kubectl with `-o json` and parses the output. The type is not checked. */
export async function kubectlJson<T>(args: readonly string[], options: RunCommandOptions = {}): Promise<T> {
  return JSON.parse(await kubectl([...args, "-o", "json"], options)) as T;
}

/** Applies manifests given as objects or as YAML text. */
export function applyManifests(
  manifests: string | readonly object[],
  options: RunCommandOptions = {},
): Promise<string> {
  const input =
    typeof manifests === "string"
      ? manifests
      : JSON.stringify({ apiVersion: "v1", kind: "List", items: manifests });
  return kubectl(["apply", "-f", "-"], { ...options, input });
}

/** Parses `name` (in the default namespace) or `namespace/name`. */
export function parsePodReference(pod: string): { namespace: string; name: string } {
  const [first = "", second] = pod.split("/");
  return second === undefined ? { namespace: "default", name: first } : { namespace: first, name: second };
}

/** @throws if the pod does not exist or is not scheduled. */
export async function getPodNodeName(pod: string): Promise<string> {
  const { namespace, name } = parsePodReference(pod);
  const node = await kubectl(["-n", namespace, "get", "pod", name, "-o", "jsonpath={.spec.nodeName}"]);
  if (node === "") throw new Error(`pod ${pod} is not scheduled yet`);
  return node;
}

/** @throws if the pod has no IP address yet. */
export async function getPodIp(pod: string): Promise<string> {
  const { namespace, name } = parsePodReference(pod);
  const ip = await kubectl(["-n", namespace, "get", "pod", name, "-o", "jsonpath={.status.podIP}"]);
  if (ip === "") throw new Error(`pod ${pod} has no address yet`);
  return ip;
}

export interface NetnsSpawnOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** Applies to all three streams. Defaults to "pipe". */
  readonly stdio?: "pipe" | "inherit";
}

/**
 * Starts a client process in a network namespace, with KUBECONFIG set. From `pp-cp` it can reach Service and
 * pod addresses, as a process in a cluster would. To resolve names, it must use the DNS server 10.96.0.10.
 */
export function spawnInNetns(
  netns: string,
  command: readonly string[],
  options: NetnsSpawnOptions = {},
): ChildProcess {
  const [program = "", ...args] = buildNetnsCommand(netns, command);
  return spawn(program, args, {
    cwd: options.cwd,
    stdio: options.stdio ?? "pipe",
    env: { ...process.env, ...environment(), ...options.env },
  });
}

/** Like `spawnInNetns`, but waits for the command and returns its standard output. */
export function runInNetns(
  netns: string,
  command: readonly string[],
  options: RunCommandOptions = {},
): Promise<string> {
  const [program = "", ...args] = buildNetnsCommand(netns, command);
  return runHostCommand(program, args, { ...options, env: { ...environment(), ...options.env } });
}
