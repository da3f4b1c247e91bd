/**
 * Manages an encrypted member's master keys (docs/adr/0016). They are stored sealed in the data directory,
 * and in plaintext in a memory-backed folder for mysqld. Every key is sealed before mysqld can use it.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { KeyringStatus } from "../../api/wire/memberStatus";
import type { KeyringConfig } from "../../api/wire/backups";
import { getErrorMessage } from "../../utils/errorMessage";
import {
  formatKeyring,
  findMasterKey,
  EMPTY_KEYRING,
  parseKeyring,
  ensureServerKeys,
  mergeBinlogKeys,
  addRotationKeys,
  type Keyring,
} from "./keys";
import {
  prepareKeyringCommand,
  getPlaintextKeyringPath,
  readMysqldDirectories,
  writePlaintextKeyring,
  type KeyringMysqldCommand,
} from "./program";
import {
  computeKeyringDigest,
  computeKeyFingerprint,
  KeyringUnavailableError,
  sealKeyring,
  unsealKeyring,
  type SealedKeyring,
} from "./sealed";
import { describeUserKey, readCurrentUserKey, readFormerUserKey } from "./userKey";
import {
  ensureServerUuid,
  isDatadirEncrypted,
  readSealedKeyring,
  SEALED_KEYRING_FILE,
  writeSealedKeyring,
} from "./volume";

export type MemberEncryptionConfig = KeyringConfig & {
  /** Returns when a master key rotation was last requested, if ever. */
  getRotationRequest?(): string | undefined;
  /** Other data directories on the volume, which need not exist. */
  readonly otherDatadirs?: readonly string[];
};

export interface KeyringManagerOptions {
  readonly datadir: string;
  /** Program and leading arguments of mysqld. */
  readonly command: readonly string[];
  readonly encryption: MemberEncryptionConfig;
  log?(text: string, fields?: Readonly<Record<string, unknown>>): void;
}

interface OpenedKeyring {
  readonly keyring: Keyring;
  readonly sealed?: SealedKeyring;
  /** Whether the keyring is sealed with the user's current key. */
  readonly usesCurrentKey: boolean;
  /** The user key that unsealed the keyring. Absent if the keyring was still in memory. */
  readonly unsealingKey?: Buffer;
}

export class KeyringManager {
  private mysqldCommand: KeyringMysqldCommand | undefined;
  /** Operations run one at a time, because each replaces the whole file. */
  private queue: Promise<unknown> = Promise.resolve();
  private status: KeyringStatus = {};
  /** The user key with which the keyring is sealed. */
  private sealingKey: Buffer | undefined;

  constructor(private readonly options: KeyringManagerOptions) {}

  get state(): KeyringStatus {
    const requestedRotation = this.options.encryption.getRotationRequest?.();
    return { ...this.status, ...(requestedRotation !== undefined && { asked: requestedRotation }) };
  }

  /**
   * Prepares the keys before mysqld starts.
   * @returns the command to start
   * @throws KeyringUnavailableError if the keys cannot be obtained, in which case nothing has changed
   */
  prepare(): Promise<KeyringMysqldCommand> {
    return this.runExclusively(async () => {
      const { datadir, command, encryption } = this.options;
      const opened = await this.open();
      const server = await ensureServerUuid(datadir);
      const addKeys = this.needsRotation(opened.sealed) ? addRotationKeys : ensureServerKeys;
      const desired = addKeys(opened.keyring, server);
      if (desired !== opened.keyring) await this.store(desired, opened);
      else if (!opened.usesCurrentKey)
        await this.store(desired, opened).catch((error) => this.reportProblem(error));
      await writePlaintextKeyring(encryption.folder, formatKeyring(desired));
      this.mysqldCommand ??= await prepareKeyringCommand(
        encryption.folder,
        command,
        await readMysqldDirectories(command),
      );
      return this.mysqldCommand;
    });
  }

  /** Returns a lookup for binary log master keys. @throws KeyringUnavailableError */
  loadBinlogKeys(): Promise<(name: string) => Buffer | undefined> {
    return this.runExclusively(async () => {
      const { keyring } = await this.open();
      return (name) => findMasterKey(keyring, name);
    });
  }

  /**
   * Imports the binary log keys of a data directory that is being discarded, so that its saved logs stay
   * readable. Never rejects, because nothing else depends on it.
   */
  importBinlogKeys(datadir: string): Promise<void> {
    return this.runExclusively(async () => {
      const former = await this.open(datadir);
      const opened = await this.open();
      const desired = mergeBinlogKeys(opened.keyring, former.keyring);
      if (desired !== opened.keyring) await this.store(desired, opened);
    }).catch((error: unknown) =>
      this.options.log?.(
        "failed to import the previous binary log keys; logs saved from the previous data cannot be decrypted",
        { error: getErrorMessage(error) },
      ),
    );
  }

  /** Records that mysqld now uses the requested keys. */
  markRotated(): Promise<void> {
    return this.runExclusively(async () => {
      const { datadir, encryption } = this.options;
      const sealed = await readSealedKeyring(datadir);
      if (sealed === undefined) return;
      const rotation = encryption.getRotationRequest?.();
      await writeSealedKeyring(datadir, { ...sealed, ...(rotation !== undefined && { rotation }) });
      this.status = { ...this.status, ...(rotation !== undefined && { rotation }) };
    });
  }

