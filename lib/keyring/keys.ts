/**
 * The file in which MySQL's component_keyring_file stores a server's master keys. Every key is generated here
 * and sealed on the volume before mysqld sees it, and mysqld cannot add keys (program.ts). Data is therefore
 * never encrypted with a key that exists only in memory. Pure.
 */
import { randomBytes } from "node:crypto";

interface KeyringElement {
  readonly user: string;
  readonly data_id: string;
  readonly data_type: string;
  /** Hexadecimal. */
  readonly data: string;
  readonly extension: readonly unknown[];
}

export interface Keyring {
  readonly version: string;
  readonly elements: readonly KeyringElement[];
}

export const EMPTY_KEYRING: Keyring = { version: "1.0", elements: [] };

/** @throws Error if the text is not a keyring. */
export function parseKeyring(text: string): Keyring {
  let parsed: Partial<Keyring> | null = null;
  try {
    parsed = JSON.parse(text) as Partial<Keyring> | null;
  } catch {
    // The error is reported below, because the JSON parser's message would quote the keys.
  }
  if (
    typeof parsed?.version !== "string" ||
    !Array.isArray(parsed.elements) ||
    !parsed.elements.every(isElement)
  )
    throw new Error("the keyring is corrupt: it is not in the format of MySQL's component_keyring_file");
  return parsed as Keyring;
}

const isElement = (value: Partial<KeyringElement> | null): boolean =>
  typeof value?.data_id === "string" &&
  typeof value.data === "string" &&
  /^([0-9a-f]{2})*$/i.test(value.data);

export const formatKeyring = (keyring: Keyring): string => JSON.stringify(keyring);

/** Names of the keys that mysqld looks for. */
const tablespaceKeyName = (server: string, number: number): string => `INNODBKey-${server}-${number}`;
const binlogKeyName = (server: string, suffix: number | string): string =>
  `MySQLReplicationKey_${server}_${suffix}`;
const binlogKeyPattern = (server: string): RegExp => new RegExp(`^${binlogKeyName(server, "(\\d+)")}$`);
const currentKeyPointerName = (server: string): string => `MySQLReplicationKey_${server}`;

const buildElement = (data_id: string, data: Buffer): KeyringElement => ({
  user: "",
  data_id,
  data_type: "AES",
  data: data.toString("hex").toUpperCase(),
  extension: [],
});

const KEY_BYTES = 32;
const generateKey = (data_id: string): KeyringElement => buildElement(data_id, randomBytes(KEY_BYTES));

/** Encodes a number in the way that mysqld stores it in the keyring. */
function encodeNumber(data_id: string, number: number): KeyringElement {
  const data = Buffer.alloc(16);
  data.writeUInt32LE(number);
  return buildElement(data_id, data);
}

const decodeNumber = (found: KeyringElement | undefined): number =>
  found === undefined ? 0 : Buffer.from(found.data, "hex").readUInt32LE(0);

const find = ({ elements }: Keyring, name: string): KeyringElement | undefined =>
  elements.find(({ data_id }) => data_id === name);

export function findMasterKey(keyring: Keyring, name: string): Buffer | undefined {
  const found = find(keyring, name);
  return found && Buffer.from(found.data, "hex");
}

/** Returns the name of the key that a server with this UUID uses for new binary and relay logs. */
export const getCurrentBinlogKeyName = (keyring: Keyring, server: string): string =>
  binlogKeyName(server, decodeNumber(find(keyring, currentKeyPointerName(server))));

function upsertElements({ version, elements }: Keyring, more: readonly KeyringElement[]): Keyring {
  const names = new Set(more.map(({ data_id }) => data_id));
  return { version, elements: [...elements.filter(({ data_id }) => !names.has(data_id)), ...more] };
}

/** Adds the other keyring's binary log keys. Returns the same object if none are missing. */
export function mergeBinlogKeys(keyring: Keyring, other: Keyring): Keyring {
  const isMissing = ({ data_id }: KeyringElement): boolean =>
    binlogKeyPattern(".*").test(data_id) && find(keyring, data_id) === undefined;
  const missing = other.elements.filter(isMissing);
  return missing.length === 0 ? keyring : upsertElements(keyring, missing);
}

/** Returns the highest number among the matching keys, which can include keys of earlier server UUIDs. */
const findHighestKeyNumber = ({ elements }: Keyring, name: RegExp): number =>
  Math.max(0, ...elements.map(({ data_id }) => Number(name.exec(data_id)?.[1] ?? 0)));

/**
 * Adds the keys that a server with this UUID needs in order to start and write. Returns the same object if
 * none are missing.
 */
export function ensureServerKeys(keyring: Keyring, server: string): Keyring {
  const withTables =
    find(keyring, tablespaceKeyName(server, 1)) === undefined
      ? upsertElements(keyring, [generateKey(tablespaceKeyName(server, 1))])
      : keyring;
  return ensureBinlogKey(withTables, server);
}

/**
 * Selects the newest binary log key. An interrupted rotation leaves markers from which mysqld would try to
 * resume, but it cannot write to the keyring, so the markers are removed. Logs stay readable whichever key
 * they use.
 */
function ensureBinlogKey(keyring: Keyring, server: string): Keyring {
  const newest = findHighestKeyNumber(keyring, binlogKeyPattern(server));
  const rotationMarkers = [binlogKeyName(server, "old"), binlogKeyName(server, "new")];
  const isComplete =
    newest > 0 &&
    decodeNumber(find(keyring, currentKeyPointerName(server))) === newest &&
    rotationMarkers.every((name) => find(keyring, name) === undefined);
  if (isComplete) return keyring;
  const { version, elements } = keyring;
  const rest = { version, elements: elements.filter(({ data_id }) => !rotationMarkers.includes(data_id)) };
  const first = newest === 0 ? [generateKey(binlogKeyName(server, 1))] : [];
  return upsertElements(rest, [...first, encodeNumber(currentKeyPointerName(server), Math.max(newest, 1))]);
}

/**
 * Adds a new binary log key, which the next start uses, and the key that InnoDB will request next. Only
 * mysqld knows InnoDB's current key number, because each failed rotation leaves an unused one, and a new
 * server UUID has none of them. Every missing number is therefore filled in.
 */
export function addRotationKeys(keyring: Keyring, server: string): Keyring {
  const next = 1 + findHighestKeyNumber(keyring, /^INNODBKey-.*-(\d+)$/);
  const tablespaceKeys = Array.from({ length: next }, (_, before) =>
    tablespaceKeyName(server, before + 1),
  ).filter((name) => find(keyring, name) === undefined);
  const binlogKey = binlogKeyName(server, 1 + findHighestKeyNumber(keyring, binlogKeyPattern(server)));
  return ensureServerKeys(upsertElements(keyring, [...tablespaceKeys, binlogKey].map(generateKey)), server);
}
