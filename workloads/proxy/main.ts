/**
 * `guide.js CONFIG` is the routing sidecar. It configures the proxy in its pod from the agents' reports
 * (api/wire/proxy.ts). On termination, it drains the proxy's clients before it exits.
 */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { ProxySidecarConfig } from "../../api/wire/proxy";
import { AgentRouteWatcher } from "./routeWatcher";
import { createHaproxyDriver } from "./haproxy/driver";
import { ProxysqlDriver } from "./proxysql/driver";
import {
  applyAgentRoute,
  createRoutingState,
  selectBackendContext,
  selectProxyBackends,
} from "./routingState";
import type { ProxyDriver } from "./driver";

function log(message: string, fields: object = {}): void {
  console.log(JSON.stringify({ time: new Date().toISOString(), level: "info", message, ...fields }));
}

/**
 * Agents respond within milliseconds, and DNS within a second. After this time the proxy is ready even
 * without a primary.
 */
const INITIAL_ROUTE_TIMEOUT_MS = 3_000;

function main([file]: readonly string[]): void {
  if (file === undefined) throw new Error("usage: guide.js CONFIG.json");
  const config = JSON.parse(readFileSync(file, "utf8")) as ProxySidecarConfig;
  const driver: ProxyDriver =
    config.proxy === "proxysql" ? new ProxysqlDriver(config, log) : createHaproxyDriver(config, log);
  let state = createRoutingState(config.clusterId);
  new AgentRouteWatcher({
    config,
    log,
    ...(driver.canPauseClients && { proxyId: randomUUID() }),
    isPreparingSwitchover: () => driver.isPreparingSwitchover?.() === true,
    onRoute(route) {
      const before = state;
      state = applyAgentRoute(state, route);
      const { leader, term, acceptsWrites } = state;
      if (before.term !== term || before.acceptsWrites !== acceptsWrites)
        log(
          acceptsWrites
            ? "routing writes to the primary"
            : "no primary is accepting writes; queueing clients",
          { term, ...leader },
        );
      // Leave the proxy unchanged until a leader reports, because the sidecar may have started after it.
      return leader === undefined
        ? undefined
        : driver.setBackends(selectProxyBackends(state), selectBackendContext(state));
    },
  });
  // Any earlier, reads would be rejected and writes would go where a previous run of the sidecar sent them.
  const isReady = (): boolean =>
    driver.isUp() && (state.leader !== undefined || performance.now() > INITIAL_ROUTE_TIMEOUT_MS);
  let end: () => void = () => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  const server = createServer((request, response) => {
    if (request.url === "/healthz") response.writeHead(isReady() ? 200 : 503).end();
    // Kubernetes calls this before stopping the proxy's container, so that it runs until the clients are
    // drained.
    else if (request.url === "/ended") void ended.then(() => response.end());
    else response.writeHead(404).end();
  });
  server.listen(config.listen.port, config.listen.host);
  process.once("SIGTERM", () => {
    log("received SIGTERM; draining client connections");
    void driver.drain().finally(() => {
      end();
      server.close(() => process.exit(0));
      server.closeIdleConnections();
    });
  });
}

main(process.argv.slice(2));
