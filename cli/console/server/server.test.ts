/** Tests the console's server over HTTP, with a fake API server. */
import { request, type IncomingHttpHeaders } from "node:http";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { sample } from "../../../testkit/controller/fakes";
import { ACT_SPEC } from "../../../testkit/plugin/acts";
import { PlayedApi } from "../../../testkit/plugin/person";
import type { Overview, Dearest } from "../model/wire";
import type { ActTold, Done, Trial, Wish } from "../model/wish";
import { openRoom } from "./room";
import type { Serving } from "./server";
import { Warnings } from "./warnings";

let api: PlayedApi;
let serving: Serving;
let origin: string;
let path: string;
let cookie: string;

interface Answered {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

function sent(url: string, headers: Readonly<Record<string, string>> = {}, body?: string): Promise<Answered> {
  return new Promise((resolve, reject) => {
    const asked = request(url, { method: body === undefined ? "GET" : "POST", headers }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (part: string) => void (text += part));
      response.on("end", () =>
        resolve({ status: response.statusCode ?? 0, headers: response.headers, text }),
      );
    });
    asked.on("error", reject).end(body);
  });
}

const page = { type: "text/html", text: "<p>page</p>" };
const get = (what: string) => sent(`${origin}${path}${what}`, { cookie });
const post = (what: string, body: unknown) =>
  sent(`${origin}${path}${what}`, { cookie, origin }, JSON.stringify(body));
const wish = (task: string, fields: Wish["fields"] = {}, name = "shop"): Wish => ({
  task,
  namespace: "retail",
  name,
  fields,
});

const DEAR = Array.from({ length: 12 }, (_, seconds) => ({
  digest: String(seconds),
  text: "SELECT ?",
  count: 1,
  seconds,
  longestSeconds: seconds,
  rowsExamined: 0,
  rowsSent: 0,
  errors: 0,
}));

beforeAll(async () => {
  const warnings = new Warnings();
  const connection = {
    get api() {
      return api;
    },
    namespace: "retail",
    context: "test",
  };
  const room = {
    connection,
    warnings,
    only: undefined,
    nowMs: () => Date.parse("2026-11-21T12:00:00Z"),
    statements: async () => ({ since: "2026-11-21T11:00:00Z", seconds: 9, statements: DEAR }),
  };
  serving = await openRoom(room, { files: { "index.html": page } });
  const { headers } = await sent(serving.address);
  origin = new URL(serving.address).origin;
  path = headers.location ?? "";
  cookie = headers["set-cookie"]?.[0]?.split(";")[0] ?? "";
  renewed = () => {
    api = new PlayedApi();
    api.warned = warnings.heard;
    api.put(sample());
  };
});
let renewed: () => void;
beforeEach(() => renewed());
afterAll(() => serving.close());

test("the browser's login URL works once, and the printed URL works repeatedly", async () => {
  expect([(await sent(serving.opening)).status, (await sent(serving.opening)).status]).toEqual([303, 403]);
  expect((await sent(serving.address)).status).toBe(303);
});

test("the page requires a login and has a restrictive content security policy", async () => {
  const { status, headers, text } = await get("");
  expect([status, text]).toEqual([200, page.text]);
  expect(headers["content-security-policy"]).toContain("default-src 'none'");
  expect((await sent(`${origin}${path}`)).status).toBe(403);
  expect((await get("api/secrets")).status).toBe(404);
});

describe("a user who cannot list all namespaces", () => {
  test("sees the default namespace with an explanation", async () => {
    api.mayDo = () => false;
    expect((await get("api/overview")).status).toBe(403);
    let asked = 0;
    api.mayDo = () => asked++ > 0;
    const { narrowed, namespace, clusters } = JSON.parse((await get("api/overview")).text) as Overview;
    expect([narrowed, namespace]).toEqual([
      expect.stringContaining("You do not have permission to list"),
      "retail",
    ]);
    expect("all" in clusters && clusters.all).toHaveLength(1);
  });
});

