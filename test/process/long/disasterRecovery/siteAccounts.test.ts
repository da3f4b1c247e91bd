/**
 * Applies the same MySQLUsers and MySQLDatabase at two sites that know each other only through link Secrets,
 * and logs in to both with the Secrets of both while the writer changes.
 */
import { createConnection, type ConnectionOptions } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  ACCOUNT_SITES,
  SiteAccountsHarness,
  type AccountSite,
} from "../../../kit/controller/siteAccountsHarness";
import { LOOPBACK_PORTS } from "../../../kit/process/cluster";
import { createLoopbackAgentClient } from "../../../kit/process/controllerAgents";
import { acceptsLogin } from "../../../kit/process/mountedLogins";
import { waitFor, waitUntil } from "../../../kit/waits";
import { SITE_CLUSTER_IDS, TwoSiteHarness } from "../../../kit/process/twoSites";

const NAMES = { east: "a", west: "b" } as const;
const grants = [{ scope: "orders.*", preset: "readWrite" }];
const MANIFESTS = [
  ["MySQLDatabase", "orders", {}],
  ["MySQLUser", "generated", { grants, rotate: "48h" }],
  ["MySQLUser", "supplied", { grants, password: { secretName: "own" } }],
  ["MySQLUser", "certified", { grants, require: "x509", clientCertificate: true }],
] as const;

const sites = new TwoSiteHarness(165);
let harness: SiteAccountsHarness;

/** Logins without TLS succeed only while the password is in mysqld's authentication cache. */
async function listRejectedLogins({ withTls = false } = {}): Promise<string[]> {
  const rejected: string[] = [];
  for (const server of ACCOUNT_SITES) {
    const logIn = async (site: AccountSite, user: string, ssl?: ConnectionOptions["ssl"]): Promise<void> => {
      const { host } = sites.clusters[NAMES[server]].instances[0];
      const password = harness.readSecret(`${site}/${user}-mysql`);
      await createConnection({
        host,
        port: LOOPBACK_PORTS.mysql,
        user,
        password,
        database: "orders",
        ssl,
      }).then(
        (connection) => connection.end(),
        (error: unknown) => rejected.push(`${site}/${user} at ${server}: ${String(error)}`),
      );
    };
    for (const site of ACCOUNT_SITES)
      for (const user of ["generated", "supplied"])
        await logIn(site, user, withTls ? { rejectUnauthorized: false } : undefined);
    const [cert, key] = ["tls.crt", "tls.key"].map((file) =>
      harness.readSecret(`${server}/certified-client`, file),
    );
    await logIn(server, "certified", { cert, key, rejectUnauthorized: false });
  }
  return rejected;
}

const listUnsettled = (): string[] =>
  ACCOUNT_SITES.flatMap((site) =>
    MANIFESTS.flatMap(([kind, name]) => {
      const key = `${kind} ${site}/${name}`;
      const { phase, counterpart } = harness.find(key)?.status ?? {};
      const expected = site === harness.writableSite ? undefined : `${harness.writableSite}/${name}`;
      return phase === "Ready" && counterpart === expected
        ? []
        : [`${key} (${counterpart}) ${harness.describeStatus(key)}`];
    }),
  );

const reconcileUntilEmpty = (listPending: () => Promise<string[]> | string[]): Promise<void> =>
  waitFor("the accounts", { deadlineMs: 45_000, intervalMs: 300 }, async () => {
    for (const site of ACCOUNT_SITES) await harness.reconcile(site);
    return (await listPending()).join("\n") || { value: undefined };
  });

beforeAll(async () => {
  await sites.start({ a: 1, b: 1 });
  await sites.waitUntilCaughtUp("b");
  const connect = (name: "a" | "b") => ({
    agents: createLoopbackAgentClient(sites.clusters[name]),
    clusterId: SITE_CLUSTER_IDS[name],
  });
  harness = new SiteAccountsHarness({ east: connect("a"), west: connect("b") }, true);
  harness.now = new Date();
  for (const site of ACCOUNT_SITES) {
    const { certificate, key } = sites.clusters[NAMES[site]].authority;
    harness.putSecret(`${site}/shop-ca`, { "tls.crt": certificate, "tls.key": key });
    harness.putSecret(`${site}/own`, { password: "the same at both sites" }, "supplied");
    for (const [kind, name, spec] of MANIFESTS) harness.apply(`${kind} ${site}/${name}`, spec);
  }
  await reconcileUntilEmpty(listUnsettled);
}, 400_000);
afterAll(() => sites.close());

test.each(["west", "east"] as const)(
  "no login is rejected when %s takes over and then rotates a password",
  async (site) => {
    await reconcileUntilEmpty(listRejectedLogins);
    await sites.switchOverTo(NAMES[site]);
    await sites.waitUntilCaughtUp(NAMES[harness.writableSite]);
    const rejected = await listRejectedLogins();
    harness.writableSite = site;
    await reconcileUntilEmpty(async () => {
      rejected.push(...(await listRejectedLogins()));
      return listUnsettled();
    });
    const previous = harness.readSecret(`${site}/generated-mysql`);
    harness.advanceHours(49);
    await reconcileUntilEmpty(() =>
      ACCOUNT_SITES.filter((one) => harness.readSecret(`${one}/generated-mysql`) === previous),
    );
    rejected.push(...(await listRejectedLogins({ withTls: true })));
    expect(rejected).toEqual([]);
  },
  300_000,
);

