/**
 * Tests `spec.passwords.rotate` for the built-in accounts. Uninterrupted logins are tested in
 * test/process/long/accounts/passwordPolicy.test.ts.
 */
import { beforeEach, expect, test } from "vitest";
import type { DesiredLogin } from "../../../api/wire/users";
import { buildClusterLabels } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { FakeKube, buildSampleCluster } from "../../../test/kit/controller/fakes";
import type { Secret } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import { rotateBuiltInPasswords } from "./builtInPasswords";
import { RecreatedSecretTracker } from "./recreatedSecrets";

const HOUR_MS = 3_600_000;
const APP = "Secret retail/shop-app";

let kube: FakeKube;
let hours: number;
let inMysql: readonly string[];
let tracker: RecreatedSecretTracker;

beforeEach(() => {
  kube = new FakeKube();
  [hours, inMysql, tracker] = [0, [], new RecreatedSecretTracker()];
  const metadata = { name: "shop-app", namespace: "retail", labels: buildClusterLabels("shop", "secret") };
  const data = { username: btoa("app"), password: btoa("first") };
  kube.put({ apiVersion: "v1", kind: "Secret", metadata, data });
});

async function run(passwords: MySQLClusterSpec["passwords"]): Promise<readonly DesiredLogin[]> {
  const secrets = new Map(kube.all("Secret").map((one) => [one.metadata.name, one as Secret]));
  const now = new Date(Date.parse("2026-11-21T12:00:00Z") + hours * HOUR_MS);
  const context = {
    name: "shop",
    cluster: buildSampleCluster({ passwords }),
    now,
    secrets,
    kube,
  } as unknown as ReconcileContext;
  return rotateBuiltInPasswords(context, (hash) => inMysql.includes(hash), tracker);
}

const value = (key: string): string | undefined => {
  const encoded = kube.find<Secret>(APP)?.data?.[key];
  return encoded === undefined ? undefined : atob(encoded);
};
const accepts = ([login]: readonly DesiredLogin[], password: string): boolean =>
  login?.hashes.some((hash) => matchesPasswordHash(hash, password)) === true;

test("leaves the app Secret unchanged when rotation is not configured", async () => {
  const before = kube.find(APP);
  expect(await run({})).toEqual([]);
  expect(kube.find(APP)).toBe(before);
});

test("MySQL learns the next app password first and keeps the previous one for the overlap", async () => {
  const passwords = { rotate: "30d", overlap: "24h", length: 40, symbols: "" };
  expect(accepts(await run(passwords), "first")).toBe(true);
  hours = 30 * 24;
  let logins = await run(passwords);
  const next = value("next-password") ?? "";
  expect([value("password"), next]).toEqual(["first", expect.stringMatching(/^[A-Za-z0-9]{40}$/)]);
  expect([accepts(logins, "first"), accepts(logins, next)]).toEqual([true, true]);
  expect(await run(passwords)).toEqual(logins); // Nothing changes until MySQL confirms the hash.
  inMysql = logins[0]?.hashes ?? [];
  logins = await run(passwords);
  expect([value("password"), value("next-password")]).toEqual([next, undefined]);
  expect([accepts(logins, "first"), accepts(logins, next)]).toEqual([true, true]);
  expect(kube.all("Event")).toHaveLength(1);
  // The overlap still applies after rotation is disabled.
  expect(accepts(await run({}), "first")).toBe(true);
  hours += 25;
  for (let at = 0; at < 2; at += 1) {
    logins = await run({});
    expect([accepts(logins, "first"), accepts(logins, next)]).toEqual([false, true]);
  }
});

test("accepts the previous password for the overlap after the app Secret is recreated", async () => {
  expect(await run({})).toEqual([]);
  const { metadata, ...secret } = kube.find<Secret>(APP)!;
  const data = { username: btoa("app"), password: btoa("another") };
  kube.put({ ...secret, metadata: { ...metadata, uid: "another" }, data });
  const logins = await run({});
  expect([accepts(logins, "another"), accepts(logins, "first")]).toEqual([true, true]);
  expect(kube.all("Event")).toMatchObject([
    {
      message: expect.stringMatching(
        /^Secret shop-app was deleted and has been recreated with a new password\. The previous/,
      ),
    },
  ]);
  hours = 25;
  const later = await run({});
  expect([accepts(later, "another"), accepts(later, "first")]).toEqual([true, false]);
  expect(kube.all("Event")).toHaveLength(1);
  // Without rotation, the record is removed once the overlap has ended.
  hours = 26;
  inMysql = later[0]?.hashes ?? [];
  expect(await run({})).toEqual([]);
  expect(value("password-hashes")).toBeUndefined();
});

test("reports a recreated system Secret once, from a reconcile that can write", async () => {
  const metadata = { name: "shop-system", namespace: "retail", uid: "1" };
  const system = { apiVersion: "v1", kind: "Secret", metadata, data: { password: btoa("x") } };
  kube.put(system);
  await run({});
  kube.put({ ...system, metadata: { ...metadata, uid: "2" }, data: { password: btoa("y") } });
  const { create } = kube;
  kube.create = () => Promise.reject(new Error("only looking"));
  await expect(run({})).rejects.toThrow("only looking");
  kube.create = create;
  await run({});
  await run({});
  expect(kube.all("Event")).toMatchObject([
    {
      message: expect.stringMatching(
        /^Secret shop-system was deleted and has been recreated with new passwords/,
      ),
    },
  ]);
});

test("gives no overlap to a password that a replica cluster's source has replaced as compromised", async () => {
  const passwords = { rotate: "30d" };
  await run(passwords);
  hours = 1;
  const compromise = JSON.stringify({ requests: ["now"], at: "2026-11-21T12:30:00Z", hashes: [] });
  kube.update(kube.find(APP)!, { data: { password: btoa("copied"), compromise: btoa(compromise) } });
  const logins = await run(passwords);
  expect([accepts(logins, "first"), accepts(logins, "copied")]).toEqual([false, true]);
});
