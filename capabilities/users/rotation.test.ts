/** Tests password rotation and the cluster's password policy, one reconcile at a time. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { isHashOf } from "../../api/mysql/passwordHash";
import { sample } from "../../testkit/controller/fakes";
import { LEADER, PlayedAccounts } from "../../testkit/controller/playedAccounts";
import type { Secret } from "../../kube/objects";

let w: PlayedAccounts;

beforeEach(() => {
  w = new PlayedAccounts();
});

describe("password rotation", () => {
  const isLetIn = (password: string): boolean => w.hashes().some((hash) => isHashOf(hash, password));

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
    w.user("api", { rotate: "24h" });
    await w.look();
    const former = w.secret("api-mysql")["password"] ?? "";
    due();
    const seen = new Set<string>();
    for (let at = 0; at < 6; at += 1) {
      await w.look(1);
      const { password = "" } = w.secret("api-mysql");
      seen.add(password);
      expect([isLetIn(former), isLetIn(password)]).toEqual([true, true]);
    }
    expect([...seen]).toEqual([former, expect.any(String)]);
    expect(w.secret("api-mysql")["next-password"]).toBeUndefined();
    expect(w.kube.all("Event").map((event) => (event as unknown as { reason: string }).reason)).toEqual([
      "PasswordsRotated",
    ]);
    w.now = new Date(w.now.getTime() + 23 * 3_600_000);
    await w.look();
    expect(isLetIn(former)).toBe(true);
  });

  test("with manual discard, the previous password works until the next change", async () => {
    w.user("api");
    await w.look();
    const [first = "", ask] = [
      w.secret("api-mysql")["password"],
      (at: string, discard: object): void => {
        const stored = w.find("MySQLUser retail/api");
        const annotations = { "porpoise.dev/rotate": at, ...discard };
        w.kube.put({ ...stored, metadata: { ...stored.metadata, annotations } });
        w.now = new Date(at);
      },
    ];
    ask("2026-11-21T12:30:00Z", { "porpoise.dev/discard": "manual" });
    await w.look(6);
    const { password: second = "" } = w.secret("api-mysql");
    expect(second).not.toBe(first);
    w.now = new Date("2027-11-21T12:30:00Z");
    await w.look(6);
    expect([isLetIn(first), isLetIn(second)]).toEqual([true, true]);
    ask("2027-11-21T13:00:00Z", {});
    await w.look(6);
    expect(w.secret("api-mysql")["password"]).not.toBe(second);
    expect([isLetIn(first), isLetIn(second)]).toEqual([false, true]);
  });

  test("an edit during a rotation takes precedence over the generated password", async () => {
    w.user("api", { rotate: "24h" });
    await w.look();
    w.now = new Date("2026-11-22T12:00:00Z");
    await w.look(1);
    const edited = w.kube.find<Secret>("Secret retail/api-mysql")!;
    expect(w.secret("api-mysql")["next-password"]).toBeDefined();
    w.kube.put({ ...edited, data: { ...edited.data, password: btoa("edited") } } as Secret);
    await w.look(4);
    expect(w.secret("api-mysql")).toMatchObject({ password: "edited" });
    expect(w.secret("api-mysql")["next-password"]).toBeUndefined();
    expect(isLetIn("edited")).toBe(true);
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
  w.user("api");
  await w.look(4);
  expect(w.secret("api-mysql")).toMatchObject({ password: "edited" });
  expect(w.hashes().some((hash) => isHashOf(hash, "edited"))).toBe(true);
});

describe("the cluster's password policy", () => {
  const cluster = (passwords: MySQLClusterSpec["passwords"]): void =>
    w.kube.put(sample({ passwords }, { annotations: { "porpoise.dev/initialised": "true" } }));

  test("rotates generated passwords before their lifetime ends", async () => {
    cluster({ rotate: "90d", length: 30, policy: { lifetime: "30d" } });
    w.user("api");
    await w.look();
    const former = w.secret("api-mysql")["password"];
    expect(former).toHaveLength(30);
    w.now = new Date("2026-12-21T11:59:00Z");
    await w.look(4);
    expect(w.secret("api-mysql")["password"]).toBe(former);
    w.now = new Date("2026-12-21T12:00:01Z");
    await w.look(4);
    expect(w.secret("api-mysql")["password"]).not.toBe(former);
  });

  test("rejects a new password that is too short but keeps an existing one", async () => {
    w.user("api");
    await w.look();
    const edit = (password: string): void => {
      const stored = w.kube.find<Secret>("Secret retail/api-mysql")!;
      w.kube.put({ ...stored, data: { ...stored.data, password: btoa(password) } } as Secret);
    };
    edit("eleven char");
    await w.look(4);
    expect(w.secret("api-mysql")["uri"]).toContain("eleven%20char");
    cluster({ policy: { minLength: 12 } });
    await w.look();
    expect(w.said("MySQLUser retail/api")).toContain("Ready");
    edit("another one");
    await w.look();
    expect(w.said("MySQLUser retail/api")).toBe(
      "Pending: The password in Secret api-mysql is too short. Set one with at least 12 characters, as the cluster's spec.passwords.policy.minLength requires.",
    );
  });

  test("is sent to the primary even when no account is declared", async () => {
    const place = { leader: LEADER, authority: "CA", host: "shop", port: 3306 };
    w.controller.places.note("retail/shop", { ...place, policy: { failedLogins: 3 } });
    await w.look();
    expect(w.agents.wantedAccounts).toMatchObject({ users: [], policy: { failedLogins: 3 } });
  });
});
