/** The same MySQLUsers at two sites. Both sites see one simulated set of accounts, as if replication were instant. */
import { beforeEach, describe, expect, test } from "vitest";
import { isOwnedBy } from "../../../agent/accounts/users/ownership";
import { hashMysqlPassword, matchesPasswordHash } from "../../../api/mysql/passwordHash";
import type { DesiredUser } from "../../../api/wire/users";
import { toObjectRef } from "../../../lib/kube/objects";
import { validateUser } from "../../../webhooks/mysqluser/admission";
import { buildRemoteClusterRef } from "../../kit/controller/remoteSites";
import {
  ACCOUNT_SITES,
  SiteAccountsHarness,
  type AccountSite,
  type SiteAgents,
} from "../../kit/controller/siteAccountsHarness";

let harness: SiteAccountsHarness;
let inspectionError: Error | undefined;
const mysql = new Map<string, DesiredUser>();

const simulateAgent = (site: AccountSite): SiteAgents => ({
  accounts: async () => ({ isComplete: false, users: [], databases: [] }),
  putPasswords: async () => ({ since: "", known: 0 }),
  async putAccounts(_address, _credentials, { users, usersWithoutPassword = [], handover }) {
    if (site !== harness.writableSite) throw new Error("not writable");
    const states = [...users, ...usersWithoutPassword].map((user) => {
      const found = mysql.get(user.name);
      const hashes = user.hashes.length > 0 ? user.hashes : found?.hashes;
      if (found && !user.adopt && !isOwnedBy(found.owner, user, handover))
        return { owner: user.owner, state: "refused" } as const;
      if (user.present && hashes) mysql.set(user.name, { sealedLogin: found?.sealedLogin, ...user, hashes });
      else mysql.delete(user.name);
      return { owner: user.owner, state: user.present ? "applied" : "absent" } as const;
    });
    return { isComplete: true, users: states, databases: [] };
  },
  async inspectAccounts(_address, _credentials, request) {
    if (inspectionError) throw inspectionError;
    const users = request.users.flatMap(({ name, owner, locked }) => {
      const found = mysql.get(name);
      const addsAccess = (found?.locked === true && !locked) || undefined;
      return found ? [{ ...found, owner, recordedOwner: found.owner, addsAccess }] : [];
    });
    return { isWritable: site === harness.writableSite, users, databases: [] };
  },
});

function createSites(isRemote: boolean): void {
  mysql.clear();
  inspectionError = undefined;
  harness = new SiteAccountsHarness(
    {
      east: { agents: simulateAgent("east"), clusterId: "e" },
      west: { agents: simulateAgent("west"), clusterId: "w" },
    },
    isRemote,
  );
}

const isAccepted = (password: string) =>
  mysql.get("api")?.hashes.some((hash) => matchesPasswordHash(hash, password));

async function settle(sites: readonly AccountSite[] = ACCOUNT_SITES): Promise<void> {
  for (let round = 0; round < 4; round++) for (const site of sites) await harness.reconcile(site);
}

async function applyAtBothSites(spec: object = {}): Promise<void> {
  for (const site of ACCOUNT_SITES) harness.apply(`MySQLUser ${site}/api`, spec);
  await settle();
}

async function promote(site: AccountSite, running?: readonly AccountSite[]): Promise<void> {
  harness.writableSite = site;
  harness.restartController();
  await settle(running);
}

