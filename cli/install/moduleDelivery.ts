/**
 * Delivers the module to the operator's pods. It is either in the Porpoise image, or is unpacked from
 * ConfigMaps and run on a standard Node.js image.
 */
import { readInstallationImages } from "../../api/mysql/images";
import {
  buildBundleVolume,
  BUNDLE_CHUNKS_FOLDER,
  buildUnpackCommand,
  UNPACKED_BUNDLES_FOLDER,
  type ProgramBundle,
} from "../../api/wire/packages";
import type { InstallOptions } from "./manifest";

/** The module's path in the Porpoise image (scripts/images/porpoise.ts). */
const MODULE_PATH_IN_IMAGE = "/app/pepr-porpoise.js";
export interface PackedBundles extends ProgramBundle {
  /** The data of each ConfigMap, in base64. */
  readonly contents: readonly string[];
}

export interface ModulePodSettings {
  readonly container: {
    readonly image: string;
    readonly command: readonly string[];
    readonly args: readonly string[];
  };
  readonly mounts: readonly { readonly name: string }[];
  readonly volumes: readonly { readonly name: string }[];
  /** The init container that unpacks the module. */
  readonly installer?: object;
}

/** The same restrictions as those of the main container. */
const HARDENED = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ["ALL"] },
};

export function buildModulePodSettings(
  options: InstallOptions,
  { packages, resources }: { readonly packages: readonly ProgramBundle[]; readonly resources: object },
): ModulePodSettings {
  if (options.image !== "") {
    // Run the bundle directly under tini. Pepr's controller.js forwards no signals and needs a writable /app.
    const container = { image: options.image, command: ["tini", "--", "node"], args: [MODULE_PATH_IN_IMAGE] };
    return { container, mounts: [], volumes: [] };
  }
  const image = options.nodeImage ?? readInstallationImages({}).node;
  const folder = { name: "porpoise", mountPath: UNPACKED_BUNDLES_FOLDER };
  const packed = { name: "packages", mountPath: BUNDLE_CHUNKS_FOLDER, readOnly: true };
  // Only the controller has packages besides the module, which it distributes to clusters.
  const unpacked = packages.filter(({ name }) => name !== "backup");
  return {
    container: { image, command: ["node"], args: [`${UNPACKED_BUNDLES_FOLDER}/pepr-porpoise.js`] },
    mounts: [{ ...folder, readOnly: true } as { name: string }, packed],
    volumes: [{ name: "porpoise", emptyDir: {} } as { name: string }, buildBundleVolume(packages)],
    installer: {
      name: "porpoise",
      image,
      imagePullPolicy: "IfNotPresent",
      command: buildUnpackCommand(UNPACKED_BUNDLES_FOLDER, unpacked, { withNode: false }),
      resources,
      securityContext: HARDENED,
      volumeMounts: [folder, packed],
    },
  };
}
