import { expect, test } from "vitest";
import { signManifest } from "../../workloads/repository/catalog/encryption";
import { buildStagingDatabaseName } from "../wire/stagingDatabases";
import { computeServerId } from "../mysql/serverId";
import { toCanonicalJson } from "./sortedJson";

test("sorts keys at every depth and omits undefined properties", () => {
  const value = { b: [2, undefined, { d: null, c: "é" }], a: undefined, "2": 1, "10": true };
  expect(toCanonicalJson(value)).toBe('{"2":1,"10":true,"b":[2,null,{"c":"é","d":null}]}');
  expect([toCanonicalJson(undefined), toCanonicalJson("x")]).toEqual([undefined, '"x"']);
});

test("the MAC of a stored backup is the same as in release 0.2.0", () => {
  const parts = [{ name: "é", bytes: 1, sha256: "a" }];
  const manifest = { path: "a/b", parts, options: { b: "1", a: "2" }, closedBy: undefined, gtids: "" };
  expect(signManifest(manifest, Buffer.alloc(32, 7))).toHaveProperty(
    "encrypted.mac",
    "4c1e7330d0879bed9ff5323fb4c070bd6a8c0e92e90ce7f2818da4afedeb6874",
  );
});

test("hashed names and server IDs are stable across releases", () => {
  const stagingName = buildStagingDatabaseName("4b0c1a5e", "former", "été東京😀".repeat(12));
  expect(stagingName).toMatch(/_eba0a815$/);
  const metadata = { name: "é", namespace: "retail", uid: "4b0c1a5e-é" };
  const member = { name: "shop-reports-0", group: "reports", ordinal: 0 };
  expect(computeServerId({ metadata }, member as never)).toBe(4_031_063_386);
});
