/** Tests a real HTTPS server under continuous load, while its certificate changes and while it shuts down. */
import { mkdtempSync, rmSync, symlinkSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TLSSocket } from "node:tls";
import { afterEach, beforeEach, expect, test } from "vitest";
import { WEBHOOK_SERVICE_HOST } from "../../../api/kinds/installationNames";
import { createWebhookCertificate } from "./renewal";
import { extendWebhookServer, type WebhookServerHandle } from "./webhookServer";

type Pair = Awaited<ReturnType<typeof createWebhookCertificate>>;

let directory: string;
let generation = 0;
let pairs: readonly [Pair, Pair];
let serving: WebhookServerHandle;
let reloadEvents: string[] = [];
let port: number;

/** Imitates the kubelet: writes a new directory, and then swaps the symlink. */
function mount({ leaf }: Pair): void {
  const version = join(directory, `..${++generation}`);
  mkdirSync(version);
  writeFileSync(join(version, "tls.crt"), leaf.certificate);
  writeFileSync(join(version, "tls.key"), leaf.key);
  symlinkSync(version, join(directory, "..next"));
  renameSync(join(directory, "..next"), join(directory, "..data"));
}

/** Atomically replaces only one of the two files. */
function put(name: string, text: string): void {
  writeFileSync(join(directory, "half"), text);
  renameSync(join(directory, "half"), join(directory, "..data", name));
}

beforeEach(async () => {
  const received: string[] = (reloadEvents = []);
  directory = mkdtempSync(join(tmpdir(), "porpoise-serving-"));
  pairs = [await createWebhookCertificate(new Date()), await createWebhookCertificate(new Date())];
  mount(pairs[0]);
  const tlsFiles = { certificate: join(directory, "..data/tls.crt"), key: join(directory, "..data/tls.key") };
  const made = { cert: pairs[0].leaf.certificate, key: pairs[0].leaf.key };
  const server = https.createServer(made, (_request, response) => {
    setTimeout(() => response.end("answer"), 20);
  });
  serving = extendWebhookServer(server, made, {
    tlsFiles,
    pollIntervalMs: 20,
    drainMs: 2_000,
    onReload: (event) => void received.push("error" in event ? event.error : "renewed"),
  });
  await new Promise<void>((up) => server.listen(0, "127.0.0.1", up));
  ({ port } = server.address() as AddressInfo);
});

afterEach(() => {
  serving.server.closeAllConnections();
  serving.server.close();
  rmSync(directory, { recursive: true, force: true });
});

interface WebhookResponse {
  readonly certificate: string;
  readonly isKeptAlive: boolean;
}

/** Uses a new connection unless `agent` keeps one alive. */
function sendRequest(agent?: https.Agent): Promise<WebhookResponse> {
  const ca = pairs.map(({ authority }) => authority);
  return new Promise((resolve, reject) => {
    const options = { host: "127.0.0.1", port, ca, servername: WEBHOOK_SERVICE_HOST, agent: agent ?? false };
    const request = https.get(options, (response) => {
      const socket = response.socket as TLSSocket;
      const certificate = socket.getPeerX509Certificate()?.toString() ?? "";
      response.resume();
      response.on("end", () =>
        resolve({ certificate, isKeptAlive: response.headers.connection !== "close" }),
      );
    });
    request.on("error", reject);
  });
}

/** Sends requests until `end` returns true. */
async function load(
  end: () => boolean,
): Promise<{ readonly responses: WebhookResponse[]; readonly failures: string[] }> {
  const [responses, failures]: [WebhookResponse[], string[]] = [[], []];
  const client = async () => {
    while (!end())
      await sendRequest().then(
        (one) => responses.push(one),
        (error: Error) => failures.push(error.message),
      );
  };
  await Promise.all([client(), client(), client()]);
  return { responses, failures };
}

const until = async (what: () => boolean) => {
  for (let i = 0; i < 500 && !what(); i++) await new Promise((next) => setTimeout(next, 10));
  expect(what()).toBe(true);
};

test("serves a renewed certificate without failing any handshake", async () => {
  let over = false;
  const running = load(() => over);
  const [before, after] = pairs.map(({ leaf }) => leaf.certificate.trim()) as [string, string];
  for (const next of [pairs[1], pairs[0], pairs[1]]) {
    mount(next);
    await until(() => serving.certificate() === next.leaf.certificate);
    await new Promise((more) => setTimeout(more, 100));
  }
  over = true;
  const { responses, failures } = await running;
  expect(failures).toEqual([]);
  const seen = new Set(responses.map(({ certificate }) => certificate.trim()));
  expect(seen).toEqual(new Set([before, after]));
  expect((await sendRequest()).certificate.trim()).toBe(after);
  expect(reloadEvents).toEqual(["renewed", "renewed", "renewed"]);
});

test("keeps the old certificate and reports one error while the key does not match", async () => {
  put("tls.crt", pairs[1].leaf.certificate);
  await until(() => reloadEvents.length > 0);
  await new Promise((more) => setTimeout(more, 100));
  expect(reloadEvents).toHaveLength(1);
  expect((await sendRequest()).certificate.trim()).toBe(pairs[0].leaf.certificate.trim());
  put("tls.key", pairs[1].leaf.key);
  await until(() => reloadEvents.length > 1);
  expect((await sendRequest()).certificate.trim()).toBe(pairs[1].leaf.certificate.trim());
});

test("keeps responding without keep-alive while draining, and then closes", async () => {
  const agent = new https.Agent({ keepAlive: true });
  expect(await sendRequest(agent)).toMatchObject({ isKeptAlive: true });
  let closed = false;
  const startMs = performance.now();
  serving.server.close(() => (closed = true));
  expect(serving.draining()).toBe(true);
  expect(await sendRequest(agent)).toMatchObject({ isKeptAlive: false });
  // New connections arrive until the pod has left the Service.
  const { responses, failures } = await load(() => performance.now() - startMs > 1_000);
  expect(failures).toEqual([]);
  expect(responses.length).toBeGreaterThan(5);
  expect(closed).toBe(false);
  await until(() => closed);
  await expect(sendRequest()).rejects.toThrow("ECONNREFUSED");
  agent.destroy();
});