describe.each([
  ["in one Kubernetes cluster", false],
  ["in two Kubernetes clusters", true],
])("sites %s", (_, isRemote) => {
  beforeEach(() => createSites(isRemote));

  test("share a generated password through rotations, a promotion and a failback", async () => {
    await applyAtBothSites({ rotate: "48h" });
    for (const site of ["west", "east"] as const) {
      const { hashes } = mysql.get("api")!;
      await promote(site);
      expect(mysql.get("api")).toMatchObject({ owner: `${site}/api`, hashes });
      expect(harness.find(`MySQLUser ${site}/api`)?.status).not.toHaveProperty("counterpart");
      const previous = harness.readSecret(`${site}/api-mysql`);
      harness.advanceHours(49);
      await settle();
      const current = harness.readSecret("east/api-mysql");
      expect(current).not.toBe(previous);
      expect(harness.readSecret("west/api-mysql")).toBe(current);
      expect([previous, current].map(isAccepted)).toEqual([true, true]);
      for (const one of ACCOUNT_SITES)
        expect(harness.describeStatus(`MySQLUser ${one}/api`)).toMatch(/^AsExpected/);
    }
  });

  test("keep a password that was rotated just before the promotion, even if the first inspection fails", async () => {
    await applyAtBothSites({ rotate: "48h" });
    harness.advanceHours(49);
    await settle(["east"]);
    const { hashes } = mysql.get("api")!;
    inspectionError = new Error("timed out");
    await promote("west", ["west"]);
    inspectionError = undefined;
    await settle(["west"]);
    expect(mysql.get("api")).toMatchObject({ owner: "west/api", hashes });
    expect(harness.readSecret("west/api-mysql")).toBe(harness.readSecret("east/api-mysql"));
  });

  test("hand the account over after the source has been deleted", async () => {
    await applyAtBothSites();
    const { hashes } = mysql.get("api")!;
    await harness.kube.delete(buildRemoteClusterRef("east"));
    await promote("west", ["west"]);
    expect(mysql.get("api")).toMatchObject({ owner: "west/api", hashes });
  });

  test("never share a supplied password, report a difference, and overlap the two after a promotion", async () => {
    for (const site of ACCOUNT_SITES) harness.putSecret(`${site}/own`, { password: "first" }, "api");
    await applyAtBothSites({ password: { secretName: "own" } });
    expect(harness.describeStatus("MySQLUser west/api")).toMatch(/^AsExpected/);
    expect(mysql.get("api")?.sealedLogin).toBeUndefined();
    harness.putSecret("west/own", { password: "second" }, "api");
    await settle();
    expect(harness.describeStatus("MySQLUser west/api")).toMatch(
      /^DiffersFromSource: The password in Secret own/,
    );
    expect(harness.readSecret("west/api-mysql")).toBe("first");
    await promote("west");
    expect(["first", "second"].map(isAccepted)).toEqual([true, true]);
    expect(harness.describeStatus("MySQLUser east/api")).toMatch(/^DiffersFromSource/);
    harness.advanceHours(25);
    await settle();
    expect(["first", "second"].map(isAccepted)).toEqual([false, true]);
  });

  test.each(["second", "third"])(
    "do not bring back a supplied password that the source replaced, and accept %s afterwards",
    async (next) => {
      for (const site of ACCOUNT_SITES) harness.putSecret(`${site}/own`, { password: "first" }, "api");
      await applyAtBothSites({ password: { secretName: "own" } });
      harness.putSecret("east/own", { password: "second" }, "api");
      await settle();
      await promote("west", ["west"]);
      expect(harness.describeStatus("MySQLUser west/api")).toMatch(/^SecretOutdated/);
      harness.advanceHours(25);
      await settle(["west"]);
      expect(["first", "second"].map(isAccepted)).toEqual([false, true]);
      harness.putSecret("west/own", { password: next }, "api");
      await settle(["west"]);
      expect(["first", next].map(isAccepted)).toEqual([false, true]);
      expect(harness.readSecret("west/api-mysql")).toBe(next);
      expect(harness.describeStatus("MySQLUser west/api")).toMatch(/^AsExpected/);
    },
  );

  test("do not bring back a generated password whose successor was not shared", async () => {
    await applyAtBothSites();
    const replaced = harness.readSecret("west/api-mysql");
    mysql.set("api", { ...mysql.get("api")!, hashes: [hashMysqlPassword("unshared")] });
    await promote("west", ["west"]);
    expect([replaced, "unshared", harness.readSecret("west/api-mysql")].map(isAccepted)).toEqual([
      false,
      true,
      true,
    ]);
  });
});

