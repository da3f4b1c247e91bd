/** The release to install. A checkout builds it, and the npm package includes it. */
import type { InstallOptions, KubernetesManifest } from "../install/manifest";

export interface InstallableRelease {
  readonly version: string;
  /** Everything to install, in the order in which it is applied. */
  readonly buildManifests: (options: InstallOptions) => readonly KubernetesManifest[];
}
