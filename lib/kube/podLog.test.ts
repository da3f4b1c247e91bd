import { createServer, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { KubeConfig } from "@kubernetes/client-node";
import { afterEach, beforeEach, expect, test } from "vitest";
import { HttpKubeClient } from "./client";
import { KubeError } from "./port";

const POD = { apiVersion: "v1", kind: "Pod", namespace: "retail", name: "shop-0-0" };

let server: Server;
let kube: HttpKubeClient;
let requests: string[];
let lines: string[];
let respond: (response: ServerResponse) => void;
const onLine = (text: string): void => void lines.push(text);

beforeEach(async () => {
  requests = [];
  lines = [];
  server = createServer((request, response) => {
    requests.push(request.url ?? "");
    respond(response);
  });
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  const config = new KubeConfig();
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  config.loadFromClusterAndUser({ name: "test", server: address, skipTLSVerify: false }, { name: "ann" });
  kube = new HttpKubeClient(config);
});

afterEach(() => {
  server.closeAllConnections();
  server.close();
});

test("reassembles pod log lines across chunks, including an unterminated last line", async () => {
  respond = (response) => {
    response.write("one\ntw");
    response.end("o\n\nthree");
  };
  await kube.streamPodLog(POD, { container: "mysql", tailLines: "3" }, { onLine });
  expect(lines).toEqual(["one", "two", "three"]);
  expect(requests).toEqual(["/api/v1/namespaces/retail/pods/shop-0-0/log?container=mysql&tailLines=3"]);
});

test("a rejected pod log request reports the server's message", async () => {
  respond = (response) => {
    response.statusCode = 400;
    response.end(JSON.stringify({ kind: "Status", message: "container is waiting to start" }));
  };
  const refused = kube.streamPodLog(POD, {}, { onLine: () => undefined });
  await expect(refused).rejects.toThrow(KubeError);
  await expect(refused).rejects.toMatchObject({ status: 400, reason: "container is waiting to start" });
});

test("an unscheduled pod has an empty log", async () => {
  respond = (response) => void response.writeHead(204).end();
  await kube.streamPodLog(POD, {}, { onLine });
  expect(lines).toEqual([]);
});

test("a followed pod log ends when its signal is aborted", async () => {
  const stop = new AbortController();
  respond = (response) => void response.write("one\n");
  await kube.streamPodLog(POD, { follow: "true" }, { onLine: () => stop.abort(), signal: stop.signal });
  expect(stop.signal.aborted).toBe(true);
});

test("a broken pod log connection is an error", async () => {
  respond = (response) => {
    response.write("one\n");
    setImmediate(() => response.destroy());
  };
  await expect(kube.streamPodLog(POD, { follow: "true" }, { onLine: () => undefined })).rejects.toThrow();
});
