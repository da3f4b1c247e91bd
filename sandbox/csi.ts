/**
 * Provides volumes that behave like cloud disks, with online expansion and snapshots. It runs the Kubernetes
 * CSI controllers and the driver in `go/csi` for the tests that need them. `up` does not start them.
 */
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { installMissingAptPackages } from "../scripts/lib/apt";
import { buildGoTestTool } from "./binaries";
import { SANDBOX_CONTROL_PLANE, SANDBOX_NODES, getSandboxPaths, SANDBOX_RUN_DIR } from "./config";
import { applyManifests, kubectl } from "./kube";
import { SANDBOX_PKI_FILES } from "./pki";
import { findDaemonPid } from "./processes";
import { startSandboxDaemon } from "./daemon";
import { pollUntilTrue } from "../scripts/lib/run";

const DRIVER = "disks.porpoise.dev";

/** The driver's StorageClasses. The minimum volume size is 300 Mi. */
export const CSI_STORAGE_CLASSES = {
  /** Supports online expansion and snapshots of mounted volumes. */
  growing: "disks",
  /** `allowVolumeExpansion: false`. */
  fixed: "disks-fixed",
  /** Advertises expansion, but the driver rejects expansion beyond 1 Gi. New volumes can be larger. */
  capped: "disks-capped",
  /** Rejects snapshots of mounted volumes. */
  detachedSnapshots: "disks-detached-snapshots",
} as const;

/** The VolumeSnapshotClass for all of the driver's StorageClasses. */
export const CSI_SNAPSHOT_CLASS = "disks";

const NAME = "csi";

/** Concurrent callers share one start. */
let starting: Promise<void> | undefined;

/**
 * Starts the driver unless it is running, and waits until every node can mount its volumes. The first call
 * builds it, which takes minutes.
 */
export function startCsiDriver(): Promise<void> {
  starting ??= startUnlessRunning().finally(() => (starting = undefined));
  return starting;
}

async function startUnlessRunning(): Promise<void> {
  await installMissingAptPackages([{ file: "/usr/sbin/mkfs.xfs", package: "xfsprogs" }]);
  const program = await buildGoTestTool(NAME);
  if (findDaemonPid(NAME) !== undefined) return;
  await applySnapshotCrds(dirname(program));
  await applyManifests([buildCsiDriver(), ...buildStorageClasses(), buildSnapshotClass()]);
  const kubelets = SANDBOX_NODES.map(({ name }) => [name, join(getSandboxPaths().node(name), "kubelet")]);
  startSandboxDaemon({
    name: NAME,
    netns: SANDBOX_CONTROL_PLANE.netns,
    command: [
      program,
      `--name=${DRIVER}`,
      `--kubeconfig=${SANDBOX_PKI_FILES.kubeconfig("addons")}`,
      // `down` looks for mounts and loop devices under the state directory.
      `--directory=${join(getSandboxPaths().state, "disks")}`,
      `--sockets=${join(SANDBOX_RUN_DIR, "csi")}`,
      `--nodes=${JSON.stringify(Object.fromEntries(kubelets))}`,
    ],
  });
  await pollUntilTrue("the CSI driver to register on every node", 60_000, isRegisteredOnAllNodes);
}

async function applySnapshotCrds(binaryDir: string): Promise<void> {
  const folder = join(binaryDir, "config/crd");
  const files = readdirSync(folder).filter((file) => file.startsWith("snapshot.storage.k8s.io_"));
  const crds = files.flatMap((file) => ["-f", join(folder, file)]);
  await kubectl(["apply", "--server-side", ...crds]);
  await kubectl(["wait", "--for=condition=Established", "--timeout=30s", ...crds]);
}

async function isRegisteredOnAllNodes(): Promise<boolean> {
  const path = '{range .items[*]}{.spec.drivers[*].name}{"\\n"}{end}';
  const lines = (await kubectl(["get", "csinodes", "-o", `jsonpath=${path}`])).trim().split("\n");
  return lines.filter((line) => line.split(" ").includes(DRIVER)).length === SANDBOX_NODES.length;
}

const buildCsiDriver = () => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "CSIDriver",
  metadata: { name: DRIVER },
  spec: { attachRequired: false, podInfoOnMount: false, fsGroupPolicy: "File" },
});

const buildSnapshotClass = () => ({
  apiVersion: "snapshot.storage.k8s.io/v1",
  kind: "VolumeSnapshotClass",
  metadata: { name: CSI_SNAPSHOT_CLASS },
  driver: DRIVER,
  deletionPolicy: "Delete",
});

function buildStorageClasses(): object[] {
  const storageClass = (name: string, parameters: Record<string, string> = {}) => ({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name },
    provisioner: DRIVER,
    volumeBindingMode: "WaitForFirstConsumer",
    reclaimPolicy: "Delete",
    allowVolumeExpansion: name !== CSI_STORAGE_CLASSES.fixed,
    parameters,
  });
  return [
    storageClass(CSI_STORAGE_CLASSES.growing),
    storageClass(CSI_STORAGE_CLASSES.fixed),
    storageClass(CSI_STORAGE_CLASSES.capped, { expandsTo: String(2 ** 30) }),
    storageClass(CSI_STORAGE_CLASSES.detachedSnapshots, { snapshotsDetachedOnly: "true" }),
  ];
}
