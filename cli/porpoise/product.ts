/** The release to install. A checkout builds it, and the npm package includes it. */
import type { InstallOptions, Manifest } from "../../scripts/install/manifest";

export interface Product {
  readonly version: string;
  /** Everything to install, in the order in which it is applied. */
  readonly manifestsFor: (options: InstallOptions) => readonly Manifest[];
}
