import type { StoreConfig } from "../../api/wire/backups";
import type { Backend, Opening } from "./backend";
import { CommonStore } from "./common";
import { readCredentials } from "./credentials";
import { LIMITS, type Limits } from "./requests";
import type { Store } from "./store";

/** Reads the credentials without contacting the store. @throws StoreError if they are incomplete */
export async function openStore(config: StoreConfig, limits: Limits = LIMITS): Promise<Store> {
  const folder = config.kind === "directory" ? undefined : config.credentials;
  const credentials = folder === undefined ? undefined : await readCredentials(folder);
  const prefix = config.kind === "directory" ? "" : config.prefix;
  return new CommonStore(await backendOf(config, { credentials, limits }), prefix, limits);
}

/** Loads only the SDK that is needed. Loading all of them takes a second and 60 MB. */
async function backendOf(config: StoreConfig, opening: Opening): Promise<Backend> {
  switch (config.kind) {
    case "s3":
      return (await import("./s3")).S3.open(config, opening);
    case "gcs":
      return (await import("./gcs")).Gcs.open(config, opening);
    case "azure":
      return (await import("./azure")).Azure.open(config, opening);
    case "directory":
      return new (await import("./directory")).Directory(config);
  }
}
