/**
 * A fake API server with only what the agent's publisher uses: EndpointSlices with resource versions, pod
 * labels and events.
 */
import { mkdtemp, writeFile } from "node:fs/promises";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CertificateKeyPair } from "../../capabilities/core/cluster/secrets/certificates";
import { createTestCa } from "../kit/certificates";

interface Slice {
  metadata: {
    name: string;
    resourceVersion: string;
    annotations: Record<string, string>;
    [key: string]: unknown;
  };
  endpoints: { addresses: string[] }[];
}

interface FakeEvent {
  readonly metadata: { readonly name: string };
  readonly reason: string;
  readonly message: string;
  readonly involvedObject: { readonly uid?: string };
}

export interface FakeApiServer {
  readonly port: number;
  readonly slices: Map<string, Slice>;
  readonly labels: Record<string, string | null>;
  readonly events: FakeEvent[];
  /** IP addresses by pod name. */
  podIPs?: Readonly<Record<string, readonly string[]>>;
  /** "METHOD path", in order. */
  readonly requests: string[];
  /** Fails all further requests with this HTTP status. 0 leaves them without a response. */
  errorStatus?: number;
  /** Fails reads of the MySQLCluster with this HTTP status. */
  clusterErrorStatus?: number;
  /** Delays every response. */
  delayMs?: number;
  /** Updates the slice as another writer would. */
  overwriteSlice(name: string, term: number, ip: string): void;
  close(): Promise<void>;
}

/** Listens on a free loopback port. */
async function listen(pair: CertificateKeyPair): Promise<FakeApiServer> {
  let version = 100;
  const fake = {
    slices: new Map<string, Slice>(),
    labels: {},
    events: [],
    requests: [],
  } as unknown as FakeApiServer;
  const store = (slice: Slice): Slice => {
    const stored = { ...slice, metadata: { ...slice.metadata, resourceVersion: String(++version) } };
    fake.slices.set(slice.metadata.name, stored);
    return stored;
  };
  const getPod = (path: string): [number, unknown] => {
    const podIPs = fake.podIPs?.[path.split("/").at(-1) ?? ""]?.map((ip) => ({ ip }));
    return podIPs === undefined ? [404, { message: "not found" }] : [200, { status: { podIPs } }];
  };
  const route = (method: string, path: string, body: unknown): [number, unknown] => {
    if (path.includes("/mysqlclusters/"))
      return fake.clusterErrorStatus === undefined
        ? [200, { metadata: { uid: "uid-1" } }]
        : [fake.clusterErrorStatus, { message: "mysqlclusters is forbidden" }];
    if (path.includes("/pods/") && method === "GET") return getPod(path);
    if (path.includes("/pods/"))
      return [200, Object.assign(fake.labels, (body as { metadata: { labels: object } }).metadata.labels)];
    if (path.endsWith("/events")) {
      const event = body as FakeEvent;
      const isKnown = fake.events.some(({ metadata }) => metadata.name === event.metadata.name);
      return isKnown ? [409, { message: "exists" }] : [201, fake.events.push(event)];
    }
    const name = path.split("/endpointslices/")[1];
    if (name === undefined) {
      const slice = body as Slice;
      return fake.slices.has(slice.metadata.name) ? [409, { message: "exists" }] : [201, store(slice)];
    }
    const stored = fake.slices.get(name);
    if (!stored) return [404, { message: "not found" }];
    if (method === "GET") return [200, stored];
    const same = (body as Slice).metadata.resourceVersion === stored.metadata.resourceVersion;
    return same ? [200, store(body as Slice)] : [409, { message: "the object has been modified" }];
  };
  const server = https.createServer({ cert: pair.certificate, key: pair.key }, (request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    const respond = (): void => {
      fake.requests.push(`${request.method} ${(request.url ?? "").split("/").at(-1)}`);
      if (fake.errorStatus === 0) return;
      const text = Buffer.concat(chunks).toString();
      const body: unknown = text === "" ? undefined : JSON.parse(text);
      const authorised = request.headers.authorization === "Bearer token-1";
      const [status, reply] = !authorised
        ? [401, { message: "Unauthorized" }]
        : fake.errorStatus !== undefined
          ? [fake.errorStatus, { message: "fault" }]
          : route(request.method ?? "", request.url ?? "", body);
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(reply));
    };
    request.on("end", () => {
      if (fake.delayMs === undefined) respond();
      else setTimeout(respond, fake.delayMs);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return Object.assign(fake, {
    port: (server.address() as AddressInfo).port,
    overwriteSlice: (name: string, term: number, ip: string) => {
      store({
        metadata: { name, resourceVersion: "", annotations: { "porpoise.dev/term": String(term) } },
        endpoints: [{ addresses: [ip] }],
      });
    },
    close: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  });
}

/** Also creates a directory with service account files that the server accepts. */
export async function startFakeApiServer(
  name: string,
): Promise<{ readonly api: FakeApiServer; readonly directory: string }> {
  const directory = await mkdtemp(join(tmpdir(), `${name}-`));
  const authority = await createTestCa();
  const api = await listen(await authority.issue(["kubernetes"], ["127.0.0.1"]));
  await writeFile(join(directory, "ca.crt"), authority.certificate);
  await writeFile(join(directory, "token"), "token-1\n");
  return { api, directory };
}
