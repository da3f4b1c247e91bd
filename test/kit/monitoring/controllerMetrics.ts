/** Serves the controller's real metrics registry in tests. */
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { HealthServer } from "../../../capabilities/core/startup/healthServer";
import type { Registry } from "prom-client";
import {
  createControllerMetrics,
  type ControllerMetrics,
  type ControllerMetricSources,
} from "../../../capabilities/core/metrics/metrics";

export interface TestMetricsServer {
  /** The address to scrape. */
  readonly address: string;
  /** The caller must close the server. */
  readonly server: Server;
}

/** By default, the queue is empty and every watch is healthy. */
export const createTestControllerMetrics = (overrides: Partial<ControllerMetricSources>): ControllerMetrics =>
  createControllerMetrics({
    queueDepth: () => 0,
    longestWaitMs: () => 0,
    watches: () => [{ watch: "pods", ageMs: 1_000, missedChanges: 0, isDenied: false }],
    namespaces: () => [],
    ...overrides,
  });

/** The server allows every admission request. */
const ALLOWED_RESPONSE = JSON.stringify({ response: { uid: "", allowed: true } });

/** Port 0 selects a free port. `beforeResponse` is called before each response. */
export async function startTestMetricsServer(
  registries: readonly Registry[],
  { port, beforeResponse }: { readonly port: number; readonly beforeResponse?: () => void },
): Promise<TestMetricsServer> {
  const monitor = new HealthServer();
  for (const registry of registries) monitor.addRegistry(registry);
  const server = createServer((request, response) => {
    beforeResponse?.();
    if (request.method === "POST") return void response.end(ALLOWED_RESPONSE);
    response.setHeader("content-type", "text/plain; version=0.0.4");
    void monitor.metrics().then((text) => response.end(text));
  });
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, server };
}
