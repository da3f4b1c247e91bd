/** Tests that a withdrawn password or client certificate of a MySQLUser never works again. */
import { beforeEach, describe, expect, test } from "vitest";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import type { MySQLUserSpec } from "../../../api/kinds/mysqluser";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { KubeError } from "../../../lib/kube/port";
import { AccountsTestHarness, SAMPLE_PRIMARY_AGENT } from "../../../test/kit/controller/accountsHarness";
import { userAdmission } from "../../../webhooks/mysqluser/admission";
import { withWithdrawalMark } from "../../../webhooks/mysqluser/withdrawal";
import type { UserResource } from "./resources";

const USER = "MySQLUser retail/api";
const SECRET = "Secret retail/api-mysql";
const [FIRST, SECOND] = ["2026-11-21T11:00:00.123Z", "2026-11-21T11:30:00Z"];

let harness: AccountsTestHarness;
const readPassword = (): string => harness.readSecret("api-mysql")["password"];
const accepts = (password: string): boolean =>
  harness.getSentHashes().some((hash) => matchesPasswordHash(hash, password));
const readHandled = () => (harness.find(USER) as UserResource).status?.compromisedAt;

async function apply(spec: Omit<MySQLUserSpec, "cluster">, compromised?: string): Promise<void> {
  harness.applyUser(
    "api",
    spec,
    compromised ? { annotations: { [ANNOTATION.compromised]: compromised } } : {},
  );
  await harness.reconcile(3);
}

async function editPassword(password: string): Promise<void> {
  harness.kube.update(harness.kube.find(SECRET)!, { data: { password: btoa(password) } });
  await harness.reconcile(3);
}

beforeEach(() => {
  harness = new AccountsTestHarness();
});

describe("a generated password and client certificate", () => {
  const spec = { clientCertificate: true, require: "x509" } as const;
  const absent = { ...spec, ensure: "absent" } as const;
  const access = { caBundle: "CA", host: "shop", port: 3306 };

  test.each<{ after: string; withdraw: () => Promise<void> | void }>([
    { after: "ensure: absent", withdraw: () => apply(absent) },
    {
      after: "ensure: absent between two reconciles",
      withdraw() {
        harness.applyUser("api", absent);
        harness.controller.onChanged(harness.find(USER));
      },
    },
    {
      after: "ensure: absent without a primary, and a restart of the controller",
      async withdraw() {
        harness.controller.clusterRegistry.update("retail/shop", access);
        await apply(absent);
        harness.restartController();
      },
    },
    { after: "a deletion, before garbage collection", withdraw: () => harness.delete(USER) },
    {
      after: "a deletion that skipped the finalizer",
      withdraw: () => void harness.kube.objects.delete(USER),
    },
    { after: "a compromise", withdraw: () => apply(spec, FIRST) },
  ])("do not return after $after", async ({ withdraw }) => {
    await harness.createAuthority();
    await apply(spec);
    const [password, subject, key] = [
      readPassword(),
      harness.getSent()?.subject,
      harness.readSecret("api-client")["tls.key"],
    ];
    await withdraw();
    await apply(spec);
    expect([accepts(password), accepts(readPassword())]).toEqual([false, true]);
    expect(harness.getSent()?.subject).toMatch(/^\/CN=api\./);
    expect(harness.getSent()?.subject).not.toBe(subject);
    expect(harness.readSecret("api-client")["tls.key"]).not.toBe(key);
  });

  test("do not return after an ensure: absent that only admission saw", async () => {
    const { buildDefaults } = withWithdrawalMark(userAdmission);
    const admit = (next: Omit<MySQLUserSpec, "cluster">): void => {
      const previous = harness.find(USER) as UserResource;
      const replacement = {
        ...previous,
        metadata: { name: "api", namespace: "retail" },
        spec: { cluster: "shop", ...next },
      };
      harness.applyUser("api", next, {
        annotations: buildDefaults(replacement, { user: "helm", previous }).annotations,
      });
    };
    await apply({});
    for (const isWithdrawn of [true, false, true]) {
      const password = readPassword();
      admit(isWithdrawn ? { ensure: "absent" } : { locked: true });
      admit({});
      harness.restartController();
      await harness.reconcile();
      expect([accepts(password), accepts(readPassword())]).toEqual([!isWithdrawn, true]);
    }
  });

  test("survive a lock, and a late watch event of an earlier ensure: absent", async () => {
    await apply({ ensure: "absent" });
    const outdated = harness.find(USER);
    await apply({});
    const password = readPassword();
    await apply({ locked: true });
    harness.controller.onChanged(outdated);
    harness.controller.clusterRegistry.update("retail/shop", { ...access, leader: SAMPLE_PRIMARY_AGENT });
    await apply({});
    expect([readPassword(), accepts(password)]).toEqual([password, true]);
  });
});

