/**
 * `guide.js CONFIG`: tells the proxy in its pod where to send clients, as the agents say it
 * (api/wire/proxy.ts). It runs until it is ended, and then first lets the proxy's clients go, one after the
 * other.
 */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { GuideConfig } from "../api/wire/proxy";
import { Agents } from "./agents";
import { haproxyFront } from "./haproxy/front";
import { proxysqlFront } from "./proxysql/front";
import { hear, nothingOf, wantedOf } from "./known";

function log(message: string, about: object = {}): void {
  console.log(JSON.stringify({ time: new Date().toISOString(), level: "info", message, ...about }));
}

/** Agents answer within milliseconds, names within a second. Without a leader it is ready all the same. */
const FIRST_WORD_MS = 3_000;

function main([file]: readonly string[]): void {
  if (file === undefined) throw new Error("usage: guide.js CONFIG.json");
  const config = JSON.parse(readFileSync(file, "utf8")) as GuideConfig;
  const front = config.proxy === "proxysql" ? proxysqlFront(config, log) : haproxyFront(config, log);
  let known = nothingOf(config.clusterId);
  new Agents({
    ...{ config, log, ...(front.holds && { holder: randomUUID() }) },
    heard(route) {
      const before = known;
      known = hear(known, route);
      const { leader, term, isOpen } = known;
      if (before.term !== term || before.isOpen !== isOpen)
        log(isOpen ? "a primary is open" : "no primary is open: clients wait", { term, ...leader });
      // Until a leader has spoken, the proxy goes on as it is: we may have been started after it.
      return leader === undefined ? undefined : front.set(wantedOf(known), term);
    },
  });
  // Sooner, readers would be turned away, and writers sent where a former run of this program had said.
  const isReady = (): boolean =>
    front.isUp() && (known.leader !== undefined || performance.now() > FIRST_WORD_MS);
  let end: () => void = () => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  const server = createServer((request, response) => {
    if (request.url === "/healthz") response.writeHead(isReady() ? 200 : 503).end();
    // The proxy's container is ended when its clients are gone: Kubernetes asks here first.
    else if (request.url === "/ended") void ended.then(() => response.end());
    else response.writeHead(404).end();
  });
  server.listen(config.listen.port, config.listen.host);
  process.once("SIGTERM", () => {
    log("asked to end: lets the clients go");
    void front.letGo().finally(() => {
      end();
      server.close(() => process.exit(0));
      server.closeIdleConnections();
    });
  });
}

main(process.argv.slice(2));
