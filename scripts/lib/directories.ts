import { homedir } from "node:os";
import { join, resolve } from "node:path";

export const CHECKOUT_ROOT = resolve(__dirname, "../..");

/** All checkouts share this cache of expensive builds: binaries, image layers and the golden image store. */
export const getBuildCacheDir = (): string =>
  process.env.PORPOISE_CACHE ?? join(homedir(), ".cache", "porpoise");