test("the replica cluster reports what a promotion would change, and lists the replicated accounts", async () => {
  harness.apply("MySQLUser west/generated", { grants: [{ scope: "orders.*", preset: "readOnly" }] });
  harness.apply("MySQLDatabase west/orders", { readOnly: true });
  await harness.reconcile("west");
  expect(harness.describeStatus("MySQLUser west/generated")).toMatch(
    /^DiffersFromSource: .*INSERT.* revoked/,
  );
  expect(harness.describeStatus("MySQLDatabase west/orders")).toMatch(/^DiffersFromSource: .*made read-only/);
  const readInventory = async (): Promise<unknown> => {
    const request = { clusterId: SITE_CLUSTER_IDS.b, users: [], databases: [], withInventory: true };
    const { body } = await (await sites.leader("b")).requestAgent("POST", "/v1/accounts/inspection", request);
    return (JSON.parse(body) as { inventory: unknown }).inventory;
  };
  expect(await readInventory()).toEqual({
    accounts: ["certified", "generated", "supplied"],
    databases: ["orders"],
    rejectedSecrets: [],
  });
  await (await sites.leader("a")).sql("ALTER USER app IDENTIFIED BY 'changed at the source'");
  await expect.poll(readInventory, { timeout: 20_000 }).toMatchObject({ rejectedSecrets: ["app"] });
});

test.each([
  ["has expired", "expired", "PASSWORD EXPIRE"],
  ["was then changed in SQL", "changed", "IDENTIFIED BY 'set in SQL'"],
])(
  "a promotion does not apply a replaced password if its successor %s",
  async (_, user, clause) => {
    const [from, to] =
      harness.writableSite === "east" ? (["east", "west"] as const) : (["west", "east"] as const);
    const reconcileUntil = (site: AccountSite, status: RegExp) =>
      waitUntil(`the status ${status}`, async () => {
        await harness.reconcile(site);
        return status.test(harness.describeStatus(`MySQLUser ${site}/${user}`));
      });
    const isAccepted = (password: string) =>
      acceptsLogin(sites.clusters[NAMES[to]].instances[0], user, password);
    for (const site of [from, to]) {
      harness.putSecret(`${site}/${user}-own`, { password: "first" }, user);
      harness.apply(`MySQLUser ${site}/${user}`, { password: { secretName: `${user}-own` } });
      await reconcileUntil(site, /^AsExpected/);
    }
    harness.putSecret(`${from}/${user}-own`, { password: "second" }, user);
    await waitUntil("the new password", async () => {
      await harness.reconcile(from);
      harness.advanceHours(25);
      return (await isAccepted("second")) && !(await isAccepted("first"));
    });
    await sites.switchOverTo(NAMES[to]);
    const writer = await sites.leader(NAMES[to]);
    // The former source would have corrected this at its next check.
    await writer.sql(`ALTER USER ${user} ${clause}`);
    harness.writableSite = to;
    await waitUntil("the account to be taken over", async () => {
      await harness.reconcile(to);
      const owned = `SELECT 1 FROM mysql.user WHERE User_attributes->>'$.metadata.porpoise' = '${to}/${user}'`;
      return (await writer.sql(owned)).length > 0;
    });
    expect([await isAccepted("first"), await isAccepted("second")]).toEqual([false, user === "expired"]);
    await reconcileUntil(to, /^SecretOutdated/);
    harness.putSecret(`${to}/${user}-own`, { password: "third" }, user);
    await reconcileUntil(to, /^AsExpected/);
    await waitUntil("a further password", async () => {
      await harness.reconcile(to);
      return isAccepted("third");
    });
    await sites.waitUntilCaughtUp(NAMES[from]);
  },
  300_000,
);

test("a delayed replica cluster shuts out a locked account without waiting for its delay", async () => {
  const replica = sites.clusters.b;
  await replica.putIntent({ site: { ...replica.intent.site, delayMs: 3_600_000 } });
  const [instance] = replica.instances;
  await waitUntil("the delay", async () =>
    (await instance.sql("SHOW REPLICA STATUS")).some((row) => Number(row["SQL_Delay"]) > 0),
  );
  const password = harness.readSecret("east/supplied-mysql");
  const login = { host: instance.host, port: LOOPBACK_PORTS.mysql, user: "supplied", password };
  const connect = async () =>
    (await createConnection({ ...login, ssl: { rejectUnauthorized: false } })).on("error", () => undefined);
  const session = await connect();
  await session.query("DO 1");
  harness.apply("MySQLUser east/supplied", { ...MANIFESTS[2][2], locked: true });
  await reconcileUntilEmpty(() =>
    session.query("DO 1").then(
      () => ["the session is open"],
      () => [],
    ),
  );
  await expect(connect().then((one) => one.query("DO 1"))).rejects.toThrow();
  expect(await instance.sql("SELECT account_locked locked FROM mysql.user WHERE user = 'supplied'")).toEqual([
    { locked: "N" },
  ]);
});
