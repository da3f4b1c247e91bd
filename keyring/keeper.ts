/**
 * Manages an encrypted member's master keys (docs/adr/0016). They are stored sealed in the data directory,
 * and in plaintext in a memory-backed folder for mysqld. Every key is sealed before mysqld can use it.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { KeyringStatus } from "../api/wire/memberStatus";
import type { JobEncryption } from "../api/wire/backups";
import { errorText } from "../api/kinds/errorText";
import {
  formatKeyring,
  keyNamed,
  NO_KEYS,
  parseKeyring,
  readyFor,
  withLogKeysOf,
  withNextKeys,
  type Keyring,
} from "./keys";
import { keyedProgram, keysIn, placesOf, writeKeys, type KeyedProgram } from "./program";
import { digestOf, fingerprintOf, KeyringClosed, seal, unseal, userKey, type SealedKeyring } from "./sealed";
import { identityOf, isEncrypted, readSealed, SEALED, writeSealed } from "./volume";

export interface Encryption extends JobEncryption {
  /** Returns when a master key rotation was last requested, if ever. */
  rotation?(): string | undefined;
  /** Other data directories on the volume, which need not exist. */
  readonly beside?: readonly string[];
}

export interface KeeperOptions {
  readonly datadir: string;
  /** Program and leading arguments of mysqld. */
  readonly command: readonly string[];
  readonly encryption: Encryption;
  log?(text: string, fields?: Readonly<Record<string, unknown>>): void;
}

interface Opened {
  readonly keyring: Keyring;
  readonly sealed?: SealedKeyring;
  /** Whether the keyring is sealed with the user's current key. */
  readonly isCurrent: boolean;
  /** The user key that unsealed the keyring. Absent if the keyring was still in memory. */
  readonly by?: Buffer;
}

export class KeyringKeeper {
  private program: KeyedProgram | undefined;
  /** Operations run one at a time, because each replaces the whole file. */
  private working: Promise<unknown> = Promise.resolve();
  private known: KeyringStatus = {};
  /** The user key with which the keyring is sealed. */
  private closedBy: Buffer | undefined;

  constructor(private readonly options: KeeperOptions) {}

  get state(): KeyringStatus {
    const asked = this.options.encryption.rotation?.();
    return { ...this.known, ...(asked !== undefined && { asked }) };
  }

  /**
   * Prepares the keys before mysqld starts.
   * @returns the command to start
   * @throws KeyringUnavailableError if the keys cannot be obtained, in which case nothing has changed
   */
  prepare(): Promise<KeyedProgram> {
    return this.alone(async () => {
      const { datadir, command, encryption } = this.options;
      const opened = await this.open();
      const server = await identityOf(datadir);
      const wanted = (this.isAsked(opened.sealed) ? withNextKeys : readyFor)(opened.keyring, server);
      if (wanted !== opened.keyring) await this.store(wanted, opened);
      else if (!opened.isCurrent) await this.store(wanted, opened).catch((error) => this.note(error));
      await writeKeys(encryption.folder, formatKeyring(wanted));
      this.program ??= await keyedProgram(encryption.folder, command, await placesOf(command));
      return this.program;
    });
  }

  /** Returns a lookup for binary log master keys. @throws KeyringUnavailableError */
  logKeys(): Promise<(name: string) => Buffer | undefined> {
    return this.alone(async () => {
      const { keyring } = await this.open();
      return (name) => keyNamed(keyring, name);
    });
  }

  /**
   * Imports the binary log keys of a data directory that is being discarded, so that its saved logs stay
   * readable. Never rejects, because nothing else depends on it.
   */
  keepLogKeysOf(datadir: string): Promise<void> {
    return this.alone(async () => {
      const former = await this.open(datadir);
      const opened = await this.open();
      const wanted = withLogKeysOf(opened.keyring, former.keyring);
      if (wanted !== opened.keyring) await this.store(wanted, opened);
    }).catch((error: unknown) =>
      this.options.log?.(
        "failed to import the previous binary log keys; logs saved from the previous data cannot be decrypted",
        { error: errorText(error) },
      ),
    );
  }

  /** Records that mysqld now uses the requested keys. */
  rotated(): Promise<void> {
    return this.alone(async () => {
      const { datadir, encryption } = this.options;
      const sealed = await readSealed(datadir);
      if (sealed === undefined) return;
      const rotation = encryption.rotation?.();
      await writeSealed(datadir, { ...sealed, ...(rotation !== undefined && { rotation }) });
      this.known = { ...this.known, ...(rotation !== undefined && { rotation }) };
    });
  }

  /**
   * Returns true if mysqld does not yet use the requested new keys. @throws KeyringUnavailableError if the
   * file is corrupt.
   */
  async isToRotate(): Promise<boolean> {
    return this.isAsked(await readSealed(this.options.datadir));
  }

  /** Restored data may record a later rotation request than its new cluster. */
  private isAsked(sealed: SealedKeyring | undefined): boolean {
    const asked = this.options.encryption.rotation?.() ?? "";
    return sealed !== undefined && asked > (sealed.rotation ?? "");
  }

