/**
 * Starts a node: containerd with its own root, a kubelet and kube-proxy, all in the node's network namespace.
 */
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { createNodeCgroup } from "./cgroups";
import { getContainerdSocketPath, type SandboxNode, getSandboxPaths, SANDBOX_RUN_DIR } from "./config";
import { LOCAL_IMAGE_NAMES } from "../scripts/images/names";
import { startKubeProxy } from "./controlPlane";
import { SANDBOX_PKI_FILES } from "./pki";
import { renderCniConfig, renderContainerdConfig, renderKubeletConfig, renderRuncWrapper } from "./render";
import { writeFileWithParents, runHostCommand, pollUntilTrue } from "../scripts/lib/run";
import { startSandboxDaemon } from "./daemon";

/** Hard-links the golden image store into a node. Only the databases are really copied. */
export async function copyImageStoreToNode(golden: string, node: SandboxNode): Promise<void> {
  const root = join(getSandboxPaths().node(node.name), "containerd");
  mkdirSync(root, { recursive: true });
  const from = `${golden}/.`;
  // Hard links cannot cross file systems. The fallback copy is slower and takes 1 GB.
  await runHostCommand("cp", ["-al", from, root]).catch(() =>
    runHostCommand("cp", ["-a", from, root], { timeoutMs: 300_000 }),
  );
  for (const file of listDatabaseFiles(root)) {
    const source = join(golden, file);
    await runHostCommand("cp", ["--remove-destination", "-a", source, join(root, file)]);
  }
}

/**
 * Lists the databases, relative to a containerd root. They are the only files that containerd modifies in
 * place.
 */
function listDatabaseFiles(root: string): string[] {
  return readdirSync(root).flatMap((plugin) =>
    readdirSync(join(root, plugin))
      .filter((file) => file.endsWith(".db"))
      .map((file) => join(plugin, file)),
  );
}

/** The node's network namespace and image store must already exist. */
export async function startContainerd(node: SandboxNode): Promise<void> {
  const dir = getSandboxPaths().node(node.name);
  const socket = getContainerdSocketPath(node.name);
  const cniConf = join(dir, "cni", "net.d");
  writeFileWithParents(
    join(cniConf, "10-porpoise.conflist"),
    renderCniConfig(node, join(SANDBOX_RUN_DIR, node.name, "cni")),
  );
  const state = join(SANDBOX_RUN_DIR, node.name, "containerd");
  mkdirSync(state, { recursive: true });
  const config = join(dir, "containerd.toml");
  const root = join(dir, "containerd");
  const runc = join(dir, "runc");
  writeFileWithParents(runc, renderRuncWrapper(), 0o755);
  writeFileWithParents(
    config,
    renderContainerdConfig({ root, state, socket, cniConf, pauseImage: LOCAL_IMAGE_NAMES.pause, runc }),
  );
  startSandboxDaemon({
    name: `containerd-${node.name}`,
    netns: node.netns,
    command: ["/usr/bin/containerd", "--config", config],
  });
  await pollUntilTrue(`containerd to start on ${node.name}`, 30_000, () => existsSync(socket));
}

/** Starts the kubelet and kube-proxy. The API server must be running. */
export function startKubelet(node: SandboxNode): void {
  const dir = getSandboxPaths().node(node.name);
  createNodeCgroup(node.netns);
  mkdirSync(join(dir, "volume-plugins"), { recursive: true });
  mkdirSync(join(dir, "volumes"), { recursive: true });
  const config = join(dir, "kubelet.json");
  writeFileWithParents(
    config,
    renderKubeletConfig(node, {
      clientCa: SANDBOX_PKI_FILES.cert("ca"),
      socket: getContainerdSocketPath(node.name),
      dir,
    }),
  );
  startSandboxDaemon({
    name: `kubelet-${node.name}`,
    netns: node.netns,
    command: [
      join(getSandboxPaths().bin, "kubelet"),
      `--config=${config}`,
      `--kubeconfig=${SANDBOX_PKI_FILES.kubeconfig(node.name)}`,
      `--root-dir=${join(dir, "kubelet")}`,
      `--cert-dir=${join(dir, "kubelet-pki")}`,
      `--hostname-override=${node.name}`,
      `--node-ip=${node.ip},${node.ipv6}`,
      `--node-labels=topology.kubernetes.io/zone=${node.zone}`,
    ],
  });
  startKubeProxy(node.netns, node.name);
}
