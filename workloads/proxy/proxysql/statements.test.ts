import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { BackendAddress } from "../../../api/wire/route";
import { FakeProxysql } from "../../../test/kit/proxy/fakeProxysql";
import type { BackendContext, DesiredBackends } from "../routingState";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { ProxysqlAdminConnection } from "./admin";
import { ProxysqlInsertHolds } from "./insertHolds";
import { buildProxysqlAccountStatements, buildProxysqlServerStatements } from "./statements";

let run: string;
let proxysql: FakeProxysql;
let admin: ProxysqlAdminConnection;
beforeEach(async () => {
  run = createTemporaryDirectory();
  proxysql = new FakeProxysql(run);
  admin = await ProxysqlAdminConnection.connect(run);
});
afterEach(async () => {
  admin.close();
  await proxysql.simulateExit();
});

const buildAddress = (instance: string): BackendAddress => ({ instance, ip: `10.0.0.${instance.at(-1)}` });
const buildAddresses = (names: string): readonly BackendAddress[] =>
  names.split(" ").filter(Boolean).map(buildAddress);
const applyBackends = (
  write: string,
  read: string,
  term: number,
  { clusterId = "a", poolSizes = new Map(), draining }: Partial<BackendContext> = {},
): Promise<void> => {
  const desired: DesiredBackends = { write: buildAddresses(write), read: buildAddresses(read) };
  return admin.execute(
    buildProxysqlServerStatements(desired, {
      clusterId,
      term,
      poolSizes,
      draining,
      port: 3306,
      maxConnections: 100,
    }),
  );
};
/** Returns each server as its hostgroup and address, such as "0 10.0.0.1". */
const servers = (): string[] =>
  proxysql.runtime.SERVERS.map(({ hostgroup_id, hostname, status }) =>
    [hostgroup_id, hostname, ...(status === "ONLINE" ? [] : [status])].join(" "),
  );

describe("ProxySQL routing", () => {
  test("lets a draining reader finish its statements, but removes a lost reader at once", async () => {
    await applyBackends("s1", "s2 s3 s4", 1);
    await applyBackends("s1", "s4", 1, { draining: buildAddresses("s2") });
    expect(servers()).toEqual(["0 10.0.0.1", "1 10.0.0.2 OFFLINE_SOFT", "1 10.0.0.4"]);
    await applyBackends("s1", "s2", 1);
    expect(servers()).toEqual(["0 10.0.0.1", "1 10.0.0.2"]);
  });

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

describe("ProxySQL's holds after inserts", () => {
  const HELD = { statements: "5", rejects: 0 };
  const SUSPENDED = { statements: "0", rejects: 1 };
  const readSettings = () =>
    proxysql.sql(`SELECT variable_value statements, error_msg IS NOT NULL rejects
      FROM global_variables, mysql_query_rules WHERE variable_name LIKE '%delay_multiplex'`)[0];
  const useLastInsertId = () => proxysql.sql("UPDATE stats_mysql_query_rules SET hits=1");

  test("are suspended before a switchover, which waits for the earlier holds", async () => {
    const holds = new ProxysqlInsertHolds(admin, []);
    proxysql.sql("INSERT INTO stats_mysql_connection_pool VALUES (0, 2), (1, 1)");
    await holds.sync(true, 0);
    expect([readSettings(), holds.isPrepared]).toEqual([SUSPENDED, false]);
    proxysql.sql("UPDATE stats_mysql_connection_pool SET ConnUsed=0 WHERE hostgroup=0");
    await holds.sync(true, 0);
    expect(holds.isPrepared).toBe(true);
  });

  test("are restored ten seconds before LAST_INSERT_ID() is allowed, also by a restarted sidecar", async () => {
    await new ProxysqlInsertHolds(admin, []).sync(true, 0);
    const holds = new ProxysqlInsertHolds(admin, []);
    for (const now of [1_000, 10_999]) await holds.sync(false, now);
    expect(readSettings()).toEqual({ statements: "5", rejects: 1 });
    await holds.sync(false, 11_000);
    expect(readSettings()).toEqual(HELD);
  });

  test("stay in force if LAST_INSERT_ID() was rejected in an earlier switchover", async () => {
    const holds = new ProxysqlInsertHolds(admin, []);
    await holds.sync(true, 0);
    useLastInsertId();
    for (const now of [1_000, 11_000]) await holds.sync(false, now);
    await holds.sync(true, 20_000);
    expect([readSettings(), holds.isPrepared]).toEqual([HELD, true]);
  });

  test("stay in force if proxy.config sets them", async () => {
    const holds = new ProxysqlInsertHolds(admin, ["auto_increment_delay_multiplex"]);
    await holds.sync(true, 0);
    expect([readSettings(), holds.isPrepared]).toEqual([HELD, true]);
  });
});