describe("a resource of the replica cluster", () => {
  beforeEach(() => createSites(false));

  test("publishes no password of its own while the source's may still arrive", async () => {
    harness.apply("MySQLUser west/api");
    await settle();
    expect(harness.readSecret("west/api-mysql")).toBe("");
    harness.advanceHours(1);
    await settle();
    const password = harness.readSecret("west/api-mysql");
    await promote("west");
    expect(isAccepted(password)).toBe(true);
  });

  test("is deleted at once and drops nothing, not even after a promotion", async () => {
    await applyAtBothSites();
    harness.delete("MySQLUser west/api");
    await harness.reconcile("west");
    const stored = harness.find("MySQLUser west/api");
    expect(stored?.metadata.finalizers ?? []).toEqual([]);
    if (stored) await harness.kube.delete(toObjectRef(stored));
    await promote("west");
    expect(isAccepted(harness.readSecret("east/api-mysql"))).toBe(true);
  });

  test("reports that the source has not created its account", async () => {
    harness.apply("MySQLUser west/api");
    await settle();
    expect(harness.describeStatus("MySQLUser west/api")).toMatch(
      /^NotReplicated: .* a promotion would create it/,
    );
  });

  test.each([
    ["dropped", { ensure: "absent" }],
    ["locked", { locked: true }],
  ])(
    "gets no access in a promotion if the source has %s its account, until its spec changes",
    async (_, spec) => {
      const grants = [{ scope: "orders.*", preset: "readOnly", grantOption: false }];
      await applyAtBothSites({ grants });
      harness.apply("MySQLUser east/api", spec);
      await settle();
      expect(harness.describeStatus("MySQLUser west/api")).toMatch(/^DiffersFromSource: .* would lock it/);
      await promote("west", ["west"]);
      expect(mysql.get("api")).toMatchObject({ owner: "west/api", locked: true, grants: [] });
      expect(harness.describeStatus("MySQLUser west/api")).toMatch(/^SpecOutdated/);
      harness.kube.put({
        ...harness.find("MySQLUser west/api")!,
        spec: { cluster: "shop", grants, hosts: ["%"] },
      });
      await settle(["west"]);
      expect(mysql.get("api")).toMatchObject({ locked: false, grants });
      expect(harness.find("MySQLUser west/api")?.status).not.toHaveProperty("outdatedGeneration");
    },
  );
});

describe("a MySQLUser whose account was dropped before this site could record its counterpart", () => {
  const spec = { password: { secretName: "own" } };

  beforeEach(async () => {
    createSites(false);
    for (const site of ACCOUNT_SITES) harness.putSecret(`${site}/own`, { password: "first" }, "api");
    await applyAtBothSites(spec);
  });

  async function dropUnderEarlierRelease(): Promise<void> {
    harness.apply("MySQLUser east/api", { ensure: "absent" });
    await settle(["east"]);
    const stored = harness.find("MySQLUser west/api")!;
    const { counterpart: _, ...status } = stored.status ?? {};
    harness.kube.put({ ...stored, status });
    await settle();
  }

  test("is locked by a promotion if 0.7.0 has already removed the counterpart from its status", async () => {
    await dropUnderEarlierRelease();
    expect(harness.describeStatus("MySQLUser west/api")).toMatch(/^DiffersFromSource: .* would lock it/);
    await promote("west", ["west"]);
    expect(mysql.get("api")).toMatchObject({ locked: true });
  });

  test("is created by a promotion once its spec has changed", async () => {
    await dropUnderEarlierRelease();
    const stored = harness.find("MySQLUser west/api")!;
    harness.kube.put({ ...stored, spec: { cluster: "shop", ...spec, hosts: ["%"] } });
    await settle();
    await promote("west", ["west"]);
    expect(mysql.get("api")).toMatchObject({ locked: false });
    expect(harness.find("MySQLUser west/api")?.status).not.toHaveProperty("notAtSource");
  });

  test("is locked by a failback if the other site dropped it while this one was down", async () => {
    const stored = harness.find("MySQLUser east/api")!;
    harness.kube.putStatus(stored, { ...stored.status, hosts: ["%"] });
    await promote("west", ["west"]);
    harness.apply("MySQLUser west/api", { ensure: "absent" });
    await settle(["west"]);
    await settle();
    await promote("east", ["east"]);
    expect(mysql.get("api")).toMatchObject({ locked: true });
  });
});

