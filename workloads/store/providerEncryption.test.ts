/** Neither emulator implements customer-managed keys, so these tests check the requests. */
import { Readable } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { buildStoreErrorResponse, FakeObjectStore } from "../../test/samples/fakeObjectStore";
import { UPLOAD_PART_BYTES } from "./multipart";
import { openBackupStore } from "./open";

async function openFakeStore(kind: "s3" | "gcs" | "azure", settings = {}) {
  const server = await FakeObjectStore.start(kind);
  onTestFinished(() => server.close());
  return { server, store: await openBackupStore({ ...server.config, ...settings }) };
}

test.each(["projects/p/locations/eu/keyRings/r/cryptoKeys/k", undefined])(
  "every upload to Google has the kmsKeyName %s",
  async (kmsKeyName) => {
    const { server, store } = await openFakeStore("gcs", { kmsKeyName });
    server.respond = () => ({ status: 200, headers: { location: "/session" } });
    await store.put("a", Readable.from([Buffer.from("a")]));
    await store.putIfAbsent("b", Buffer.from("b"));
    const uploads = server.requests.filter(({ method }) => method === "POST");
    expect(
      uploads.map(({ url }) => new URL(url, server.endpoint).searchParams.get("kmsKeyName") ?? undefined),
    ).toEqual([kmsKeyName, kmsKeyName]);
  },
);

test.each(["finance", undefined])(
  "every write to Azure has the encryption scope %s",
  async (encryptionScope) => {
    const { server, store } = await openFakeStore("azure", { encryptionScope });
    server.respond = () => ({ status: 201 });
    await store.put("small", Readable.from([Buffer.from("a")]));
    await store.put("large", Readable.from([Buffer.alloc(UPLOAD_PART_BYTES + 1)]));
    await store.putIfAbsent("once", Buffer.from("b"));
    expect(server.requests.map(({ headers }) => headers["x-ms-encryption-scope"])).toEqual(
      Array(5).fill(encryptionScope),
    );
  },
);

test.each([
  ["s3", 400, "KMS.DisabledException", "its encryption key cannot be used"],
  ["s3", 403, "InvalidObjectState", "is in an archive tier"],
  ["azure", 409, "BlobArchived", "is in an archive tier"],
] as const)("explains why %s answers a read with %i %s", async (kind, status, code, message) => {
  const { server, store } = await openFakeStore(kind);
  server.respond = () => buildStoreErrorResponse(status, code);
  await expect(store.get("a")).rejects.toThrow(message);
});
