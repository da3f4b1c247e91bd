import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { COMPONENT_IMAGES, readInstallationImages, type InstallationImages } from "../../../api/mysql/images";
import {
  BUNDLE_CHUNKS_FOLDER,
  UNPACKED_BUNDLES_FOLDER,
  type ProgramBundle,
} from "../../../api/wire/packages";
import type { AgentBundle } from "../../../lib/agentClient/client";

/** The controller's settings, which are read from its environment at startup. */
export interface ControllerSettings {
  readonly images: InstallationImages;
  /** The MySQL images' repository, set if a cluster uses an image from elsewhere (api/mysql/catalog.ts). */
  readonly mysqlRepository?: string;
  readonly clusterDomain: string;
  /** No MySQL image repository is configured, so existing clusters keep theirs (loop/pinnedRepository.ts). */
  readonly pinsMysqlRepository?: boolean;
  /** The platform is known not to be OpenShift, which assigns SELinux levels itself and rejects any other. */
  readonly setsSelinuxLevel?: boolean;
  /** Porpoise's code packages. Present only if the installation has no Porpoise image. */
  readonly packages?: readonly ProgramBundle[];
}

/** The defaults suit the sandbox. */
export function readControllerSettings(
  environment: Readonly<Record<string, string | undefined>>,
): ControllerSettings {
  const images = readInstallationImages(environment);
  return {
    images,
    clusterDomain: environment["PORPOISE_CLUSTER_DOMAIN"] ?? "cluster.local",
    pinsMysqlRepository: environment[COMPONENT_IMAGES.engine.envVariable] === undefined,
    // Kubernetes sets this from an annotation that OpenShift adds to the controller's pod. It is empty elsewhere.
    setsSelinuxLevel: environment["PORPOISE_OPENSHIFT_SCC"] === "",
    ...(images.porpoise === "" && { packages: readPackages() }),
  };
}

/** Reads the packages that are mounted in the controller's pod. Throws if one is missing. */
function readPackages(): readonly ProgramBundle[] {
  const files = readdirSync(BUNDLE_CHUNKS_FOLDER).sort();
  return (["agent", "backup"] as const).map((name) => {
    const chunks = files.filter((file) => file.startsWith(`${name}-`));
    if (chunks.length === 0) throw new Error(`the ${name} package is missing from ${BUNDLE_CHUNKS_FOLDER}`);
    const hash = createHash("sha256");
    for (const file of chunks) hash.update(readPackageChunk(file));
    return { name, digest: hash.digest("hex"), pieces: chunks.length };
  });
}

export const readPackageChunk = (file: string): Buffer => readFileSync(join(BUNDLE_CHUNKS_FOLDER, file));

/** The agent bundle is either in the Porpoise image or unpacked alongside the module. */
const AGENT_BUNDLE_PATHS = {
  image: "/porpoise/agent.js",
  packages: `${UNPACKED_BUNDLES_FOLDER}/agent.js`,
} as const;

/** Returns undefined if there is no bundle, as when the controller runs outside its image. */
export function readAgentBundle(
  environment: Readonly<Record<string, string | undefined>>,
): AgentBundle | undefined {
  try {
    const isInImage = readInstallationImages(environment).porpoise !== "";
    const code = readFileSync(
      environment["PORPOISE_AGENT_BUNDLE"] ?? AGENT_BUNDLE_PATHS[isInImage ? "image" : "packages"],
    );
    return { code, sha256: createHash("sha256").update(code).digest("hex") };
  } catch {
    return undefined;
  }
}

/** Reads overrides for the liveness probe's time limits, which are meant for tests and tuning. */
export function readLivenessLimits(environment: Readonly<Record<string, string | undefined>>): {
  readonly maxWatchIdleMs?: number;
  readonly maxResyncAgeMs?: number;
} {
  const readMs = (name: string) => {
    const seconds = Number(environment[name]);
    return Number.isFinite(seconds) && seconds > 0 ? seconds * 1_000 : undefined;
  };
  const maxWatchIdleMs = readMs("PORPOISE_WATCH_LIMIT_SECONDS");
  const maxResyncAgeMs = readMs("PORPOISE_SWEEP_LIMIT_SECONDS");
  return {
    ...(maxWatchIdleMs !== undefined && { maxWatchIdleMs }),
    ...(maxResyncAgeMs !== undefined && { maxResyncAgeMs }),
  };
}
