/**
 * Serves /healthz (liveness), /readyz (readiness) and /metrics over plain HTTP. Pepr's endpoints are not
 * used: its /healthz always succeeds, its metrics have no labels and are partly broken (pepr.md, HTTPS
 * server), and probing the webhook port reveals nothing about the watches.
 */
import { createServer, type Server, type ServerResponse } from "node:http";
import { Registry, collectDefaultMetrics } from "prom-client";
import type { Troubles } from "./health";
import { errorText } from "../../api/kinds/errorText";

export const MONITOR_PORT = 8081;

type Check = () => Promise<Troubles> | Troubles;

export class Monitor {
  private readonly registries: Registry[] = [];
  private readonly checks: { readonly path: "/healthz" | "/readyz"; readonly check: Check }[] = [];

  constructor() {
    const registry = new Registry();
    collectDefaultMetrics({ register: registry });
    this.registries.push(registry);
  }

  /** Metric names must be unique across all registries. */
  expose(registry: Registry): void {
    this.registries.push(registry);
  }

  /** Use this only for problems that a restart would fix. */
  live(check: Check): void {
    this.checks.push({ path: "/healthz", check });
  }

  ready(check: Check): void {
    this.checks.push({ path: "/readyz", check });
  }

  /** Returns the body of /metrics. */
  metrics(): Promise<string> {
    return Registry.merge(this.registries).metrics();
  }

  /** An error, such as a port in use, is passed to `onError` and never crashes the process. */
  listen(port: number, failed: (error: Error) => void): Server {
    const server = createServer((request, response) => {
      this.answer(request.url?.split("?")[0] ?? "", response).catch((error: unknown) =>
        response.writeHead(500).end(`${errorText(error)}\n`),
      );
    });
    server.on("error", failed);
    return server.listen(port);
  }

  private async answer(path: string, response: ServerResponse): Promise<void> {
    if (path === "/metrics") {
      response.setHeader("content-type", Registry.PROMETHEUS_CONTENT_TYPE).end(await this.metrics());
      return;
    }
    if (path !== "/healthz" && path !== "/readyz") {
      response.writeHead(404).end();
      return;
    }
    const troubles = await this.troubles(path);
    response.writeHead(troubles.length === 0 ? 200 : 503, { "content-type": "text/plain" });
    response.end(troubles.length === 0 ? "ok\n" : `${troubles.join("\n")}\n`);
  }

  private async troubles(path: string): Promise<Troubles> {
    const checks = this.checks.filter((one) => one.path === path);
    return (await Promise.all(checks.map(async ({ check }) => check()))).flat();
  }
}