describe("a console action", () => {
  test("can be dry-run, applied and cancelled", async () => {
    api.warnings = ["plan: switchover"];
    const trial = JSON.parse((await post("api/try", wish("switchover", { to: "shop-1" }))).text) as Trial;
    expect(trial.says).toEqual(["plan: switchover"]);
    expect(trial.yaml).toContain("to: shop-1");
    expect(api.all("MySQLOperation")).toEqual([]);
    const done = JSON.parse((await post("api/do", wish("switchover", { to: "shop-1" }))).text) as Done;
    expect(done).toEqual({
      kind: "MySQLOperation",
      namespace: "retail",
      name: "shop-switchover-20261121120000",
    });
    const told = JSON.parse((await get(`api/act?${new URLSearchParams({ ...done })}`)).text) as ActTold;
    expect(told).toMatchObject({ step: "Queued", cluster: "shop", can: ["cancel"] });
    expect((await post("api/do", wish("cancel", {}, done.name))).status).toBe(200);
    expect(api.all("MySQLOperation")).toMatchObject([{ spec: { cancel: true } }]);
  });

  test("returns the admission error if it is rejected", async () => {
    api.refusal = 'admission webhook "porpoise" denied the request: spec.instances: got 2. Use 3.';
    const { text } = await post("api/try", wish("change", { instances: "2" }));
    expect(JSON.parse(text)).toMatchObject({ refused: "spec.instances: got 2. Use 3.", says: [] });
  });

  test.each([
    ["change", {}, "No changes yet."],
    [
      "change",
      { config: "max_connections" },
      "Each MySQL option must have the form name = value; got max_connections",
    ],
    ["backup", {}, "shop has no backup store"],
    ["restore", {}, "Choose a point in time or a backup."],
    ["restore", { backup: "b", where: "here", confirm: "sho" }, "Type shop to confirm"],
    ["restore", { time: "2026-11-20T00:00:00Z" }, "shop has no successful backup"],
  ])("of type %s with %j reports the missing input", async (task, fields, lacks) => {
    const { text } = await post("api/try", wish(task, fields));
    expect(JSON.parse(text)).toMatchObject({ lacks: expect.stringContaining(lacks) as string, yaml: "" });
  });

  test("for a snapshot backup ignores the databases that were entered for a dump", async () => {
    api.put(sample(ACT_SPEC));
    await post("api/do", wish("backup", { method: "snapshot", databases: "orders" }));
    expect(api.all("MySQLBackup")[0]).toHaveProperty("spec", { cluster: "shop", method: "snapshot" });
  });

  test("returns 400 if the request is malformed", async () => {
    for (const body of [
      null,
      [],
      { task: "drop" },
      wish("drop"),
      { ...wish("backup"), fields: { store: 5 } },
    ])
      expect((await post("api/do", body)).status).toBe(400);
    expect((await sent(`${origin}${path}api/do`, { cookie, origin }, "{")).status).toBe(400);
    expect((await post("api/do", { ...wish("backup"), more: "x".repeat(300_000) })).status).toBe(400);
  });

  test("returns 403 with advice if a permission is missing", async () => {
    api.mayDo = (verb) => verb !== "create";
    const { status, text } = await post("api/do", wish("switchover"));
    expect([status, JSON.parse(text)]).toEqual([
      403,
      {
        forbidden: true,
        refused: expect.stringContaining("Ask your Kubernetes administrator") as string,
      },
    ]);
  });
});

test("live metrics come from the agent if it responds, and otherwise from the cluster status", async () => {
  api.put({
    ...sample(),
    status: {
      members: [{ name: "shop-0", role: "primary", lag: "3s", disk: { free: "5Gi", total: "10Gi" } }],
    },
  } as never);
  const asked = "api/live?namespace=retail&name=shop";
  const told = JSON.parse((await get(asked)).text) as object;
  expect(told).toMatchObject({
    members: [{ name: "shop-0", lagMs: 3_000, disk: { totalBytes: 10 * 2 ** 30 } }],
    narrowed: expect.stringContaining("No agent is reachable") as string,
  });
  const status = {
    role: "primary",
    executed: "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-40",
    keyring: { asked: "x" },
  };
  api.pages.set("/api/v1/namespaces/retail/pods/shop-0-0:8080/proxy/status", status);
  expect(JSON.parse((await get(asked)).text)).toMatchObject({
    members: [{ name: "shop-0", role: "primary", commits: 40 }],
  });
});

test("returns the ten most expensive queries in descending order", async () => {
  const { text } = await get("api/statements?namespace=retail&name=shop");
  const { nowMs, statements } = JSON.parse(text) as Dearest;
  expect(nowMs).toBe(Date.parse("2026-11-21T12:00:00Z"));
  expect(statements.map(({ seconds }) => seconds)).toEqual([11, 10, 9, 8, 7, 6, 5, 4, 3, 2]);
});
