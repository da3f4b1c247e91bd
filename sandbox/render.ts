/** Renders the configuration files of the cluster's components. Golden files test the output. */
import { SANDBOX_NETWORK, type SandboxNode } from "./config";

const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

/** Configures containerd 1.6 for a host with a shared kernel and some missing capabilities. */
export function renderContainerdConfig(locations: {
  root: string;
  state: string;
  socket: string;
  cniConf: string;
  pauseImage: string;
  runc: string;
}): string {
  return `version = 2
root = "${locations.root}"
state = "${locations.state}"
oom_score = 0
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.tracing.processor.v1.otlp", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.devmapper"]

[grpc]
  address = "${locations.socket}"

[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${locations.pauseImage}"
  # No CAP_SYS_RESOURCE in many containers: a lower oom_score_adj than ours cannot be set.
  restrict_oom_score_adj = true
  disable_apparmor = true
  netns_mounts_under_state_dir = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "${locations.cniConf}"
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "overlayfs"
    default_runtime_name = "runc"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        SystemdCgroup = false
        BinaryName = "${locations.runc}"
`;
}

/**
 * Renders a runc wrapper that moves each new container out of its CPU cgroup. With three nodes on two cores,
 * six levels of cgroups share the cores, and the scheduler (Linux 6.18) was seen to give a core to one cgroup
 * for 0.37 s while others waited. Agents then lost their quorum without any fault. Real nodes do not share
 * cores. Containers are not moved if the CPU cgroup also does accounting, or is their only cgroup (v2).
 *
 * The kernel's autogroup for each session, and so for each container, remains. Without it
 * (`sched_autogroup_enabled=0`), agents waited for a core a tenth as often, but replicas got less CPU than
 * the primary with its many threads, and lagged by 16 s.
 */
export const renderRuncWrapper = (runc = "/usr/sbin/runc", group = "/sys/fs/cgroup/cpu"): string => `#!/bin/sh
for word in "$@"; do
  [ "$last" = --pid-file ] && file=$word
  last=$word
done
[ -n "$file" ] || exec ${runc} "$@"
${runc} "$@" || exit
[ ! -w ${group}/cgroup.procs ] || [ -e ${group}/cpuacct.usage ] || cat "$file" >${group}/cgroup.procs
exit 0
`;

/**
 * Configures a node's pod network: a bridge in the node's namespace, with addresses from the node's subnet.
 */
export function renderCniConfig(node: SandboxNode, dataDir: string): string {
  return json({
    cniVersion: "0.4.0",
    name: "porpoise",
    plugins: [
      {
        type: "bridge",
        bridge: "cni0",
        isGateway: true,
        ipMasq: false,
        hairpinMode: true,
        ipam: {
          type: "host-local",
          dataDir,
          ranges: [[{ subnet: node.podCidr }], [{ subnet: node.podCidr6 }]],
          routes: [{ dst: "0.0.0.0/0" }, { dst: "::/0" }],
        },
      },
      { type: "portmap", capabilities: { portMappings: true } },
    ],
  });
}

/** Configures a kubelet that shares its host. It has its own cgroup root and enforces no host-wide limits. */
export function renderKubeletConfig(
  node: SandboxNode,
  locations: { clientCa: string; socket: string; dir: string },
): string {
  return json({
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true, cacheTTL: "2m0s" },
      x509: { clientCAFile: locations.clientCa },
    },
    authorization: { mode: "Webhook" },
    address: "0.0.0.0",
    clusterDNS: [SANDBOX_NETWORK.dns],
    clusterDomain: SANDBOX_NETWORK.domain,
    containerRuntimeEndpoint: `unix://${locations.socket}`,
    cgroupDriver: "cgroupfs",
    cgroupRoot: `/${node.netns}`,
    enforceNodeAllocatable: [],
    failSwapOn: false,
    failCgroupV1: false,
    makeIPTablesUtilChains: false,
    resolvConf: "",
    podLogsDir: `${locations.dir}/pod-logs`,
    volumePluginDir: `${locations.dir}/volume-plugins`,
    registerNode: true,
    serializeImagePulls: false,
    // Image garbage collection is off: the nodes share the host's disk, and their images are hard links.
    imageGCHighThresholdPercent: 100,
    evictionHard: {
      "memory.available": "100Mi",
      "nodefs.available": "1%",
      "nodefs.inodesFree": "1%",
      "imagefs.available": "1%",
    },
  });
}

/**
 * With the production default `minSyncPeriod` of "1s", a change that closely follows another is delayed by up to a
 * second. kube-proxy treats "0s" as the default, as `/configz` shows.
 */
export function renderKubeProxyConfig(options: {
  hostname: string;
  kubeconfig: string;
  minSyncPeriod: string;
}): string {
  return json({
    apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
    kind: "KubeProxyConfiguration",
    clientConnection: { kubeconfig: options.kubeconfig },
    mode: "iptables",
    clusterCIDR: `${SANDBOX_NETWORK.pods},${SANDBOX_NETWORK.pods6}`,
    hostnameOverride: options.hostname,
    healthzBindAddress: "0.0.0.0:10256",
    metricsBindAddress: "127.0.0.1:10249",
    iptables: { minSyncPeriod: options.minSyncPeriod, syncPeriod: "30s" },
    // Zero leaves the machine's connection-tracking limits alone.
    conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: "0s", tcpCloseWaitTimeout: "0s" },
  });
}

/** Configures CoreDNS with a TTL of 1 s, because tests observe changes within seconds. */
export function renderCorefile(kubeconfig: string): string {
  return `.:53 {
    errors
    health :8080
    ready :8181
    cache 1
    kubernetes ${SANDBOX_NETWORK.domain} in-addr.arpa ip6.arpa {
        kubeconfig ${kubeconfig}
        pods insecure
        ttl 1
    }
}
`;
}
