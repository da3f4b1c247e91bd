/** Runs etcd, the API server, the controllers and kube-proxy as processes in the network namespace pp-cp. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { CONTROL_PLANE, NETWORK, NODES, paths } from "./config";
import { kubectl } from "./kube";
import { pki, type PkiFiles } from "./pki";
import { kubeProxyConfig } from "./render";
import { inNetns, startDaemon } from "./daemon";
import { put, run, until } from "./run";

const bin = (name: string): string => join(paths().bin, name);
const start = (name: string, command: readonly string[]) =>
  startDaemon({ name, netns: CONTROL_PLANE.netns, command });

/** Starts etcd and the API server, waits for readiness and returns the API server's PID. */
export async function startApiServer(): Promise<number> {
  mkdirSync(paths().etcd, { recursive: true, mode: 0o700 });
  // The sandbox need not survive a power cut, and etcd's fsync calls would slow down everything else.
  start("etcd", [bin("etcd"), "--data-dir", paths().etcd, "--unsafe-no-fsync", "--log-level=warn"]);
  const server = start("kube-apiserver", apiServerCommand());
  const ready = inNetns(CONTROL_PLANE.netns, [bin("kubectl"), ...readyz]);
  await until("the API server to become ready", 90_000, async () => {
    if (server.exitCode !== null) throw new Error(`kube-apiserver exited with code ${server.exitCode}`);
    await run(ready[0] ?? "", ready.slice(1), { timeoutMs: 5_000 });
    return true;
  });
  return server.pid ?? 0;
}

const readyz = ["--kubeconfig", paths().kubeconfig, "get", "--raw", "/readyz"];

function apiServerCommand(): string[] {
  return [
    bin("kube-apiserver"),
    ...apiServerFlags({ ip: CONTROL_PLANE.ip, port: 6443, etcd: "http://127.0.0.1:2379", files: pki }),
    `--kubelet-client-certificate=${pki.cert("apiserver-kubelet")}`,
    `--kubelet-client-key=${pki.key("apiserver-kubelet")}`,
    "--kubelet-preferred-address-types=InternalIP",
  ];
}

/** Builds the flags that the sandbox's and the tests' API servers share. `files` must include `apiserver`. */
export function apiServerFlags(where: {
  readonly ip: string;
  readonly port: number;
  /** The URL of etcd. */
  readonly etcd: string;
  readonly files: PkiFiles;
}): string[] {
  const { ip, port, etcd, files } = where;
  return [
    `--advertise-address=${ip}`,
    `--secure-port=${port}`,
    `--etcd-servers=${etcd}`,
    `--service-cluster-ip-range=${NETWORK.services},${NETWORK.services6}`,
    `--client-ca-file=${files.cert("ca")}`,
    `--tls-cert-file=${files.cert("apiserver")}`,
    `--tls-private-key-file=${files.key("apiserver")}`,
    "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
    `--service-account-key-file=${files.cert("service-account")}`,
    `--service-account-signing-key-file=${files.key("service-account")}`,
    "--authorization-mode=Node,RBAC",
    // OpenShift enables the second plugin: setting an object's owner requires permission to delete the
    // object.
    "--enable-admission-plugins=NodeRestriction,OwnerReferencesPermissionEnforcement",
    "--allow-privileged=true",
    "--profiling=false",
  ];
}

/**
 * Starts the controller manager, the scheduler, and the kube-proxy through which the API server and test
 * clients reach Services.
 */
export function startControllers(): void {
  start("kube-controller-manager", [
    bin("kube-controller-manager"),
    `--kubeconfig=${pki.kubeconfig("controller-manager")}`,
    `--root-ca-file=${pki.cert("ca")}`,
    `--service-account-private-key-file=${pki.key("service-account")}`,
    `--cluster-signing-cert-file=${pki.cert("ca")}`,
    `--cluster-signing-key-file=${pki.key("ca")}`,
    "--use-service-account-credentials=true",
    "--leader-elect=false",
    "--node-monitor-grace-period=20s",
    "--kube-api-qps=300",
    "--kube-api-burst=600",
  ]);
  start("kube-scheduler", [
    bin("kube-scheduler"),
    `--kubeconfig=${pki.kubeconfig("scheduler")}`,
    "--leader-elect=false",
    "--kube-api-qps=300",
    "--kube-api-burst=600",
  ]);
  // kube-proxy uses a node's name. Without an existing Node it waits 30 s, and the first webhook call hangs.
  startKubeProxy(CONTROL_PLANE.netns, NODES[0]?.name ?? "");
}

/** Starts kube-proxy in a namespace; PORPOISE_KUBE_PROXY_SYNC=100ms gives it a shorter sync period. */
export function startKubeProxy(netns: string, hostname: string): void {
  const config = join(paths().config, `kube-proxy-${netns}.json`);
  const minSync = process.env.PORPOISE_KUBE_PROXY_SYNC ?? "1s";
  put(config, kubeProxyConfig({ hostname, kubeconfig: pki.kubeconfig("kube-proxy"), minSync }));
  startDaemon({
    name: `kube-proxy-${netns}`,
    netns,
    command: [bin("kube-proxy"), `--config=${config}`],
  });
}

export async function apiReady(): Promise<boolean> {
  return kubectl(["get", "--raw", "/readyz"], { timeoutMs: 5_000 }).then(
    (answer) => answer.trim() === "ok",
    () => false,
  );
}
