/**
 * Tests password rotation through full reconciliations. The generation of the new passwords is tested with
 * the accounts (accounts.test.ts).
 */
import { beforeEach, expect, test } from "vitest";
import { formatRfc3339 } from "../../lib/kube/time";
import type { MySQLUser, MySQLUserSpec } from "../../api/kinds/mysqluser";
import { API_VERSION } from "../../api/kinds/names";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  putUser("api");
  putUser("web");
  putUser("own", { password: { secretName: "mine" } });
  putUser("elsewhere", { cluster: "another" });
});

function putUser(name: string, spec: Partial<MySQLUserSpec> = {}): void {
  const metadata = { name, namespace: "retail" };
  const status = { passwordChangedAt: "2020-01-01T00:00:00Z" };
  const object: MySQLUser = {
    apiVersion: API_VERSION,
    kind: "MySQLUser",
    metadata,
    status,
    spec: { cluster: "shop", ...spec },
  };
  harness.kube.put(object);
}

const find = (name: string): MySQLUser => harness.kube.find<MySQLUser>(`MySQLUser retail/${name}`)!;
const readRequestTime = (name: string): string | undefined =>
  find(name).metadata.annotations?.["porpoise.dev/rotate"];

/** Simulates the accounts reconciler changing the password. */
function renew(name: string): void {
  const found = find(name);
  harness.kube.putStatus(found, { passwordChangedAt: readRequestTime(name) });
}

test("requests each generated password once and succeeds when all have changed", async () => {
  harness.createOperation("act", { type: "rotate", rotate: { what: "passwords" } });
  await harness.reconcileTimes(2);
  const requestedAt = readRequestTime("api");
  expect(requestedAt).toBeDefined();
  expect([readRequestTime("web"), readRequestTime("own"), readRequestTime("elsewhere")]).toEqual([
    requestedAt,
    undefined,
    undefined,
  ]);
  expect(harness.getProgressMessage("act")).toBe("Waiting for new passwords for api, web.");
  renew("api");
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe("Waiting for new passwords for web.");
  renew("web");
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Succeeded",
    result: `Rotated 2 passwords. Previous passwords remain valid for the overlap of 24h, until ${formatRfc3339(new Date(Date.parse(requestedAt!) + 86_400_000))}.`,
  });
  expect(readRequestTime("api")).toBe(requestedAt);
});

test("discard: manual keeps the previous passwords and does not affect the next rotation", async () => {
  const kept = (): string | undefined => find("api").metadata.annotations?.["porpoise.dev/discard"];
  harness.createOperation("kept", {
    type: "rotate",
    rotate: { what: "passwords", accounts: ["api"], discard: "manual" },
  });
  await harness.reconcile();
  expect(kept()).toBe("manual");
  renew("api");
  await harness.reconcile();
  expect(harness.status("kept").result).toBe(
    "Rotated 1 password. Previous passwords remain valid until the next password change.",
  );
  harness.createOperation("next", { type: "rotate", rotate: { what: "passwords", accounts: ["api"] } });
  await harness.reconcile();
  expect(kept()).toBeUndefined();
});

test("rotates only the named accounts, and fails for accounts without a generated password", async () => {
  harness.createOperation("one", { type: "rotate", rotate: { what: "passwords", accounts: ["web"] } });
  await harness.reconcile();
  expect([readRequestTime("api"), readRequestTime("web")]).toEqual([undefined, expect.any(String)]);
  renew("web");
  await harness.reconcile();
  expect(harness.status("one").result).toContain(
    "Rotated 1 password. Previous passwords remain valid for the overlap",
  );
  harness.createOperation("two", { type: "rotate", rotate: { what: "passwords", accounts: ["app", "own"] } });
  await harness.reconcile();
  expect(harness.status("two")).toMatchObject({
    phase: "Failed",
    result: "Cannot rotate app, own: only accounts of a MySQLUser with a generated password can be rotated.",
  });
});
