import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import { createBinlogCipher, ENCRYPTION_HEADER_BYTES } from "../../../lib/keyring/encryptedLog";
import { EMPTY_KEYRING, ensureServerKeys, findMasterKey, formatKeyring } from "../../../lib/keyring/keys";
import { writePlaintextKeyring } from "../../../lib/keyring/program";
import { ensureServerUuid } from "../../../lib/keyring/volume";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { RelayLogWriter } from "../selective/relayLog";
import { RelayLogFolder } from "./relayLogFolder";

const { signal } = new AbortController();

async function openEncryptedFolder() {
  const path = createTemporaryDirectory();
  const keyring = ensureServerKeys(EMPTY_KEYRING, await ensureServerUuid(path));
  const encryption = { file: "unused", folder: join(path, "memory") };
  await writePlaintextKeyring(encryption.folder, formatKeyring(keyring));
  /** Uses only the file's header and the keyring, as mysqld does. */
  const decrypt = (file: Buffer): string => {
    const cipher = createBinlogCipher(file.subarray(0, ENCRYPTION_HEADER_BYTES), (name) =>
      findMasterKey(keyring, name),
    );
    return cipher(0, file.subarray(ENCRYPTION_HEADER_BYTES)).toString();
  };
  return { folder: await RelayLogFolder.forServer(path, { encryption }, path), decrypt };
}

test("a downloaded log of an encrypted cluster is encrypted, and ends at the recovery target", async () => {
  const { folder, decrypt } = await openEncryptedFolder();
  const chunks = ["first row, ", "second row, ", "third row"].map((text) => Buffer.from(text));
  await folder.write("segment", Readable.from(chunks), { signal, length: 21 });
  const file = readFileSync(folder.locate("segment"));
  expect(file.includes("first row")).toBe(false);
  expect(decrypt(file)).toBe("first row, second row");
  expect(String(await buffer(folder.read("segment", signal, 9)))).toBe("first row");
});

test("a log that a selective restore rewrites for an encrypted cluster is encrypted", async () => {
  const { folder, decrypt } = await openEncryptedFolder();
  const rows = ["first row", "a large row".repeat(100_000), "last row"];
  const writer = new RelayLogWriter(folder, "selected", Buffer.alloc(8));
  for (const row of rows) writer.write(Buffer.from(row));
  writer.flush();
  writer.close();
  const file = readFileSync(folder.locate("selected"));
  expect(rows.filter((row) => file.includes(row))).toEqual([]);
  expect(decrypt(file).endsWith(rows.join(""))).toBe(true);
});
