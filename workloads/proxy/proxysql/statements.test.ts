import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { BackendAddress } from "../../../api/wire/route";
import { FakeProxysql } from "../../../test/kit/proxy/fakeProxysql";
import type { BackendContext, DesiredBackends } from "../routingState";
import { ProxysqlAdminConnection } from "./admin";
import { buildProxysqlAccountStatements, buildProxysqlServerStatements } from "./statements";

let run: string;
let proxysql: FakeProxysql;
let admin: ProxysqlAdminConnection;
beforeEach(async () => {
  run = mkdtempSync(join(tmpdir(), "porpoise-proxysql-"));
  proxysql = new FakeProxysql(run);
  admin = await ProxysqlAdminConnection.connect(run);
});
afterEach(async () => {
  admin.close();
  await proxysql.end();
  rmSync(run, { recursive: true });
});

const buildAddress = (instance: string): BackendAddress => ({ instance, ip: `10.0.0.${instance.at(-1)}` });
const buildAddresses = (names: string): readonly BackendAddress[] =>
  names.split(" ").filter(Boolean).map(buildAddress);
const applyBackends = (
  write: string,
  read: string,
  term: number,
  { clusterId = "a", poolSizes = new Map() }: Partial<BackendContext> = {},
): Promise<void> => {
  const wanted: DesiredBackends = { write: buildAddresses(write), read: buildAddresses(read) };
  return admin.execute(
    buildProxysqlServerStatements(wanted, { clusterId, term, poolSizes, port: 3306, maxConnections: 100 }),
  );
};
/** Returns each server as its hostgroup and address, such as "0 10.0.0.1". */
const servers = (): string[] =>
  proxysql.runtime.SERVERS.map(({ hostgroup_id, hostname, status }) =>
    [hostgroup_id, hostname, ...(status === "ONLINE" ? [] : [status])].join(" "),
  );

describe("ProxySQL routing", () => {
  test("sends writes to the primary and reads to the replicas", async () => {
    await applyBackends("s-0", "s-1 s-2", 3);
    expect(servers()).toEqual(["0 10.0.0.0", "1 10.0.0.1", "1 10.0.0.2"]);
  });

  test("replaces the former primary after a failover", async () => {
    await applyBackends("s-0", "s-1 s-2", 3);
    await applyBackends("s-1", "s-2", 4);
    expect(servers()).toEqual(["0 10.0.0.1", "1 10.0.0.2"]);
  });

  test("lets transactions finish during a switchover and holds new ones for the next primary", async () => {
    await applyBackends("s-0", "s-1 s-2", 3);
    await applyBackends("", "s-1 s-2", 3);
    expect(servers()).toEqual(["0 10.0.0.0 OFFLINE_SOFT", "1 10.0.0.1", "1 10.0.0.2"]);
    await applyBackends("s-1", "s-2", 4);
    expect(servers()).toEqual(["0 10.0.0.1", "1 10.0.0.2"]);
  });

  test("brings a re-elected primary back online", async () => {
    await applyBackends("s-0", "s-1", 3);
    await applyBackends("", "s-1", 3);
    await applyBackends("s-0", "s-1", 5);
    expect(servers()).toEqual(["0 10.0.0.0", "1 10.0.0.1"]);
  });

  test("ignores a late update from an older term", async () => {
    await applyBackends("s-1", "s-2", 4);
    const before = proxysql.runtime.SERVERS;
    await applyBackends("s-0", "s-1 s-2", 3);
    await applyBackends("", "", 3);
    expect(proxysql.runtime.SERVERS).toEqual(before);
  });

  test("follows the primary of a restored cluster, whose terms start again", async () => {
    await applyBackends("s-1", "s-2", 9);
    await applyBackends("s-0", "s-1", 1, { clusterId: "b" });
    expect(servers()).toEqual(["0 10.0.0.0", "1 10.0.0.1"]);
  });

  test("removes a replica that stops serving within the same term", async () => {
    await applyBackends("s-0", "s-1 s-2", 3);
    await applyBackends("s-0", "s-2", 3);
    expect(servers()).toEqual(["0 10.0.0.0", "1 10.0.0.2"]);
  });

  test("sends reads to the primary when no replica is left", async () => {
    await applyBackends("s-0", "s-0", 3);
    expect(servers()).toEqual(["0 10.0.0.0", "1 10.0.0.0"]);
  });
});

test.each([
  ["each member to its own pool size", "s-1", { "s-0": 33, "s-1": 16 }, [33, 16]],
  ["a reader that has not reported to the smallest pool size", "s-2", { "s-0": 33, "s-1": 16 }, [33, 16]],
  ["a primary that serves reads to one pool in total", "s-0", { "s-0": 34 }, [23, 11]],
  ["no hostgroup to zero connections", "s-0", { "s-0": 1 }, [1, 1]],
  ["members with older agents to the client limit", "s-1", {}, [100, 100]],
])("limits %s", async (_, read, sizes, limits) => {
  await applyBackends("s-0", read, 3, { poolSizes: new Map(Object.entries(sizes)) });
  expect(proxysql.runtime.SERVERS.map((row) => row["max_connections"])).toEqual(limits);
});

test("configures both passwords of an account, including special characters", async () => {
  const secret = `it's; "DROP"\\ -- ü`;
  await admin.execute(
    buildProxysqlAccountStatements([
      { name: "app", passwords: [secret, "the former"] },
      { name: "o'hara", passwords: ["one"], needsTls: true },
    ]),
  );
  expect(proxysql.runtime.USERS).toMatchObject([
    { username: "app", password: secret, use_ssl: 0, default_hostgroup: 0 },
    { username: "o'hara", password: "one", use_ssl: 1, attributes: "" },
  ]);
  const { additional_password: second } = JSON.parse(String(proxysql.runtime.USERS[0]?.["attributes"])) as {
    additional_password: string;
  };
  expect(Buffer.from(second, "hex").toString()).toBe("the former");
});

test("removes deleted accounts from ProxySQL", async () => {
  await admin.execute(buildProxysqlAccountStatements([{ name: "old", passwords: ["one"] }]));
  await admin.execute(buildProxysqlAccountStatements([{ name: "new", passwords: ["two"] }]));
  expect(proxysql.runtime.USERS.map(({ username }) => username)).toEqual(["new"]);
});
