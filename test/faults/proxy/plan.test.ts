/** Tests the fault plans and the connection check of the proxy fault suite. */
import { expect, test } from "vitest";
import { CONNECTION_CLOSED, CONNECTION_HUNG, findMisroutedConnections } from "../../kit/proxy/clients";
import { PROXY_FAULTS, planProxyIncident, CONTAINERS_BY_PROXY_TYPE } from "./plan";

test("the proxy check reports writers on a replica and connections that hang", () => {
  expect(
    findMisroutedConnections(
      { write: { a: 3, [CONNECTION_CLOSED]: 2 }, read: { a: 1, b: 4 }, split: { a: 5 } },
      "a",
    ),
  ).toEqual([]);
  expect(
    findMisroutedConnections({ announced: { a: 3, b: 2 }, read: { [CONNECTION_HUNG]: 4 } }, "a"),
  ).toEqual([
    "2 connections of port 3309 are on b, and the primary is a",
    "4 connections of port 3307 are still open but get no response",
  ]);
});

test.each(["haproxy", "router", "proxysql"] as const)(
  "the default fault run for %s covers every fault and process",
  (type) => {
    const plans = Array.from({ length: 50 }, (_, at) =>
      planProxyIncident(at + 1, { seed: 1, proxyTypes: [type] }),
    );
    expect(new Set(plans.map(({ fault }) => fault))).toEqual(new Set(Object.keys(PROXY_FAULTS)));
    expect(new Set(plans.flatMap(({ containersToKill }) => containersToKill[type] ?? []))).toEqual(
      new Set(CONTAINERS_BY_PROXY_TYPE[type]),
    );
  },
);