describe("a compromise of a generated password", () => {
  test("replaces both passwords in the first document, and is complete when the agent has ended the sessions", async () => {
    await apply({});
    const previous = readPassword();
    await editPassword("current");
    harness.agents.reportsByOwner.set("retail/api", { hasEndedSessions: undefined });
    harness.applyUser("api", {}, { annotations: { [ANNOTATION.compromised]: FIRST } });
    await harness.reconcile(1);
    expect([previous, "current", readPassword()].map(accepts)).toEqual([false, false, true]);
    expect(harness.getSent()).toMatchObject({ compromisedAt: "2026-11-21T11:00:00Z", locked: false });
    expect(readHandled()).toBeUndefined();
    harness.agents.reportsByOwner.clear();
    await harness.reconcile();
    expect(readHandled()).toBe(FIRST);
  });

  test("acts once for each value, whether the annotation is reverted or removed", async () => {
    await apply({});
    await apply({}, FIRST);
    await apply({}, SECOND);
    const sent = harness.getSent();
    for (const value of [FIRST, undefined, SECOND]) {
      harness.restartController();
      await apply({}, value);
      expect(harness.getSent()).toEqual(sent);
    }
  });

  test.each(["yes", "2072-01-01T00:00:00Z"])(
    "acts on the mistyped time %s, and on the next request",
    async (typo) => {
      await apply({});
      for (const [value, compromisedAt] of [
        [typo, "2026-11-21T12:00:00Z"],
        [FIRST, "2026-11-21T12:00:01Z"],
      ]) {
        const password = readPassword();
        await apply({}, value);
        expect([accepts(password), harness.getSent()?.compromisedAt]).toEqual([false, compromisedAt]);
      }
    },
  );

  test("is not undone by an edit of the Secret, or by its restore from an older copy", async () => {
    await apply({});
    const [leaked, copy] = [readPassword(), harness.kube.find(SECRET)!];
    await apply({}, FIRST);
    await apply({});
    const replacement = readPassword();
    await editPassword(leaked);
    expect([readPassword(), accepts(leaked)]).toEqual([replacement, false]);
    harness.kube.put(copy);
    await harness.reconcile();
    expect([accepts(leaked), accepts(readPassword())]).toEqual([false, true]);
  });

  test("locks the account while its Secret cannot be changed", async () => {
    await apply({});
    const patch = harness.kube.patch.bind(harness.kube);
    harness.kube.patch = (ref, change) =>
      ref.kind === "Secret" ? Promise.reject(new KubeError(403, "patch", "denied")) : patch(ref, change);
    await apply({}, FIRST);
    expect([harness.getSent()?.locked, readHandled()]).toEqual([true, undefined]);
  });
});

describe("a compromise of a supplied password", () => {
  const spec = { password: { secretName: "mine" } };

  async function supply(password: string): Promise<void> {
    const metadata = { name: "mine", namespace: "retail", labels: { [LABEL.user]: "api" } };
    harness.kube.put({ apiVersion: "v1", kind: "Secret", metadata, data: { password: btoa(password) } });
    await harness.reconcile(3);
  }

  beforeEach(async () => {
    await apply(spec);
    await supply("older");
    await supply("leaked");
  });

  test("stops all logins until the Secret has a different password", async () => {
    await apply(spec, FIRST);
    for (const password of ["leaked", "older", "leaked\n"]) {
      await supply(password);
      expect(harness.getSentHashes()).toHaveLength(1);
      expect(["leaked", "older", ""].filter(accepts)).toEqual([]);
      expect(harness.describeStatus(USER)).toBe(
        "Pending: The password in Secret mine was reported as compromised and is not accepted. Store a different password there.",
      );
    }
    expect([readHandled(), readPassword()]).toEqual([FIRST, ""]);
    await supply("new");
    expect([harness.getSentHashes().length, accepts("new"), readPassword()]).toEqual([1, true, "new"]);
    expect(harness.describeStatus(USER)).toMatch(/^Ready/);
    await supply("leaked");
    expect(["leaked", "new"].filter(accepts)).toEqual(["new"]);
  });

  test("takes effect while that Secret is missing", async () => {
    const secret = harness.kube.find("Secret retail/mine")!;
    harness.kube.objects.delete("Secret retail/mine");
    harness.controller.onDeleted(secret);
    await apply(spec, FIRST);
    expect([harness.getSentHashes().length, accepts("leaked"), readHandled()]).toEqual([1, false, FIRST]);
  });

  test.each<{ what: string; forget: () => Promise<void> | void }>([
    { what: "ensure: absent", forget: () => apply({ ...spec, ensure: "absent" }) },
    { what: "the loss of the connection Secret", forget: () => void harness.kube.objects.delete(SECRET) },
  ])("is remembered after $what", async ({ forget }) => {
    await apply(spec, FIRST);
    await forget();
    harness.restartController();
    await apply(spec);
    expect([harness.getSentHashes().length, accepts("leaked")]).toEqual([1, false]);
  });
});
