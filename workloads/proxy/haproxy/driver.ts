/**
 * Controls HAProxy through its admin socket, and serves cluster metadata to MySQL Router if it is configured.
 */
import type { HaproxySidecarConfig } from "../../../api/wire/proxy";
import type { ProxyDriver, ProxyLogger } from "../driver";
import { startRouterMetadataServer } from "../router/server";
import { HaproxyBackendSync } from "./syncBackends";
import { drainHaproxy } from "./drain";
import { startPlaceholderServer } from "./waitingRoom";

export function createHaproxyDriver(config: HaproxySidecarConfig, log: ProxyLogger): ProxyDriver {
  if (config.router) startRouterMetadataServer(config.router);
  const sync = new HaproxyBackendSync({ config, log });
  startPlaceholderServer(config.run, () => sync.resync());
  return {
    setBackends: (wanted) => sync.set(wanted),
    isUp: () => sync.isUp(),
    drain: () => drainHaproxy({ run: config.run, log }),
  };
}
