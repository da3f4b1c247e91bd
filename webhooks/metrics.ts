/**
 * Prometheus metrics for admission. They are counted at the HTTP server, so they include the requests that
 * Pepr handles itself. Pepr's own summaries stay at 0 (pepr.md, HTTPS server).
 */
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { Counter, Gauge, Histogram, Registry } from "prom-client";
import { WEBHOOK_FAILURE_STATUS } from "./decision";

interface AdmissionReview {
  readonly request?: { readonly kind?: { readonly kind?: string }; readonly operation?: string };
  readonly response?: {
    readonly allowed?: boolean;
    readonly warnings?: readonly string[];
    readonly status?: { readonly code?: number; readonly message?: string };
  };
}

/** Limits the distinct values of a label that is derived from requests. */
const MAX_LABEL_VALUES = 60;

export class AdmissionMetrics {
  readonly registry = new Registry();
  private readonly limitKindLabel = createLabelLimiter(MAX_LABEL_VALUES);
  private readonly limitRuleLabel = createLabelLimiter(MAX_LABEL_VALUES);
  private readonly requests: Counter<"webhook" | "kind" | "operation" | "result">;
  private readonly durationSeconds: Histogram<"webhook" | "kind">;
  private readonly denials: Counter<"kind" | "rule">;
  private readonly warnings: Counter<"kind" | "severity">;

  /** @param getCertificateExpiry returns the served certificate's expiry as Unix time in seconds */
  constructor(getCertificateExpiry: () => number) {
    const registers = [this.registry];
    this.requests = new Counter({
      name: "porpoise_admission_requests_total",
      help: "Admission requests by result: allowed, denied or failed (no response, or an internal error)",
      labelNames: ["webhook", "kind", "operation", "result"],
      registers,
    });
    this.durationSeconds = new Histogram({
      name: "porpoise_admission_seconds",
      help: "Time from receiving an admission request to sending the response",
      labelNames: ["webhook", "kind"],
      buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10],
      registers,
    });
    this.denials = new Counter({
      name: "porpoise_admission_denials_total",
      help: "Validation errors by field; one denied request can have several",
      labelNames: ["kind", "rule"],
      registers,
    });
    this.warnings = new Counter({
      name: "porpoise_admission_warnings_total",
      help: "Plan and advice warnings returned by admission",
      labelNames: ["kind", "severity"],
      registers,
    });
    new Gauge({
      name: "porpoise_webhook_served_certificate_expiration_timestamp_seconds",
      help: "Unix time at which the webhook certificate served by this process expires",
      registers,
      collect() {
        this.set(getCertificateExpiry());
      },
    });
  }

  /** Counts every webhook request that the server receives from now on. */
  instrumentServer(server: Pick<Server, "prependListener">): void {
    server.prependListener("request", (request: IncomingMessage, response: ServerResponse) => {
      const webhook = /^\/(mutate|validate)\//.exec(request.url ?? "")?.[1];
      if (webhook !== undefined) this.observe(webhook, request, response);
    });
  }

  private observe(webhook: string, request: IncomingMessage, response: ServerResponse): void {
    const startMs = performance.now();
    const body = captureResponseBody(response);
    response.on("close", () => {
      // Express has stored the parsed body on the request by now.
      const admissionRequest = (request as IncomingMessage & { readonly body?: AdmissionReview }).body
        ?.request;
      const kind = this.limitKindLabel(admissionRequest?.kind?.kind ?? "unknown");
      this.durationSeconds.observe({ webhook, kind }, (performance.now() - startMs) / 1_000);
      const decision = response.statusCode === 200 ? parseReview(body())?.response : undefined;
      const operation = admissionRequest?.operation ?? "unknown";
      // Prometheus detects an increase only in an existing series. Starting at 0 lets the first failure
      // trigger an alert.
      this.requests.inc({ webhook, kind, operation, result: "failed" }, 0);
      const result = classifyResponse(decision);
      this.requests.inc({ webhook, kind, operation, result });
      if (result === "denied") this.countDenials(kind, decision?.status?.message ?? "");
      this.countWarnings(kind, decision);
    });
  }

  private countWarnings(kind: string, decision: AdmissionReview["response"]): void {
    for (const warning of decision?.warnings ?? []) this.countWarning(kind, warning);
  }

  private countDenials(kind: string, message: string): void {
    for (const line of message.split("\n"))
      this.denials.inc({ kind, rule: this.limitRuleLabel(parseDeniedField(line)) });
  }

  private countWarning(kind: string, warning: string): void {
    const severity = /^(plan|advice):/.exec(warning)?.[1] ?? "other";
    this.warnings.inc({ kind, severity });
  }
}

/**
 * Returns the `rule` label of a denial: the field path without user-chosen keys, such as "spec.config" for
 * "spec.config.max_connections: …". Returns "object" if the denial names no field.
 */
export function parseDeniedField(line: string): string {
  const path = /^((?:spec|metadata|status)[\w.\-[\]/]*):\s/.exec(line)?.[1];
  if (path === undefined) return "object";
  return path.replace(/\[.*$/, "").split(".").slice(0, 2).join(".");
}

function classifyResponse(decision: AdmissionReview["response"]): string {
  if (decision?.allowed === undefined || decision.status?.code === WEBHOOK_FAILURE_STATUS) return "failed";
  return decision.allowed ? "allowed" : "denied";
}

/** The limiter passes the first `max` distinct values through and maps the rest to "other". */
function createLabelLimiter(max: number): (value: string) => string {
  const seen = new Set<string>();
  return (value) => {
    if (seen.size < max) seen.add(value);
    return seen.has(value) ? value : "other";
  };
}

/** Admission responses are small enough to keep in memory. */
function captureResponseBody(response: ServerResponse): () => string {
  const chunks: Buffer[] = [];
  const end = response.end.bind(response) as (...rest: unknown[]) => ServerResponse;
  (response as { end: unknown }).end = (chunk?: unknown, ...rest: unknown[]) => {
    if (typeof chunk === "string" || chunk instanceof Uint8Array) chunks.push(Buffer.from(chunk));
    return end(chunk, ...rest);
  };
  return () => Buffer.concat(chunks).toString();
}

function parseReview(body: string): AdmissionReview | undefined {
  try {
    return JSON.parse(body) as AdmissionReview;
  } catch {
    return undefined;
  }
}
