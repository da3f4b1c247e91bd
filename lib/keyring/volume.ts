/**
 * The sealed keyring is stored in the data directory, so that it moves with the data, including into backups.
 */
import { randomUUID } from "node:crypto";
import { open, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { replaceFileAtomically } from "../../utils/replaceFile";
import { parseSealedKeyring, type SealedKeyring } from "./sealed";

export const SEALED_KEYRING_FILE = "keyring.sealed";

/** Returns undefined if there is no keyring. @throws KeyringUnavailableError if it is corrupt. */
export async function readSealedKeyring(datadir: string): Promise<SealedKeyring | undefined> {
  const file = join(datadir, SEALED_KEYRING_FILE);
  const text = await ignoreMissingFile(readFile(file, "utf8"));
  return text === undefined ? undefined : parseSealedKeyring(text, file);
}

/** The file is durable when the promise resolves. */
export async function writeSealedKeyring(datadir: string, sealed: SealedKeyring): Promise<void> {
  const file = join(datadir, SEALED_KEYRING_FILE);
  await replaceFileAtomically(file, `${JSON.stringify(sealed)}\n`, { durability: "contentAndName" });
}

/**
 * Returns the data directory's server UUID. A missing UUID is generated here rather than by mysqld, because
 * the keys are named after it and must exist before mysqld starts.
 */
export async function ensureServerUuid(datadir: string): Promise<string> {
  const file = join(datadir, "auto.cnf");
  const text = await ignoreMissingFile(readFile(file, "utf8"));
  const existing = /server-uuid=([0-9a-f-]{36})/.exec(text ?? "")?.[1];
  if (existing !== undefined) return existing;
  const generated = randomUUID();
  await writeFile(file, `[auto]\nserver-uuid=${generated}\n`, { mode: 0o640 });
  return generated;
}

/** The tablespace header flag for encrypted pages (fsp0types.h, FSP_FLAGS_POS_ENCRYPTION). */
const FLAGS_OFFSET = 54;
const ENCRYPTED = 1 << 13;

/**
 * Returns true if the data needs a keyring. It checks the `mysql` tablespace, which is encrypted at the first
 * start.
 */
export async function isDatadirEncrypted(datadir: string): Promise<boolean> {
  const file = await ignoreMissingFile(open(join(datadir, "mysql.ibd"), "r"));
  if (file === undefined) return false;
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(4), 0, 4, FLAGS_OFFSET);
    return bytesRead === 4 && (buffer.readUInt32BE(0) & ENCRYPTED) !== 0;
  } finally {
    await file.close();
  }
}

const ignoreMissingFile = <T>(reading: Promise<T>): Promise<T | undefined> =>
  reading.catch((error: unknown) => {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  });
