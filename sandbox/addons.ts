/** Runs CoreDNS and the volume provisioner as processes alongside the API server. */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { loginsAlone } from "../cli/plugin/loginsAlone";
import { bundleOne } from "../images/bundle";
import { CHECKOUT } from "../scripts/lib/directories";
import { CONTROL_PLANE, NETWORK, NODES, paths } from "./config";
import { applyManifests } from "./kube";
import { pki } from "./pki";
import { corefile } from "./render";
import { put, run, until } from "./run";
import { startDaemon } from "./daemon";

const PROVISIONER = "porpoise.dev/directories";
/**
 * Size of each node's file system for the `limited` class. The file is sparse, so only written data uses
 * disk.
 */
const LIMITED_SIZE = "4G";

/** Starts CoreDNS and creates its Service, whose endpoint is the control plane's address. */
export async function startDns(): Promise<void> {
  const config = join(paths().config, "Corefile");
  put(config, corefile(pki.kubeconfig("addons")));
  startDaemon({
    name: "coredns",
    netns: CONTROL_PLANE.netns,
    command: [join(paths().bin, "coredns"), "-conf", config],
  });
  await applyManifests(dnsManifests());
}

function dnsManifests(): object[] {
  const ports = [
    { name: "dns", port: 53, protocol: "UDP" },
    { name: "dns-tcp", port: 53, protocol: "TCP" },
  ];
  const metadata = { name: "kube-dns", namespace: "kube-system" };
  return [
    { apiVersion: "v1", kind: "Service", metadata, spec: { clusterIP: NETWORK.dns, ports } },
    {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { ...metadata, labels: { "kubernetes.io/service-name": "kube-dns" } },
      addressType: "IPv4",
      ports,
      endpoints: [{ addresses: [CONTROL_PLANE.ip], conditions: { ready: true } }],
    },
  ];
}

/**
 * Starts the provisioner. The default class, `standard`, stores volumes on the host's disk without a size
 * limit. The `limited` class stores them on a small file system per node, which tests can fill.
 */
export async function startStorage(): Promise<void> {
  for (const node of NODES) await mountLimited(node.name);
  await applyManifests(storageClasses());
  const program = join(paths().bin, "provisioner.js");
  await bundleOne(CHECKOUT, "sandbox/provisioner.ts", program, { plugins: [loginsAlone] });
  startDaemon({
    name: "volumes",
    netns: CONTROL_PLANE.netns,
    command: [process.execPath, program, PROVISIONER, JSON.stringify(places())],
    env: { KUBECONFIG: pki.kubeconfig("addons"), NO_PROXY: "*", no_proxy: "*" },
  });
  await until("DNS", 20_000, async () => {
    await run("nsenter", [
      `--net=/run/netns/${CONTROL_PLANE.netns}`,
      "--",
      "busybox",
      "nslookup",
      ...dnsQuery,
    ]);
    return true;
  });
}

const dnsQuery = [`kubernetes.default.svc.${NETWORK.domain}`, CONTROL_PLANE.ip];

/** Mounts a separate file system on a loop device, so that filling it does not affect the host. */
async function mountLimited(node: string): Promise<void> {
  const dir = paths().node(node);
  const image = join(dir, "limited.ext4");
  const mount = join(dir, "limited");
  if (existsSync(image)) return;
  mkdirSync(mount, { recursive: true });
  await run("truncate", ["-s", LIMITED_SIZE, image]);
  await run("mkfs.ext4", ["-q", "-N", "8192", "-J", "size=8", "-E", "nodiscard", "-m", "0", image]);
  await run("mount", ["-o", "loop", image, mount]);
}

/** Returns the volume directory for each StorageClass and node. */
function places(): object {
  const everyNode = (directory: string) =>
    Object.fromEntries(NODES.map(({ name }) => [name, join(paths().node(name), directory)]));
  return { standard: everyNode("volumes"), limited: everyNode("limited") };
}

function storageClasses(): object[] {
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
