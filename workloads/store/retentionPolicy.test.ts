/** Tests the retention policy errors of Google and Azure, and lost responses. */
import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  FakeObjectStore,
  buildStoreErrorResponse,
  type FakeStoreResponse,
} from "../../test/samples/fakeObjectStore";
import { openBackupStore } from "./open";
import { RetentionPolicyError } from "./store";

let server: FakeObjectStore;
afterEach(() => server.close());

const RETENTION_MESSAGE =
  /: a retention policy or hold prevents overwriting or deleting objects \(\w+\); wait until/;
const text = (value: string): Readable => Readable.from([Buffer.from(value)]);

describe("Google Cloud Storage", () => {
  beforeEach(async () => {
    server = await FakeObjectStore.start("gcs");
  });

  const refusal = (status: number, reason: string): FakeStoreResponse => ({
    status,
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ error: { code: status, message: "as it says", errors: [{ reason }] } }),
  });

  test.each(["retentionPolicyNotMet", "objectUnderActiveHold"])(
    "treats 403 %s as a retention policy, not a missing permission",
    async (reason) => {
      server.respond = () => refusal(403, reason);
      const store = await openBackupStore(server.config);
      await expect(store.delete(["a"])).rejects.toThrow(RetentionPolicyError);
      await expect(store.put("a", text("a"))).rejects.toThrow(RETENTION_MESSAGE);
      expect(await store.putIfAbsent("a", Buffer.from("a"))).toBe(false);
      server.respond = () => refusal(403, "forbidden");
      await expect(store.delete(["a"])).rejects.toThrow("access denied");
    },
  );
});

describe("Azure Blob Storage", () => {
  beforeEach(async () => {
    server = await FakeObjectStore.start("azure");
  });

  test.each(["BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold"])(
    "treats 409 %s as a retention policy",
    async (code) => {
      server.respond = () => buildStoreErrorResponse(409, code);
      const store = await openBackupStore(server.config);
      await expect(store.delete(["a"])).rejects.toThrow(RetentionPolicyError);
      await expect(store.put("a", text("a"))).rejects.toThrow(RETENTION_MESSAGE);
      expect(await store.putIfAbsent("a", Buffer.from("a"))).toBe(false);
    },
  );

  test("recognises by its size an immutable blob whose write response was lost", async () => {
    let stored: number | undefined;
    server.respond = ({ method, body }) => {
      if (method === "HEAD") return { status: 200, headers: { "content-length": String(stored) } };
      if (stored !== undefined) return buildStoreErrorResponse(409, "BlobImmutableDueToPolicy");
      stored = body.length;
      return undefined;
    };
    await (await openBackupStore(server.config)).put("a", text("data"));
    expect(stored).toBe(4);
  });
});

test("stops deleting objects after the store rejects a deletion", async () => {
  server = await FakeObjectStore.start("azure");
  server.respond = () => buildStoreErrorResponse(409, "BlobImmutableDueToPolicy");
  const keys = Array.from({ length: 1_000 }, (_, at) => `marks/${at}`);
  await expect((await openBackupStore(server.config)).delete(keys)).rejects.toThrow(RetentionPolicyError);
  expect(server.requests.length).toBeLessThan(50);
});