test("a promotion creates a MySQLUser of the replica cluster alone, even if its first inspection failed", async () => {
  createSites(false);
  inspectionError = new Error("timed out");
  harness.apply("MySQLUser west/api");
  await settle();
  inspectionError = undefined;
  await settle();
  await promote("west");
  expect(mysql.get("api")).toMatchObject({ locked: false });
});

describe("a MySQLUser that the replica cluster does not accept", () => {
  const grants = [{ scope: "orders.*", preset: "readOnly", grantOption: false }];
  const spec = { grants, hosts: ["10.1.%"], password: { secretName: "own" } };

  async function declareRejected(): Promise<void> {
    createSites(false);
    Object.assign(harness.validators, { user: validateUser });
    harness.applyCluster("west", { proxy: { type: "haproxy" } });
    for (const site of ACCOUNT_SITES) harness.putSecret(`${site}/own`, { password: "first" }, "api");
    await applyAtBothSites(spec);
    expect(harness.describeStatus("MySQLUser west/api")).toMatch(/^Refused: spec.hosts/);
  }

  test("is locked after a promotion until the proxy is removed, and can still lose its password", async () => {
    await declareRejected();
    await promote("west", ["west"]);
    expect(mysql.get("api")).toMatchObject({ owner: "west/api", locked: true, grants });
    expect(isAccepted("first")).toBe(true);
    harness.putSecret("west/own", { password: "second" }, "api");
    await settle(["west"]);
    harness.advanceHours(25);
    await settle(["west"]);
    expect(["first", "second"].map(isAccepted)).toEqual([false, true]);
    harness.applyCluster("west");
    await settle(["west"]);
    expect(mysql.get("api")).toMatchObject({ locked: false, grants });
  });

  test("restores neither the access nor the password that the source withdrew", async () => {
    await declareRejected();
    harness.putSecret("east/own", { password: "second" }, "api");
    harness.apply("MySQLUser east/api", { ...spec, locked: true });
    await settle();
    await promote("west", ["west"]);
    harness.advanceHours(25);
    await settle(["west"]);
    expect(mysql.get("api")).toMatchObject({ owner: "west/api", locked: true, grants: [] });
    expect(["first", "second"].map(isAccepted)).toEqual([false, true]);
  });

  test("is compared once its namespace is listed, even after the promotion", async () => {
    createSites(true);
    harness.applyCluster("east", { allowedNamespaces: ["a"] });
    harness.putSecret("a/own", { password: "second" }, "api");
    harness.apply("MySQLUser a/api", { password: spec.password, clusterNamespace: "east" });
    await settle();
    // The other Kubernetes cluster has an older version of the same objects.
    for (const key of ["MySQLUser a/api", "Secret a/api-mysql"])
      await harness.kube.delete(
        toObjectRef(harness.kube.update(harness.kube.find(key)!, { metadata: { finalizers: [] } })),
      );
    harness.restartController();
    harness.putSecret("a/own", { password: "first" }, "api");
    harness.apply("MySQLUser a/api", { ...spec, clusterNamespace: "west" });
    await settle(["west"]);
    expect(JSON.stringify(harness.find("MySQLUser a/api")?.status)).not.toContain("db:3306");
    await promote("west", ["west"]);
    expect(mysql.get("api")).toMatchObject({ locked: true, grants: [] });
    harness.applyCluster("west", { allowedNamespaces: ["a"] });
    await settle(["west"]);
    expect(mysql.get("api")).toMatchObject({ locked: true, grants: [] });
    expect(isAccepted("first")).toBe(false);
    expect(harness.describeStatus("MySQLUser a/api")).toMatch(/^S\w+Outdated/);
  });
});

