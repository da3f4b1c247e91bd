/** Runs CoreDNS and the volume provisioner as processes alongside the API server. */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { trimKubeClientPlugin } from "../cli/plugin/trimKubeClient";
import { bundleEntryPoint } from "../scripts/images/bundle";
import { CHECKOUT_ROOT } from "../scripts/lib/directories";
import { SANDBOX_CONTROL_PLANE, SANDBOX_NETWORK, SANDBOX_NODES, getSandboxPaths } from "./config";
import { runInNetns, applyManifests } from "./kube";
import { SANDBOX_PKI_FILES } from "./pki";
import { renderCorefile } from "./render";
import { writeFileWithParents, runHostCommand, pollUntilTrue } from "../scripts/lib/run";
import { startSandboxDaemon } from "./daemon";

const PROVISIONER = "porpoise.dev/directories";
/**
 * Size of each node's file system for the `limited` class. The file is sparse, so only written data uses
 * disk.
 */
const LIMITED_SIZE = "4G";

/** Starts CoreDNS and creates its Service, whose endpoint is the control plane's address. */
export async function startCoreDns(): Promise<void> {
  const config = join(getSandboxPaths().config, "Corefile");
  writeFileWithParents(config, renderCorefile(SANDBOX_PKI_FILES.kubeconfig("addons")));
  startSandboxDaemon({
    name: "coredns",
    netns: SANDBOX_CONTROL_PLANE.netns,
    command: [join(getSandboxPaths().bin, "coredns"), "-conf", config],
  });
  await applyManifests(buildDnsManifests());
}

function buildDnsManifests(): object[] {
  const ports = [
    { name: "dns", port: 53, protocol: "UDP" },
    { name: "dns-tcp", port: 53, protocol: "TCP" },
  ];
  const metadata = { name: "kube-dns", namespace: "kube-system" };
  return [
    { apiVersion: "v1", kind: "Service", metadata, spec: { clusterIP: SANDBOX_NETWORK.dns, ports } },
    {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { ...metadata, labels: { "kubernetes.io/service-name": "kube-dns" } },
      addressType: "IPv4",
      ports,
      endpoints: [{ addresses: [SANDBOX_CONTROL_PLANE.ip], conditions: { ready: true } }],
    },
  ];
}

/**
 * Starts the provisioner. The default class, `standard`, stores volumes on the host's disk without a size
 * limit. The `limited` class stores them on a small file system per node, which tests can fill.
 */
export async function startVolumeProvisioner(): Promise<void> {
  for (const node of SANDBOX_NODES) await mountLimited(node.name);
  await applyManifests(buildStorageClasses());
  const program = join(getSandboxPaths().bin, "provisioner.js");
  await bundleEntryPoint(CHECKOUT_ROOT, "sandbox/provisioner.ts", program, {
    plugins: [trimKubeClientPlugin],
  });
  startSandboxDaemon({
    name: "volumes",
    netns: SANDBOX_CONTROL_PLANE.netns,
    command: [process.execPath, program, PROVISIONER, JSON.stringify(mapVolumeDirectories())],
    env: { KUBECONFIG: SANDBOX_PKI_FILES.kubeconfig("addons"), NO_PROXY: "*", no_proxy: "*" },
  });
  await pollUntilTrue("DNS", 20_000, async () => {
    await runInNetns(SANDBOX_CONTROL_PLANE.netns, ["busybox", "nslookup", ...dnsQuery]);
    return true;
  });
}

const dnsQuery = [`kubernetes.default.svc.${SANDBOX_NETWORK.domain}`, SANDBOX_CONTROL_PLANE.ip];

/** Mounts a separate file system on a loop device, so that filling it does not affect the host. */
async function mountLimited(node: string): Promise<void> {
  const dir = getSandboxPaths().node(node);
  const image = join(dir, "limited.ext4");
  const mount = join(dir, "limited");
  if (existsSync(image)) return;
  mkdirSync(mount, { recursive: true });
  await runHostCommand("truncate", ["-s", LIMITED_SIZE, image]);
  await runHostCommand("mkfs.ext4", [
    "-q",
    "-N",
    "8192",
    "-J",
    "size=8",
    "-E",
    "nodiscard",
    "-m",
    "0",
    image,
  ]);
  await runHostCommand("mount", ["-o", "loop", image, mount]);
}

/** Returns the volume directory for each StorageClass and node. */
function mapVolumeDirectories(): object {
  const everyNode = (directory: string) =>
    Object.fromEntries(
      SANDBOX_NODES.map(({ name }) => [name, join(getSandboxPaths().node(name), directory)]),
    );
  return { standard: everyNode("volumes"), limited: everyNode("limited") };
}

function buildStorageClasses(): object[] {
  const storageClass = (name: string, annotations: Record<string, string>) => ({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name, annotations },
    provisioner: PROVISIONER,
    volumeBindingMode: "WaitForFirstConsumer",
    reclaimPolicy: "Delete",
  });
  return [
    storageClass("standard", { "storageclass.kubernetes.io/is-default-class": "true" }),
    storageClass("limited", {}),
  ];
}
