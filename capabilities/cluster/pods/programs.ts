/**
 * The only place that knows how Porpoise's bundles and Node.js get into a pod. The Porpoise image contains
 * them. For any other image, an init container copies them from the Porpoise image, or from ConfigMaps and a
 * stock Node.js image.
 */
import type { V1Container, V1ResourceRequirements } from "@kubernetes/client-node";
import type { ImagePart } from "../../../api/mysql/images";
import {
  packageVolume,
  PACKAGES_FOLDER,
  unpackCommand,
  UNPACKED_FOLDER,
  type ProgramPackage,
} from "../../../api/wire/packages";
import { POD_PATHS } from "../../../api/wire/paths";
import type { Settings } from "../settings";
import { limited } from "./resources";
import { hardened } from "./security";
import { readOnly, type PodVolumes } from "./volumes";

export interface Program {
  /** The file to run, such as `supervisor.js`. `words` are its arguments. */
  readonly bundle: string;
  readonly nodeOptions?: readonly string[];
  readonly words?: readonly string[];
  /** The files to copy. Defaults to all of them. */
  readonly files?: readonly string[];
  /** The directory must be writable, for updates in place (PUT /v1/agent). */
  readonly isRenewed?: true;
}

/** The container that runs the bundle. */
interface ProgramHost extends Pick<Settings, "images" | "packages"> {
  readonly runsOn: ImagePart;
  readonly resources: V1ResourceRequirements;
  readonly imagePullPolicy: string;
}

interface DeliveredProgram {
  /** Replaces the Porpoise image. */
  readonly image?: string;
  readonly command: string[];
  /** The init containers. */
  readonly installers: V1Container[];
  /** The volumes that hold the bundle. */
  readonly folders: readonly PodVolumes[];
}

export function deliver(program: Program, host: ProgramHost): DeliveredProgram {
  const { bundle, nodeOptions = [], words = [], isRenewed } = program;
  const { packages, runsOn, images } = host;
  const isOurs = runsOn === "porpoise";
  // The stock Node.js image needs no copy of Node.js.
  const isThere = isOurs && packages !== undefined;
  const [place, node] = isThere ? [UNPACKED_FOLDER, "node"] : [POD_PATHS.bin, `${POD_PATHS.bin}/node`];
  const command = [node, ...nodeOptions, `${place}/${bundle}`, ...words];
  if (isOurs && !packages) return { command, installers: [], folders: [] };
  const folder: PodVolumes = {
    volumes: [{ name: "bin", emptyDir: {} }],
    mounts: [{ name: "bin", mountPath: place, ...(!isRenewed && { readOnly: true }) }],
  };
  if (!packages) return { command, installers: [installer(program, host)], folders: [folder] };
  const own = packages.filter(({ name }) => name === PACKAGE_OF[bundle]);
  const packed = readOnly(packageVolume(own), PACKAGES_FOLDER);
  const unpack = unpackCommand(UNPACKED_FOLDER, own, { withNode: !isOurs });
  const unpacker = installerWith(host, { image: images.node, command: unpack, mounts: packed.mounts });
  // The main container needs only the unpacked files.
  const folders = [folder, { volumes: packed.volumes, mounts: [] }];
  return { ...(isOurs && { image: images.node }), command, installers: [unpacker], folders };
}

const PACKAGE_OF: Readonly<Record<string, ProgramPackage["name"]>> = {
  "supervisor.js": "agent",
  "backup.js": "backup",
  "metrics.js": "backup",
  "guide.js": "backup",
};

function installer({ files = [] }: Program, host: ProgramHost): V1Container {
  const command = [`${POD_PATHS.bin}/node`, `${POD_PATHS.bin}/install.js`, UNPACKED_FOLDER, ...files];
  return installerWith(host, { image: host.images.porpoise, command, mounts: [] });
}

interface Installer {
  readonly image: string;
  readonly command: string[];
  readonly mounts: PodVolumes["mounts"];
}

const installerWith = (
  { imagePullPolicy, resources }: ProgramHost,
  { image, command, mounts }: Installer,
): V1Container => ({
  name: "porpoise",
  image,
  imagePullPolicy,
  command,
  // Matching the main container's resources costs nothing extra on a node or in a quota, satisfies the same
  // LimitRange, and preserves the Guaranteed QoS class.
  resources: limited(resources),
  securityContext: hardened,
  volumeMounts: [{ name: "bin", mountPath: UNPACKED_FOLDER }, ...mounts],
});
