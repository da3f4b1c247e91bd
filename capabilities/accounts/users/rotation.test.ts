/** Tests password rotation and the cluster's password policy, one reconcile at a time. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { SAMPLE_PRIMARY_AGENT, AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import type { Secret } from "../../../lib/kube/objects";

let w: AccountsTestHarness;

beforeEach(() => {
  w = new AccountsTestHarness();
});

describe("password rotation", () => {
  const isAccepted = (password: string): boolean =>
    w.getSentHashes().some((hash) => matchesPasswordHash(hash, password));

  test.each<{ what: string; due: () => void }>([
    { what: "by age", due: () => void (w.now = new Date("2026-11-22T12:00:00Z")) },
    {
      what: "on request",
      due() {
        const stored = w.find("MySQLUser retail/api");
        const annotations = { "porpoise.dev/rotate": "2026-11-21T12:30:00Z" };
        w.kube.put({ ...stored, metadata: { ...stored.metadata, annotations } });
        w.now = new Date("2026-11-21T12:30:05Z");
      },
    },
  ])("$what: MySQL accepts the next password before it is published", async ({ due }) => {
    w.applyUser("api", { rotate: "24h" });
    await w.reconcile();
    const former = w.readSecret("api-mysql")["password"] ?? "";
    due();
    const seen = new Set<string>();
    for (let at = 0; at < 6; at += 1) {
      await w.reconcile(1);
      const { password = "" } = w.readSecret("api-mysql");
      seen.add(password);
      expect([isAccepted(former), isAccepted(password)]).toEqual([true, true]);
    }
    expect([...seen]).toEqual([former, expect.any(String)]);
    expect(w.readSecret("api-mysql")["next-password"]).toBeUndefined();
    expect(w.kube.all("Event").map((event) => (event as unknown as { reason: string }).reason)).toEqual([
      "PasswordsRotated",
    ]);
    w.now = new Date(w.now.getTime() + 23 * 3_600_000);
    await w.reconcile();
    expect(isAccepted(former)).toBe(true);
  });

  test("with manual discard, the previous password works until the next change", async () => {
    w.applyUser("api");
    await w.reconcile();
    const [first = "", ask] = [
      w.readSecret("api-mysql")["password"],
      (at: string, discard: object): void => {
        const stored = w.find("MySQLUser retail/api");
        const annotations = { "porpoise.dev/rotate": at, ...discard };
        w.kube.put({ ...stored, metadata: { ...stored.metadata, annotations } });
        w.now = new Date(at);
      },
    ];
    ask("2026-11-21T12:30:00Z", { "porpoise.dev/discard": "manual" });
    await w.reconcile(6);
    const { password: second = "" } = w.readSecret("api-mysql");
    expect(second).not.toBe(first);
    w.now = new Date("2027-11-21T12:30:00Z");
    await w.reconcile(6);
    expect([isAccepted(first), isAccepted(second)]).toEqual([true, true]);
    ask("2027-11-21T13:00:00Z", {});
    await w.reconcile(6);
    expect(w.readSecret("api-mysql")["password"]).not.toBe(second);
    expect([isAccepted(first), isAccepted(second)]).toEqual([false, true]);
  });

  test("an edit during a rotation takes precedence over the generated password", async () => {
    w.applyUser("api", { rotate: "24h" });
    await w.reconcile();
    w.now = new Date("2026-11-22T12:00:00Z");
    await w.reconcile(1);
    const edited = w.kube.find<Secret>("Secret retail/api-mysql")!;
    expect(w.readSecret("api-mysql")["next-password"]).toBeDefined();
    w.kube.put({ ...edited, data: { ...edited.data, password: btoa("edited") } } as Secret);
    await w.reconcile(4);
    expect(w.readSecret("api-mysql")).toMatchObject({ password: "edited" });
    expect(w.readSecret("api-mysql")["next-password"]).toBeUndefined();
    expect(isAccepted("edited")).toBe(true);
  });
});

test("applies a password edit that is concurrent with the controller's write", async () => {
  const create = w.kube.create.bind(w.kube);
  w.kube.create = async (object) => {
    const stored = await create(object);
    const made = w.kube.find<Secret>("Secret retail/api-mysql")!;
    w.kube.put({ ...made, data: { ...made.data, password: btoa("edited") } } as Secret);
    w.controller.note(w.kube.find("Secret retail/api-mysql")!);
    return stored;
  };
  w.applyUser("api");
  await w.reconcile(4);
  expect(w.readSecret("api-mysql")).toMatchObject({ password: "edited" });
  expect(w.getSentHashes().some((hash) => matchesPasswordHash(hash, "edited"))).toBe(true);
});

describe("the cluster's password policy", () => {
  const cluster = (passwords: MySQLClusterSpec["passwords"]): void =>
    w.kube.put(buildSampleCluster({ passwords }, { annotations: { "porpoise.dev/initialised": "true" } }));

  test("rotates generated passwords before their lifetime ends", async () => {
    cluster({ rotate: "90d", length: 30, policy: { lifetime: "30d" } });
    w.applyUser("api");
    await w.reconcile();
    const former = w.readSecret("api-mysql")["password"];
    expect(former).toHaveLength(30);
    w.now = new Date("2026-12-21T11:59:00Z");
    await w.reconcile(4);
    expect(w.readSecret("api-mysql")["password"]).toBe(former);
    w.now = new Date("2026-12-21T12:00:01Z");
    await w.reconcile(4);
    expect(w.readSecret("api-mysql")["password"]).not.toBe(former);
  });

  test("rejects a new password that is too short but keeps an existing one", async () => {
    w.applyUser("api");
    await w.reconcile();
    const edit = (password: string): void => {
      const stored = w.kube.find<Secret>("Secret retail/api-mysql")!;
      w.kube.put({ ...stored, data: { ...stored.data, password: btoa(password) } } as Secret);
    };
    edit("eleven char");
    await w.reconcile(4);
    expect(w.readSecret("api-mysql")["uri"]).toContain("eleven%20char");
    cluster({ policy: { minLength: 12 } });
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toContain("Ready");
    edit("another one");
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: The password in Secret api-mysql is too short. Set one with at least 12 characters, as the cluster's spec.passwords.policy.minLength requires.",
    );
  });

  test("is sent to the primary even when no account is declared", async () => {
    const place = { leader: SAMPLE_PRIMARY_AGENT, authority: "CA", host: "shop", port: 3306 };
    w.controller.places.update("retail/shop", { ...place, policy: { failedLogins: 3 } });
    await w.reconcile();
    expect(w.agents.wantedAccounts).toMatchObject({ users: [], policy: { failedLogins: 3 } });
  });
});
