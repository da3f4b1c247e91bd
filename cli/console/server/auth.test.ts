import { describe, expect, test } from "vitest";
import { buildConsoleLoginUrl, authenticateConsoleRequest, type ConsoleHttpRequest } from "./auth";

const secrets = { port: 4711, pathPrefix: "r00m", sessionKey: "k3y", token: "t0ken", singleUseToken: "0nce" };
const HOST = "127.0.0.1:4711";
const visit = (url: string, headers: ConsoleHttpRequest["headers"] = {}, method = "GET"): string => {
  const admission = authenticateConsoleRequest({ method, url, headers: { host: HOST, ...headers } }, secrets);
  return admission.kind === "denied" ? admission.reason : admission.kind;
};
const cookie = "a=b; porpoise=k3y";

test("the printed URL logs in and sets a cookie scoped to the secret path", () => {
  const url = buildConsoleLoginUrl(secrets, secrets.token).replace(`http://${HOST}`, "");
  const admission = authenticateConsoleRequest({ method: "GET", url, headers: { host: HOST } }, secrets);
  expect(admission).toEqual({
    kind: "login",
    cookie: "porpoise=k3y; Path=/r00m/; HttpOnly; SameSite=Strict",
    location: "/r00m/",
    usedSingleUseToken: false,
  });
});

describe("with a session cookie", () => {
  test("allows the page and its API requests", () => {
    expect(visit("/r00m/", { cookie })).toBe("authenticated");
    expect(visit("/r00m/api/overview?x=1", { cookie, "sec-fetch-site": "same-origin" })).toBe(
      "authenticated",
    );
    const own = { cookie, origin: `http://${HOST}`, "sec-fetch-site": "same-origin" };
    expect(visit("/r00m/api/try", own, "POST")).toBe("authenticated");
  });

  test.each([
    ["another name for this machine", "/r00m/", { host: "evil.example:4711" }, "invalid Host header"],
    ["another port", "/r00m/", { host: "127.0.0.1:80" }, "invalid Host header"],
    ["another site", "/r00m/api/overview", { origin: "https://evil.example" }, "cross-origin request denied"],
    [
      "a page of another port",
      "/r00m/api/overview",
      { "sec-fetch-site": "same-site" },
      "cross-origin request denied",
    ],
    ["an image on another site", "/r00m/", { "sec-fetch-site": "cross-site" }, "cross-origin request denied"],
    [
      "another secret path",
      "/r01m/",
      {},
      "not logged in: open the URL that kubectl porpoise console printed",
    ],
  ])("denies a request from or to %s", (_, url, headers, reason) =>
    expect(visit(url, { cookie, ...headers })).toBe(reason),
  );

  test("denies a POST without an Origin header", () =>
    expect(visit("/r00m/api/do", { cookie }, "POST")).toBe("cross-origin request denied"));
});

test("denies requests without a valid token or cookie", () => {
  const printed = "not logged in: open the URL that kubectl porpoise console printed";
  expect(visit("/r00m/")).toBe(printed);
  expect(visit("/r00m/", { cookie: "porpoise=guess" })).toBe(printed);
  expect(visit("/?token=guess")).toBe(printed);
  expect(visit("/?token=k3y")).toBe(printed);
  expect(visit("/r00m/api/overview?token=t0ken")).toBe(printed);
});

test("the token passed to the browser command works only once", () => {
  const headers = { host: HOST };
  const first = authenticateConsoleRequest({ method: "GET", url: "/?token=0nce", headers }, secrets);
  expect(first).toMatchObject({ kind: "login", usedSingleUseToken: true });
  const again = authenticateConsoleRequest(
    { method: "GET", url: "/?token=0nce", headers },
    { ...secrets, singleUseToken: undefined },
  );
  expect(again.kind).toBe("denied");
});
