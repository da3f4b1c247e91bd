/**
 * Serves /healthz (liveness), /readyz (readiness) and /metrics over plain HTTP. Pepr's endpoints are not
 * used: its /healthz always succeeds, its metrics have no labels and are partly broken (pepr.md, HTTPS
 * server), and probing the webhook port reveals nothing about the watches.
 */
import { createServer, type Server, type ServerResponse } from "node:http";
import { Registry, collectDefaultMetrics } from "prom-client";
import type { ProbeFailures } from "./health";
import { getErrorMessage } from "../../../utils/errorMessage";

export const HEALTH_SERVER_PORT = 8081;

type Check = () => Promise<ProbeFailures> | ProbeFailures;

export class HealthServer {
  private readonly registries: Registry[] = [];
  private readonly checks: { readonly path: "/healthz" | "/readyz"; readonly check: Check }[] = [];

  constructor() {
    const registry = new Registry();
    collectDefaultMetrics({ register: registry });
    this.registries.push(registry);
  }

  /** Metric names must be unique across all registries. */
  addRegistry(registry: Registry): void {
    this.registries.push(registry);
  }

  /** Use this only for problems that a restart would fix. */
  addLivenessCheck(check: Check): void {
    this.checks.push({ path: "/healthz", check });
  }

  addReadinessCheck(check: Check): void {
    this.checks.push({ path: "/readyz", check });
  }

  metrics(): Promise<string> {
    return Registry.merge(this.registries).metrics();
  }

  /** An error, such as a port in use, is passed to `onError` and never crashes the process. */
  listen(port: number, onError: (error: Error) => void): Server {
    const server = createServer((request, response) => {
      this.respond(request.url?.split("?")[0] ?? "", response).catch((error: unknown) =>
        response.writeHead(500).end(`${getErrorMessage(error)}\n`),
      );
    });
    server.on("error", onError);
    return server.listen(port);
  }

  private async respond(path: string, response: ServerResponse): Promise<void> {
    if (path === "/metrics") {
      response.setHeader("content-type", Registry.PROMETHEUS_CONTENT_TYPE).end(await this.metrics());
      return;
    }
    if (path !== "/healthz" && path !== "/readyz") {
      response.writeHead(404).end();
      return;
    }
    const failures = await this.runChecks(path);
    response.writeHead(failures.length === 0 ? 200 : 503, { "content-type": "text/plain" });
    response.end(failures.length === 0 ? "ok\n" : `${failures.join("\n")}\n`);
  }

  private async runChecks(path: string): Promise<ProbeFailures> {
    const checks = this.checks.filter((one) => one.path === path);
    return (await Promise.all(checks.map(async ({ check }) => check()))).flat();
  }
}