describe("tenants", () => {
  async function declare(isRemote: boolean, atSource: string, atReplica: string): Promise<void> {
    createSites(isRemote);
    harness.applyCluster("east", { allowedNamespaces: ["a", "b"], trustedNamespaces: ["west", "ops-east"] });
    harness.applyCluster("west", {
      allowedNamespaces: ["a", "b", "east", "ops-east"],
      trustedNamespaces: ["ops-west"],
    });
    harness.apply(`MySQLUser ${atSource}`, { name: "api", clusterNamespace: "east" });
    harness.apply(`MySQLUser ${atReplica}`, { name: "api", clusterNamespace: "west" });
    harness.advanceHours(1);
    await settle();
  }

  test.each([
    ["a/api", "a/standby", true],
    ["east/blue-exporter", "west/green-exporter", true],
    ["ops-east/api", "ops-west/api", true],
    ["a/api", "b/api", false],
    ["east/api", "b/api", false],
    ["a/api", "west/api", false],
  ])("the password and account of %s pass to %s: %s", async (atSource, atReplica, passes) => {
    await declare(false, atSource, atReplica);
    expect(isAccepted(harness.readSecret(`${atReplica}-mysql`))).toBe(passes);
    expect(
      harness.readSecret(`${atReplica}-mysql`, "password-hashes").includes(mysql.get("api")!.hashes[0]),
    ).toBe(passes);
    await promote("west");
    expect(mysql.get("api")?.owner).toBe(passes ? atReplica : atSource);
  });

  test("a tenant learns nothing from a trusted namespace of the same name in another Kubernetes cluster", async () => {
    await declare(true, "east/api", "east/standby");
    expect(isAccepted(harness.readSecret("east/standby-mysql"))).toBe(false);
    expect(harness.readSecret("east/standby-mysql", "password-hashes")).not.toContain(
      mysql.get("api")!.hashes[0],
    );
  });

  test.each([undefined, "a/shop"])(
    "a status that names another tenant gains nothing (source %s)",
    async (replicatedFrom) => {
      await declare(false, "a/api", "b/api");
      await promote("west");
      harness.kube.putStatus(harness.find("MySQLUser b/api")!, { counterpart: "a/api", replicatedFrom });
      await settle();
      expect(mysql.get("api")?.owner).toBe("a/api");
    },
  );

  test("a sealed login does not open for another recorded owner", async () => {
    await declare(false, "a/api", "b/api");
    mysql.set("api", { ...mysql.get("api")!, owner: "b/api" });
    await settle(["west"]);
    expect(isAccepted(harness.readSecret("b/api-mysql"))).toBe(false);
  });

  test("no password is shared after the source has withdrawn its consent", async () => {
    createSites(false);
    harness.applyCluster("east", { trustedNamespaces: [] });
    await applyAtBothSites();
    expect(harness.readSecret("west/api-mysql")).toBe("");
  });
});

describe("a withdrawn password at two sites", () => {
  let leaked: string;
  const reportCompromise = async (site: AccountSite): Promise<void> => {
    const annotations = { "porpoise.dev/compromised": "2026-11-21T12:30:00Z" };
    harness.kube.update(harness.find(`MySQLUser ${site}/api`)!, { metadata: { annotations } });
    await settle();
  };

  beforeEach(async () => {
    createSites(false);
    await applyAtBothSites();
    leaked = harness.readSecret("west/api-mysql");
    harness.advanceHours(1);
  });

  test("does not return with a promotion if only the source has dropped the account", async () => {
    harness.apply("MySQLUser east/api", { ensure: "absent" });
    await settle();
    await promote("west", ["west"]);
    expect([isAccepted(leaked), isAccepted(harness.readSecret("west/api-mysql"))]).toEqual([false, true]);
  });

  test("is replaced by the source alone, and not again by a promotion", async () => {
    await reportCompromise("west");
    expect(harness.describeStatus("MySQLUser west/api")).toContain("Report it in east/shop too.");
    await reportCompromise("east");
    const password = harness.readSecret("east/api-mysql");
    await promote("west");
    expect(harness.readSecret("west/api-mysql")).toBe(password);
    expect([isAccepted(leaked), isAccepted(password)]).toEqual([false, true]);
  });
});