  /**
   * Returns true if mysqld does not yet use the requested new keys. @throws KeyringUnavailableError if the
   * file is corrupt.
   */
  async isRotationPending(): Promise<boolean> {
    return this.needsRotation(await readSealedKeyring(this.options.datadir));
  }

  /** Restored data may record a later rotation request than its new cluster. */
  private needsRotation(sealed: SealedKeyring | undefined): boolean {
    const requestedRotation = this.options.encryption.getRotationRequest?.() ?? "";
    return sealed !== undefined && requestedRotation > (sealed.rotation ?? "");
  }

  /**
   * Reseals a running mysqld's keyring after the user replaces the key. Never rejects: problems are reported
   * in `state`.
   */
  resealIfKeyChanged(): Promise<void> {
    return this.runExclusively(async () => {
      if (this.sealingKey === undefined) return; // The keyring has not been opened yet.
      if (!this.sealingKey.equals(await readCurrentUserKey(this.options.encryption))) {
        const opened = await this.open();
        if (!opened.usesCurrentKey) await this.store(opened.keyring, opened);
        this.options.log?.("re-encrypted the keyring with the new key", { ...this.status });
      }
      const { problem: _, ...known } = this.status;
      this.status = known;
    }).catch((error: unknown) => this.reportProblem(error));
  }

  private reportProblem(error: unknown): void {
    const problem = getErrorMessage(error);
    if (this.status.problem !== problem) this.options.log?.("cannot use the encryption key", { problem });
    this.status = { ...this.status, problem };
  }

  private runExclusively<T>(work: () => Promise<T>): Promise<T> {
    const done = this.queue.then(work);
    this.queue = done.catch(() => undefined);
    return done;
  }

  /** @throws KeyringUnavailableError, or Error if a file cannot be read. */
  private async open(datadir = this.options.datadir): Promise<OpenedKeyring> {
    const { encryption } = this.options;
    const sealed = await readSealedKeyring(datadir);
    if (sealed === undefined) {
      if (await isDatadirEncrypted(datadir))
        throw new KeyringUnavailableError(
          `keyring ${join(datadir, SEALED_KEYRING_FILE)} is missing, and the data cannot be decrypted without it`,
        );
      return { keyring: EMPTY_KEYRING, usesCurrentKey: false };
    }
    const problems: string[] = [];
    for (const [name, read] of Object.entries({
      current: () => readCurrentUserKey(encryption),
      former: () => readFormerUserKey(encryption),
    })) {
      const secretKey = await read().catch((error: unknown) => void problems.push(getErrorMessage(error)));
      const text = secretKey && (await unsealKeyring(sealed, secretKey));
      if (secretKey === undefined || text === undefined) continue;
      const usesCurrentKey = name === "current";
      if (usesCurrentKey) await this.recordSealingKey(secretKey, sealed.rotation);
      return { keyring: parseKeyring(text), sealed, usesCurrentKey, unsealingKey: secretKey };
    }
    // After a container restart, the keyring is still in the memory-backed folder.
    const plaintext = await readFile(getPlaintextKeyringPath(encryption.folder), "utf8").catch(() => "");
    if (computeKeyringDigest(plaintext) === sealed.sha256)
      return { keyring: parseKeyring(plaintext), sealed, usesCurrentKey: false };
    // A key file that is only late needs no other key.
    if (problems[0] !== undefined && "file" in encryption) throw new KeyringUnavailableError(problems[0]);
    const { name, formerPlace } = describeUserKey(encryption);
    const reason = problems[0] ?? `${name} is not the key that this data was encrypted with`;
    throw new KeyringUnavailableError(`${reason}. Restore the original key, or add it ${formerPlace}`);
  }

  private async store(
    keyring: Keyring,
    { sealed: before, usesCurrentKey, unsealingKey = this.sealingKey }: OpenedKeyring,
  ): Promise<void> {
    const { datadir, encryption } = this.options;
    const secretKey = await readCurrentUserKey(encryption);
    // Reseal the other keyrings first, so that this step is repeated after a crash.
    if (!usesCurrentKey && unsealingKey !== undefined)
      await resealKeyrings(encryption.otherDatadirs ?? [], unsealingKey, secretKey);
    // A new data directory has new keys, which satisfies any pending rotation.
    const rotation = before === undefined ? encryption.getRotationRequest?.() : before.rotation;
    const sealed = await sealKeyring(formatKeyring(keyring), secretKey);
    await writeSealedKeyring(datadir, { ...sealed, ...(rotation !== undefined && { rotation }) });
    await this.recordSealingKey(secretKey, rotation);
  }

  private async recordSealingKey(secretKey: Buffer, rotation: string | undefined): Promise<void> {
    this.sealingKey = secretKey;
    const closedBy = await computeKeyFingerprint(secretKey);
    this.status = { closedBy, ...(rotation !== undefined && { rotation }) };
  }
}

/**
 * Reseals the keyrings of the inactive data directories that an in-place restore leaves, so that they remain
 * usable after the user discards the former key. A keyring sealed with any other key is left unchanged.
 * @throws Error if a file cannot be read or written.
 */
async function resealKeyrings(datadirs: readonly string[], former: Buffer, present: Buffer): Promise<void> {
  for (const datadir of datadirs) {
    const sealed = await readSealedKeyring(datadir);
    const text = sealed && (await unsealKeyring(sealed, former));
    if (text === undefined) continue;
    const { rotation } = sealed ?? {};
    const resealed = await sealKeyring(text, present);
    await writeSealedKeyring(datadir, { ...resealed, ...(rotation !== undefined && { rotation }) });
  }
}
