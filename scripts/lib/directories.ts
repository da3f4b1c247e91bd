import { homedir } from "node:os";
import { join, resolve } from "node:path";

export const CHECKOUT_ROOT = resolve(__dirname, "../..");

/** `npm run build` writes this manifest. */
export const INSTALL_MANIFEST_FILE = join(CHECKOUT_ROOT, "dist", "porpoise.yaml");

/** All checkouts share this cache of expensive builds: binaries, image layers and the golden image store. */
export const getBuildCacheDir = (): string =>
  process.env.PORPOISE_CACHE ?? join(homedir(), ".cache", "porpoise");
