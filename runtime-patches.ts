/**
 * Patches Pepr and its Kubernetes client. It must be the first import of pepr.ts (docs/design/pepr.md,
 * HTTPS server).
 *
 * 1. Pepr's HTTPS server gets a longer idle timeout, certificate reloading and a graceful shutdown
 *    (capabilities/installation/serving.ts).
 * 2. kubernetes-fluent-client creates an undici Agent per call, whose TLS connection stays open for up to 10
 *    minutes, so 500 calls leave 500 sockets. The patch shares one Agent per set of credentials.
 * 3. The client's watches can die unnoticed, so the health probes track each watch from its start.
 */
import https from "node:https";
import {
  DRAIN_MS,
  LOOK_MS,
  filesOf,
  improve,
  type Serving,
  type ServingOptions,
} from "./capabilities/installation/serving";
import { undici, Watcher } from "./kube/fluentClient";
import { WatchBoard } from "./kube/watches";

type CreateServer = (options: https.ServerOptions, listener?: unknown) => https.Server;

/** Undefined until Pepr has created its HTTPS server. */
export let serving: Serving | undefined;
/** Receives the result of each certificate reload. `startModule` installs a listener that logs it. */
export const hears: { serving: ServingOptions["told"] } = { serving: () => undefined };
/** Tracks the health of every watch in this process. */
export const watches = new WatchBoard(() => Date.now());

const createServer = https.createServer.bind(https) as CreateServer;
(https as { createServer: CreateServer }).createServer = (options, listener) => {
  const told: ServingOptions["told"] = (event) => hears.serving(event);
  const where = { files: filesOf(process.env), lookMs: LOOK_MS, drainMs: DRAIN_MS, told };
  serving = improve(createServer(options, listener), options, where);
  return serving.server;
};

const agents = new Map<string, object>();
undici.Agent = new Proxy(undici.Agent, {
  construct(target, [options]: ConstructorParameters<typeof undici.Agent>) {
    const { ca, cert, key } = options?.connect ?? {};
    const credentials = [ca, cert, key].map(String).join("|");
    const known = agents.get(credentials) ?? new target(options);
    agents.set(credentials, known);
    return known;
  },
});

const { start } = Watcher.prototype;
Watcher.prototype.start = function (this: typeof Watcher.prototype) {
  watches.follow(this.events);
  return start.call(this);
};
