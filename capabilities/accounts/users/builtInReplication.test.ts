/** The application's login at a remote replica cluster. test/process/long/disasterRecovery has the agents' part. */
import { beforeEach, describe, expect, test } from "vitest";
import { deriveLoginKey } from "../../../api/mysql/linkAccount";
import { computeLoginFingerprint } from "../../../api/mysql/loginFingerprint";
import { hashMysqlPassword, matchesPasswordHash } from "../../../api/mysql/passwordHash";
import type { InspectedLogin } from "../../../api/wire/accountsInspection";
import type { DesiredAccounts } from "../../../api/wire/users";
import { buildSampleMemberStatus } from "../../../test/kit/controller/fakes";
import { SiteController } from "../../../test/kit/controller/siteController";
import { TEST_MYSQL_ACCOUNTS } from "../../../test/kit/process/podSetup";
import { sealSecret } from "./sealedLogin";

const { app, root, system } = TEST_MYSQL_ACCOUNTS;
const rootLogin = { secret: "root", hashes: [hashMysqlPassword(root.password)] } as const;

let site: SiteController;
let phase: "follows" | "writes";
let replicated: InspectedLogin | undefined;
let sent: DesiredAccounts | undefined;
let hours: number;

function changeAtSource(password: string, { sealed = password, isNewer = false } = {}): void {
  const hashes = [hashMysqlPassword(password)];
  const values = { ...app, password: sealed, host: "elsewhere" };
  const shared = {
    sealed: sealSecret(deriveLoginKey(system.password) ?? "", "app", values),
    hashes,
    isNewer,
  };
  replicated = { secret: "app", hashes, shared };
}

async function settle(): Promise<void> {
  for (let round = 0; round < 3; round++) await site.reconcile();
}

async function promote(): Promise<void> {
  phase = "writes";
  site.applyCluster({ replicaOf: undefined });
  site.restart();
  await settle();
}

const isConfirmed = (password: string): boolean =>
  sent?.secrets?.some(({ fingerprint }) => fingerprint === computeLoginFingerprint({ ...app, password })) ===
  true;

const isSent = (password: string): boolean =>
  sent?.logins?.some(({ hashes }) => hashes.some((hash) => matchesPasswordHash(hash, password))) === true;

beforeEach(() => {
  [phase, sent, hours] = ["follows", undefined, 0];
  const report = { isComplete: false, users: [], databases: [] };
  site = new SiteController({
    clusterId: "west",
    peerId: "east",
    now: () => new Date(Date.parse("2026-11-21T12:00:00Z") + hours * 3_600_000),
    readLeader: async () =>
      buildSampleMemberStatus("shop-0", {
        site: { phase, epoch: 1, writer: "any" },
      }),
    agents: {
      accounts: async () => report,
      putPasswords: async () => ({ since: "", known: 0 }),
      async putAccounts(_address, _credentials, desired) {
        sent = desired;
        return report;
      },
      async inspectAccounts() {
        if (!replicated) throw new Error("timed out");
        return { isWritable: phase === "writes", users: [], databases: [], logins: [replicated, rootLogin] };
      },
    },
  });
  changeAtSource(app.password);
});

describe("a Secret that Porpoise manages", () => {
  test("takes the source's password and nothing else, also if it was already outdated when first seen", async () => {
    changeAtSource("second");
    await settle();
    expect(site.readSecret("shop-app", "uri")).toMatch(/^mysql:\/\/app:second@shop/);
    expect(site.readSecret("shop-app", "host")).not.toBe("elsewhere");
  });

  test("is not confirmed to a promoted primary until the last replicated password has been read", async () => {
    await settle();
    replicated = undefined;
    await promote();
    expect(sent?.secrets).toBeUndefined();
    changeAtSource("second");
    await settle();
    expect([app.password, "second"].map(isConfirmed)).toEqual([false, true]);
  });

  test("gets an edit that the source had sealed but not yet applied", async () => {
    changeAtSource(app.password, { sealed: "second", isNewer: true });
    await settle();
    await promote();
    expect([app.password, "second"].map(isConfirmed)).toEqual([false, true]);
  });

  test("gets a new password if the source's is unknown, and the source's lasts for the overlap", async () => {
    await settle();
    changeAtSource("unsealed", { sealed: app.password });
    await promote();
    const generated = site.readSecret("shop-app");
    expect([app.password, generated].map(isConfirmed)).toEqual([false, true]);
    expect([app.password, "unsealed", generated].map(isSent)).toEqual([false, true, true]);
    hours = 25;
    await settle();
    expect(["unsealed", generated].map(isSent)).toEqual([false, true]);
  });

  test("keeps an edit that is made right after the promotion", async () => {
    await settle();
    site.editSecret("shop-app", { password: "edited" });
    await promote();
    expect(isConfirmed("edited")).toBe(true);
  });

  test("does not bring back a password from its own rotation record", async () => {
    const record = { hashes: [hashMysqlPassword("ancient")], changedAt: "2026-11-01T00:00:00Z" };
    site.editSecret("shop-app", { "password-hashes": JSON.stringify(record) });
    changeAtSource("second");
    await settle();
    await promote();
    expect([isSent("ancient"), isConfirmed("second")]).toEqual([false, true]);
  });
});

describe("a user-managed Secret", () => {
  beforeEach(async () => {
    site.putSecret("shop-app", app, {});
    await settle();
    changeAtSource("second");
    await settle();
  });

  test.each(["second", "third"])(
    "is reported and not applied until it is changed to %s",
    async (password) => {
      await promote();
      expect(site.readSecret("shop-app")).toBe(app.password);
      expect(site.observed.accounts?.outdatedSecrets).toEqual(["shop-app"]);
      expect(sent?.secrets?.map(({ secret }) => secret)).toEqual(["root"]);
      site.editSecret("shop-app", { password });
      await settle();
      expect([site.observed.accounts?.outdatedSecrets, isConfirmed(password)]).toEqual([[], true]);
    },
  );

  test("is applied if it was changed after the source's last change", async () => {
    site.editSecret("shop-app", { password: "third" });
    await settle();
    await promote();
    expect(isConfirmed("third")).toBe(true);
  });
});

describe("a user-managed system Secret", () => {
  const applySystemSecret = (): void =>
    site.putSecret("shop-system", { ...system, "repl-password": system.password }, {});
  beforeEach(applySystemSecret);

  test("is not changed", async () => {
    const { data } = site.findSecret("shop-system");
    await settle();
    await promote();
    expect(site.findSecret("shop-system").data).toEqual(data);
  });

  test("can be applied again without bringing back a replaced password", async () => {
    site.putSecret("shop-app", app, {});
    changeAtSource("second");
    await settle();
    await promote();
    applySystemSecret();
    await settle();
    expect(sent?.secrets?.map(({ secret }) => secret)).toEqual(["root"]);
  });

  test("provides the key that shares the passwords with the other site", async () => {
    phase = "writes";
    await settle();
    expect(sent?.secrets?.map(({ sealed }) => sealed)).toEqual([expect.any(String), expect.any(String)]);
  });

  test("does not lead to a change of another application's Secret", async () => {
    site.putSecret("shop-replicated-logins", { theirs: "value" }, {});
    await expect(site.reconcile()).rejects.toThrow(/shop-replicated-logins does not belong/);
  });
});
