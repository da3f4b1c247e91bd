/**
 * Starts a node: containerd with its own root, a kubelet and kube-proxy, all in the node's network namespace.
 */
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { createCgroup } from "./cgroups";
import { containerdSocket, type Node, paths, RUN_DIR } from "./config";
import { IMAGES } from "../images/names";
import { startKubeProxy } from "./controlplane";
import { pki } from "./pki";
import { cniConfig, containerdConfig, kubeletConfig, runcScript } from "./render";
import { put, run, until } from "./run";
import { startDaemon } from "./daemon";

/** Hard-links the golden image store into a node. Only the databases are really copied. */
export async function copyStore(golden: string, node: Node): Promise<void> {
  const root = join(paths().node(node.name), "containerd");
  mkdirSync(root, { recursive: true });
  const from = `${golden}/.`;
  // Hard links cannot cross file systems. The fallback copy is slower and takes 1 GB.
  await run("cp", ["-al", from, root]).catch(() => run("cp", ["-a", from, root], { timeoutMs: 300_000 }));
  for (const file of databases(root)) {
    const source = join(golden, file);
    await run("cp", ["--remove-destination", "-a", source, join(root, file)]);
  }
}

/**
 * Lists the databases, relative to a containerd root. They are the only files that containerd modifies in
 * place.
 */
function databases(root: string): string[] {
  return readdirSync(root).flatMap((plugin) =>
    readdirSync(join(root, plugin))
      .filter((file) => file.endsWith(".db"))
      .map((file) => join(plugin, file)),
  );
}

/** The node's network namespace and image store must already exist. */
export async function startContainerd(node: Node): Promise<void> {
  const dir = paths().node(node.name);
  const socket = containerdSocket(node.name);
  const cniConf = join(dir, "cni", "net.d");
  put(join(cniConf, "10-porpoise.conflist"), cniConfig(node, join(RUN_DIR, node.name, "cni")));
  const state = join(RUN_DIR, node.name, "containerd");
  mkdirSync(state, { recursive: true });
  const config = join(dir, "containerd.toml");
  const root = join(dir, "containerd");
  const runc = join(dir, "runc");
  put(runc, runcScript(), 0o755);
  put(config, containerdConfig({ root, state, socket, cniConf, pauseImage: IMAGES.pause, runc }));
  startDaemon({
    name: `containerd-${node.name}`,
    netns: node.netns,
    command: ["/usr/bin/containerd", "--config", config],
  });
  await until(`containerd to start on ${node.name}`, 30_000, () => existsSync(socket));
}

/** Starts the kubelet and kube-proxy. The API server must be running. */
export function startKubelet(node: Node): void {
  const dir = paths().node(node.name);
  createCgroup(node.netns);
  mkdirSync(join(dir, "volume-plugins"), { recursive: true });
  mkdirSync(join(dir, "volumes"), { recursive: true });
  const config = join(dir, "kubelet.json");
  put(config, kubeletConfig(node, { clientCa: pki.cert("ca"), socket: containerdSocket(node.name), dir }));
  startDaemon({
    name: `kubelet-${node.name}`,
    netns: node.netns,
    command: [
      join(paths().bin, "kubelet"),
      `--config=${config}`,
      `--kubeconfig=${pki.kubeconfig(node.name)}`,
      `--root-dir=${join(dir, "kubelet")}`,
      `--cert-dir=${join(dir, "kubelet-pki")}`,
      `--hostname-override=${node.name}`,
      `--node-ip=${node.ip},${node.ipv6}`,
      `--node-labels=topology.kubernetes.io/zone=${node.zone}`,
    ],
  });
  startKubeProxy(node.netns, node.name);
}
