import { expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { sample } from "../../../testkit/controller/fakes";
import { cloningOf } from "./cloning";

const primary = { host: "old-primary.east.svc", port: 3306 };
const STATUS = { primary: "old-0", version: "9.7.4", image: "their/mysql" };

function of(status: MySQLCluster["status"], spec = {}) {
  const cluster = { ...sample(spec, { name: "old", namespace: "east" }), status };
  const access = { "repl-username": "", "repl-password": "", "ca.crt": "" };
  return cloningOf(sample(), { name: "east/old", clusterId: "id", cluster, primary, access, agents: [] });
}

test("clones a ready replica and passes the primary's address to confirm that the data is committed", () => {
  const members = [
    { name: "old-1", role: "replica", ready: false },
    { name: "old-2", role: "replica", ready: true },
  ] as const;
  expect(of({ ...STATUS, members })).toMatchObject({ config: { source: { instance: "old-2" }, primary } });
  expect(of(STATUS)).toMatchObject({ config: { source: { instance: "old-0", serves: "primary" } } });
  expect(of({})).toEqual({ waitsFor: "east/old to have a primary" });
});

test("clones the previous series with the source's image, and recommends a dump when cloning is impossible", () => {
  expect(of(STATUS)).not.toHaveProperty("image");
  expect(of({ ...STATUS, version: "8.4.2" })).toMatchObject({ image: "their/mysql" });
  const failure = expect.stringContaining("Bootstrap from a dump");
  expect(of({ ...STATUS, version: "8.0.33" })).toEqual({ failure });
  expect(of(STATUS, { encryption: { keyring: { secretName: "key" } } })).toEqual({ failure });
});
