/**
 * Sends requests to a real API server, and returns the rejection messages and warnings that a user would see.
 */
import { request as send, type RequestOptions } from "node:https";
import { KubeConfig } from "@kubernetes/client-node";

export interface ApiServerReply {
  readonly code: number;
  /** One line per reason for rejection. Empty if the request was accepted. */
  readonly denialReasons: readonly string[];
  readonly warnings: readonly string[];
  readonly body: unknown;
}

export interface ApiServerRequest {
  readonly method: "GET" | "POST" | "PATCH" | "DELETE" | "PUT";
  readonly path: string;
  readonly body?: object;
  readonly dryRun?: boolean;
  /** The field manager. */
  readonly fieldManager?: string;
}

export type SendApiServerRequest = (request: ApiServerRequest) => Promise<ApiServerReply>;

/** Requests are sent as the kubeconfig's current user. */
export function createApiRequestSender(kubeconfig: string): SendApiServerRequest {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const server = config.getCurrentCluster()?.server ?? "";
  return async ({ method, path, body, dryRun = false, fieldManager = "test" }) => {
    const url = new URL(server + path);
    url.searchParams.set("fieldManager", fieldManager);
    if (dryRun) url.searchParams.set("dryRun", "All");
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    if (method === "GET" || method === "DELETE") url.searchParams.delete("fieldManager");
    const options: RequestOptions = { method, headers: { "content-type": type }, timeout: 30_000 };
    await config.applyToHTTPSOptions(options);
    return performRequest(url, options, body === undefined ? "" : JSON.stringify(body));
  };
}

function performRequest(url: URL, options: RequestOptions, body: string): Promise<ApiServerReply> {
  return new Promise((resolve, reject) => {
    const sent = send(url, options, (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.on("end", () => {
        const text = Buffer.concat(chunks).toString();
        const code = response.statusCode ?? 0;
        const parsed: unknown = text === "" ? undefined : JSON.parse(text);
        const denialReasons = code < 400 ? [] : parseDenial(parsed as Status);
        resolve({ code, denialReasons, warnings: parseWarnings(response.rawHeaders), body: parsed });
      });
      response.on("error", reject);
    });
    sent.on("timeout", () => sent.destroy(new Error(`the request timed out: ${url.pathname}`)));
    sent.on("error", reject);
    sent.end(body);
  });
}

interface Status {
  readonly message?: string;
  readonly details?: { readonly causes?: readonly { readonly message?: string }[] };
}

/** Returns the lines of a webhook's denial or the schema's errors, without the API server's prefixes. */
function parseDenial({ message = "", details }: Status): string[] {
  const webhookMessage = message.split("denied the request: ")[1];
  if (webhookMessage !== undefined) return webhookMessage.split("\n");
  const causes = (details?.causes ?? []).map((cause) => cause.message ?? "");
  const ruleMessage = /(?:spec|metadata)(?:\.[\w-]+(?:\[[^\]]*\])?)+: .*$/s;
  return causes.length === 0 ? [message] : causes.map((cause) => ruleMessage.exec(cause)?.[0] ?? cause);
}

/** Each warning is a header of the form `Warning: 299 - "text"`. rawHeaders alternates names and values. */
function parseWarnings(rawHeaders: readonly string[]): string[] {
  return rawHeaders.flatMap((name, i) => {
    const value = rawHeaders[i + 1];
    if (i % 2 !== 0 || name.toLowerCase() !== "warning" || value === undefined) return [];
    return [value.replace(/^299 \S+ "(.*)"$/s, "$1").replace(/\\(["\\])/g, "$1")];
  });
}
