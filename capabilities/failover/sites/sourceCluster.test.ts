import { expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { findReplicationSourceBlocker } from "./sourceCluster";

const ENCRYPTED = { encryption: { keyring: { secretName: "key" } } };
const plain = buildSampleCluster({}, { namespace: "east" });
const encrypted = buildSampleCluster(ENCRYPTED, { namespace: "west" });

test("a plain cluster may not replicate from an encrypted one", () => {
  expect(findReplicationSourceBlocker(encrypted, plain)).toContain("encrypted west/shop in plain text");
  expect(findReplicationSourceBlocker(plain, encrypted)).toBeUndefined();
  expect(findReplicationSourceBlocker(encrypted, buildSampleCluster(ENCRYPTED))).toBeUndefined();
});

test("a plain writer keeps its link while it hands over to its encrypted replica cluster", () => {
  const following = {
    ...encrypted,
    status: { replicaOf: { source: "east/shop", state: "Waiting" } },
  } as const;
  expect(findReplicationSourceBlocker(following, plain)).toBeUndefined();
});
