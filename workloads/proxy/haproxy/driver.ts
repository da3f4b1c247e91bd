/**
 * Controls HAProxy through its admin socket, and serves cluster metadata to MySQL Router if it is configured.
 */
import { decodeRouterMetadata, type HaproxySidecarConfig } from "../../../api/wire/proxy";
import type { ProxyDriver, ProxyLogger } from "../driver";
import { startRouterMetadataServer } from "../router/server";
import { HaproxyBackendSync } from "./syncBackends";
import { drainHaproxy } from "./drain";
import { startPlaceholderServer } from "./waitingRoom";

export function createHaproxyDriver(config: HaproxySidecarConfig, log: ProxyLogger): ProxyDriver {
  let routerRefreshes = 0;
  if (config.router)
    startRouterMetadataServer(decodeRouterMetadata(config.router), () => (routerRefreshes += 1));
  const sync = new HaproxyBackendSync({ config, log });
  startPlaceholderServer(config.run, () => sync.resync());
  return {
    setBackends: (desired) => sync.setBackends(desired),
    // Router listens before it has metadata, and rejects clients with error 2003 until then. Its second
    // refresh proves that it has applied the first.
    isUp: () => sync.isUp() && (!config.router || routerRefreshes >= 2),
    drain: () => drainHaproxy(config.run, log),
  };
}
