/** Probes this process's own webhook port. */
import https from "node:https";
import type { AddressInfo } from "node:net";
import type { WebhookServerHandle } from "./webhookServer";

const TIMEOUT_MS = 2_000;
/** Keep-alive avoids a TLS handshake on every probe. The certificate is checked separately. */
const agent = new https.Agent({ keepAlive: true, maxSockets: 1, rejectUnauthorized: false });

/** Returns the HTTP status of GET /healthz, or undefined if the request fails or times out. */
export function probeWebhookPort({ server }: WebhookServerHandle): Promise<number | undefined> {
  const address = server.address() as AddressInfo | null;
  if (address === null) return Promise.resolve(undefined);
  return new Promise((resolve) => {
    const options = { agent, host: "127.0.0.1", port: address.port, path: "/healthz", timeout: TIMEOUT_MS };
    const request = https.get(options, (response) => {
      response.resume();
      response.on("end", () => resolve(response.statusCode));
    });
    const limit = setTimeout(() => request.destroy(), TIMEOUT_MS);
    request.on("close", () => {
      clearTimeout(limit);
      resolve(undefined);
    });
    request.on("error", () => resolve(undefined));
  });
}
