/**
 * Provides volumes that behave like cloud disks, with online expansion and snapshots. It runs the Kubernetes
 * CSI controllers and the driver in `go/csi` for the tests that need them. `up` does not start them.
 */
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { requirePackages } from "./apt";
import { buildTool } from "./build";
import { CONTROL_PLANE, NODES, paths, RUN_DIR } from "./config";
import { applyManifests, kubectl } from "./kube";
import { pki } from "./pki";
import { daemonPid } from "./processes";
import { startDaemon } from "./daemon";
import { until } from "./run";

const DRIVER = "disks.porpoise.dev";

/** The driver's StorageClasses. The minimum volume size is 300 Mi. */
export const DISKS = {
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
export const SNAPSHOT_CLASS = "disks";

const NAME = "csi";

/**
 * Starts the driver unless it is running, and waits until every node can mount its volumes. The first call
 * builds it, which takes minutes.
 */
export async function startDisks(): Promise<void> {
  await requirePackages([{ file: "/usr/sbin/mkfs.xfs", package: "xfsprogs" }]);
  const program = await buildTool(NAME);
  if (daemonPid(NAME) !== undefined) return;
  await addKinds(dirname(program));
  await applyManifests([driver(), ...storageClasses(), snapshotClass()]);
  const kubelets = NODES.map(({ name }) => [name, join(paths().node(name), "kubelet")]);
  startDaemon({
    name: NAME,
    netns: CONTROL_PLANE.netns,
    command: [
      program,
      `--name=${DRIVER}`,
      `--kubeconfig=${pki.kubeconfig("addons")}`,
      // `down` looks for mounts and loop devices under the state directory.
      `--directory=${join(paths().state, "disks")}`,
      `--sockets=${join(RUN_DIR, "csi")}`,
      `--nodes=${JSON.stringify(Object.fromEntries(kubelets))}`,
    ],
  });
  await until("the CSI driver to register on every node", 60_000, everyNodeKnowsIt);
}

async function addKinds(beside: string): Promise<void> {
  const folder = join(beside, "config/crd");
  const files = readdirSync(folder).filter((file) => file.startsWith("snapshot.storage.k8s.io_"));
  const crds = files.flatMap((file) => ["-f", join(folder, file)]);
  await kubectl(["apply", "--server-side", ...crds]);
  await kubectl(["wait", "--for=condition=Established", "--timeout=30s", ...crds]);
}

async function everyNodeKnowsIt(): Promise<boolean> {
  const path = '{range .items[*]}{.spec.drivers[*].name}{"\\n"}{end}';
  const lines = (await kubectl(["get", "csinodes", "-o", `jsonpath=${path}`])).trim().split("\n");
  return lines.filter((line) => line.split(" ").includes(DRIVER)).length === NODES.length;
}

const driver = () => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "CSIDriver",
  metadata: { name: DRIVER },
  spec: { attachRequired: false, podInfoOnMount: false, fsGroupPolicy: "File" },
});

const snapshotClass = () => ({
  apiVersion: "snapshot.storage.k8s.io/v1",
  kind: "VolumeSnapshotClass",
  metadata: { name: SNAPSHOT_CLASS },
  driver: DRIVER,
  deletionPolicy: "Delete",
});

function storageClasses(): object[] {
  const storageClass = (name: string, parameters: Record<string, string> = {}) => ({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name },
    provisioner: DRIVER,
    volumeBindingMode: "WaitForFirstConsumer",
    reclaimPolicy: "Delete",
    allowVolumeExpansion: name !== DISKS.fixed,
    parameters,
  });
  return [
    storageClass(DISKS.growing),
    storageClass(DISKS.fixed),
    storageClass(DISKS.capped, { expandsTo: String(2 ** 30) }),
    storageClass(DISKS.detachedSnapshots, { snapshotsDetachedOnly: "true" }),
  ];
}
