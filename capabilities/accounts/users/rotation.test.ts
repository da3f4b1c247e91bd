/** Tests password rotation and the cluster's password policy, one reconcile at a time. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { SAMPLE_PRIMARY_AGENT, AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import type { Secret } from "../../../lib/kube/objects";

let harness: AccountsTestHarness;

beforeEach(() => {
  harness = new AccountsTestHarness();
});

describe("password rotation", () => {
  const isAccepted = (password: string): boolean =>
    harness.getSentHashes().some((hash) => matchesPasswordHash(hash, password));

  test("continues without waiting for a poll once MySQL accepts the next password", async () => {
    harness.applyUser("api", { rotate: "24h" });
    await harness.reconcile();
    harness.now = new Date("2026-11-22T12:00:00Z");
    expect(await harness.controller.reconcile("retail/shop")).toEqual({ requeueAfterMs: 100 });
  });

  test.each<{ what: string; due: () => void }>([
    { what: "by age", due: () => void (harness.now = new Date("2026-11-22T12:00:00Z")) },
    {
      what: "on request",
      due() {
        const stored = harness.find("MySQLUser retail/api");
        const annotations = { "porpoise.dev/rotate": "2026-11-21T12:30:00Z" };
        harness.kube.put({ ...stored, metadata: { ...stored.metadata, annotations } });
        harness.now = new Date("2026-11-21T12:30:05Z");
      },
    },
  ])("$what: MySQL accepts the next password before it is published", async ({ due }) => {
    harness.applyUser("api", { rotate: "24h" });
    await harness.reconcile();
    const former = harness.readSecret("api-mysql")["password"] ?? "";
    due();
    const seen = new Set<string>();
    for (let at = 0; at < 6; at += 1) {
      await harness.reconcile(1);
      const { password = "" } = harness.readSecret("api-mysql");
      seen.add(password);
      expect([isAccepted(former), isAccepted(password)]).toEqual([true, true]);
    }
    expect([...seen]).toEqual([former, expect.any(String)]);
    expect(harness.readSecret("api-mysql")["next-password"]).toBeUndefined();
    expect(harness.kube.all("Event").map((event) => (event as unknown as { reason: string }).reason)).toEqual(
      ["PasswordsRotated"],
    );
    harness.now = new Date(harness.now.getTime() + 23 * 3_600_000);
    await harness.reconcile();
    expect(isAccepted(former)).toBe(true);
  });

  test("with manual discard, the previous password works until the next change", async () => {
    harness.applyUser("api");
    await harness.reconcile();
    const [first = "", ask] = [
      harness.readSecret("api-mysql")["password"],
      (at: string, discard: object): void => {
        const stored = harness.find("MySQLUser retail/api");
        const annotations = { "porpoise.dev/rotate": at, ...discard };
        harness.kube.put({ ...stored, metadata: { ...stored.metadata, annotations } });
        harness.now = new Date(at);
      },
    ];
    ask("2026-11-21T12:30:00Z", { "porpoise.dev/discard": "manual" });
    await harness.reconcile(6);
    const { password: second = "" } = harness.readSecret("api-mysql");
    expect(second).not.toBe(first);
    harness.now = new Date("2027-11-21T12:30:00Z");
    await harness.reconcile(6);
    expect([isAccepted(first), isAccepted(second)]).toEqual([true, true]);
    ask("2027-11-21T13:00:00Z", {});
    await harness.reconcile(6);
    expect(harness.readSecret("api-mysql")["password"]).not.toBe(second);
    expect([isAccepted(first), isAccepted(second)]).toEqual([false, true]);
  });

  test("an edit during a rotation takes precedence over the generated password", async () => {
    harness.applyUser("api", { rotate: "24h" });
    await harness.reconcile();
    harness.now = new Date("2026-11-22T12:00:00Z");
    await harness.reconcile(1);
    const edited = harness.kube.find<Secret>("Secret retail/api-mysql")!;
    expect(harness.readSecret("api-mysql")["next-password"]).toBeDefined();
    harness.kube.put({ ...edited, data: { ...edited.data, password: btoa("edited") } });
    await harness.reconcile(4);
    expect(harness.readSecret("api-mysql")).toMatchObject({ password: "edited" });
    expect(harness.readSecret("api-mysql")["next-password"]).toBeUndefined();
    expect(isAccepted("edited")).toBe(true);
  });
});

test("applies a password edit that is concurrent with the controller's write", async () => {
  const create = harness.kube.create.bind(harness.kube);
  harness.kube.create = async (object) => {
    const stored = await create(object);
    const created = harness.kube.find<Secret>("Secret retail/api-mysql")!;
    harness.kube.put({ ...created, data: { ...created.data, password: btoa("edited") } });
    harness.controller.onChanged(harness.kube.find("Secret retail/api-mysql")!);
    return stored;
  };
  harness.applyUser("api");
  await harness.reconcile(4);
  expect(harness.readSecret("api-mysql")).toMatchObject({ password: "edited" });
  expect(harness.getSentHashes().some((hash) => matchesPasswordHash(hash, "edited"))).toBe(true);
});

describe("the cluster's password policy", () => {
  const cluster = (passwords: MySQLClusterSpec["passwords"]): void =>
    harness.kube.put(
      buildSampleCluster({ passwords }, { annotations: { "porpoise.dev/initialised": "true" } }),
    );

  test("rotates generated passwords before their lifetime ends", async () => {
    cluster({ rotate: "90d", length: 30, policy: { lifetime: "30d" } });
    harness.applyUser("api");
    await harness.reconcile();
    const former = harness.readSecret("api-mysql")["password"];
    expect(former).toHaveLength(30);
    harness.now = new Date("2026-12-21T11:59:00Z");
    await harness.reconcile(4);
    expect(harness.readSecret("api-mysql")["password"]).toBe(former);
    harness.now = new Date("2026-12-21T12:00:01Z");
    await harness.reconcile(4);
    expect(harness.readSecret("api-mysql")["password"]).not.toBe(former);
  });

  test("rejects a new password that is too short but keeps an existing one", async () => {
    harness.applyUser("api");
    await harness.reconcile();
    const edit = (password: string): void => {
      const stored = harness.kube.find<Secret>("Secret retail/api-mysql")!;
      harness.kube.put({ ...stored, data: { ...stored.data, password: btoa(password) } });
    };
    edit("eleven char");
    await harness.reconcile(4);
    expect(harness.readSecret("api-mysql")["uri"]).toContain("eleven%20char");
    cluster({ policy: { minLength: 12 } });
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toContain("Ready");
    edit("another one");
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: The password in Secret api-mysql is too short. Set one with at least 12 characters, as the cluster's spec.passwords.policy.minLength requires.",
    );
  });

  test("ends the previous password's overlap although the next edit is too short", async () => {
    const edit = async (password: string): Promise<void> => {
      harness.kube.update(harness.kube.find<Secret>("Secret retail/api-mysql")!, {
        data: { password: btoa(password) },
      });
      await harness.reconcile(4);
    };
    cluster({ policy: { minLength: 12 } });
    harness.applyUser("api");
    await harness.reconcile();
    await edit("a long enough password");
    await edit("short");
    harness.now = new Date(harness.now.getTime() + 25 * 3_600_000);
    await harness.reconcile();
    expect(
      harness.getSentHashes().map((hash) => matchesPasswordHash(hash, "a long enough password")),
    ).toEqual([true]);
    expect(harness.describeStatus("MySQLUser retail/api")).toContain("too short");
  });

  test("is sent to the primary even when no account is declared", async () => {
    const access = { leader: SAMPLE_PRIMARY_AGENT, caBundle: "CA", host: "shop", port: 3306 };
    harness.controller.clusterRegistry.update("retail/shop", { ...access, policy: { failedLogins: 3 } });
    await harness.reconcile();
    expect(harness.agents.desiredAccounts).toMatchObject({ users: [], policy: { failedLogins: 3 } });
  });
});