  /**
   * Reseals a running mysqld's keyring after the user replaces the key. Never rejects: problems are reported
   * in `state`.
   */
  followSecret(): Promise<void> {
    return this.alone(async () => {
      if (this.closedBy === undefined) return; // The keyring has not been opened yet.
      if (!this.closedBy.equals(await this.current())) {
        const opened = await this.open();
        if (!opened.isCurrent) await this.store(opened.keyring, opened);
        this.options.log?.("re-encrypted the keyring with the new key from the Secret", { ...this.known });
      }
      const { problem: _, ...known } = this.known;
      this.known = known;
    }).catch((error: unknown) => this.note(error));
  }

  private note(error: unknown): void {
    const problem = errorText(error);
    if (this.known.problem !== problem)
      this.options.log?.("cannot use the encryption key from the Secret", { problem });
    this.known = { ...this.known, problem };
  }

  private alone<T>(work: () => Promise<T>): Promise<T> {
    const done = this.working.then(work);
    this.working = done.catch(() => undefined);
    return done;
  }

  /** @throws KeyringUnavailableError, or Error if a file cannot be read. */
  private async open(datadir = this.options.datadir): Promise<Opened> {
    const { encryption } = this.options;
    const { secretName, key } = encryption;
    const sealed = await readSealed(datadir);
    if (sealed === undefined) {
      if (await isEncrypted(datadir))
        throw new KeyringClosed(
          `keyring ${join(datadir, SEALED)} is missing, and the data cannot be decrypted without it`,
        );
      return { keyring: NO_KEYS, isCurrent: false };
    }
    const problems: string[] = [];
    for (const [name, read] of Object.entries({
      current: () => this.current(),
      former: () => this.given("former"),
    })) {
      const given = await read().catch((error: unknown) => void problems.push(errorText(error)));
      const text = given && (await unseal(sealed, given));
      if (given === undefined || text === undefined) continue;
      if (name === "current") await this.isClosedBy(given, sealed.rotation);
      return { keyring: parseKeyring(text), sealed, isCurrent: name === "current", by: given };
    }
    // After a container restart, the keyring is still in the memory-backed folder.
    const held = await readFile(keysIn(encryption.folder), "utf8").catch(() => "");
    if (digestOf(held) === sealed.sha256) return { keyring: parseKeyring(held), sealed, isCurrent: false };
    const why =
      problems[0] ?? `${key} of Secret ${secretName} is not the key that this data was encrypted with`;
    throw new KeyringClosed(`${why}. Restore the original key, or add it to the Secret as ${key}.former`);
  }

  /**
   * Returns the mounted key, or undefined if there is none. @throws KeyringUnavailableError if it is too
   * short.
   */
  private async given(name: "current" | "former"): Promise<Buffer | undefined> {
    const { secret, secretName, key } = this.options.encryption;
    const file = await readFile(join(secret, name)).catch(() => undefined);
    return file && userKey(file, `${key} of Secret ${secretName}`);
  }

  /** @throws KeyringUnavailableError */
  private async current(): Promise<Buffer> {
    const { secretName, key } = this.options.encryption;
    const given = await this.given("current");
    if (given === undefined)
      throw new KeyringClosed(`Secret ${secretName} is missing or has no entry named ${key}`);
    return given;
  }

  private async store(
    keyring: Keyring,
    { sealed: before, isCurrent, by = this.closedBy }: Opened,
  ): Promise<void> {
    const { datadir, encryption } = this.options;
    const given = await this.current();
    // Reseal the other keyrings first, so that this step is repeated after a crash.
    if (!isCurrent && by !== undefined) await resealKeyrings(encryption.beside ?? [], by, given);
    // A new data directory has new keys, which satisfies any pending rotation.
    const rotation = before === undefined ? encryption.rotation?.() : before.rotation;
    const sealed = await seal(formatKeyring(keyring), given);
    await writeSealed(datadir, { ...sealed, ...(rotation !== undefined && { rotation }) });
    await this.isClosedBy(given, rotation);
  }

  private async isClosedBy(given: Buffer, rotation: string | undefined): Promise<void> {
    this.closedBy = given;
    this.known = { closedBy: await fingerprintOf(given), ...(rotation !== undefined && { rotation }) };
  }
}

/**
 * Reseals the keyrings of the inactive data directories that an in-place restore leaves, so that they remain
 * usable after the user discards the former key. A keyring sealed with any other key is left unchanged.
 * @throws Error if a file cannot be read or written.
 */
async function resealKeyrings(datadirs: readonly string[], former: Buffer, present: Buffer): Promise<void> {
  for (const datadir of datadirs) {
    const sealed = await readSealed(datadir);
    const text = sealed && (await unseal(sealed, former));
    if (text === undefined) continue;
    const { rotation } = sealed ?? {};
    await writeSealed(datadir, {
      ...(await seal(text, present)),
      ...(rotation !== undefined && { rotation }),
    });
  }
}
