/**
 * Sizes: Kubernetes' quantities ("10Gi", "500M") and MySQL's own ("20G", "512M", where K to E are powers of
 * 1024).
 */

const BINARY = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];
const DECIMAL = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
const MYSQL = ["K", "M", "G", "T", "P", "E"];

/** The value of each unit in billionths, the smallest fraction that Kubernetes supports. */
const BILLIONTHS: ReadonlyMap<string, bigint> = new Map([
  ...DECIMAL.map((unit, at) => [unit, 1000n ** BigInt(at)] as const),
  ...BINARY.map((unit, at) => [unit, 10n ** 9n * 1024n ** BigInt(at + 1)] as const),
]);

/** A number followed by a unit or an exponent: "1E" is 10^18, and "1E3" is 1,000. */
const QUANTITY = /^\+?(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d{1,2})|([a-zA-Z]*))$/;

/**
 * Returns a quantity in billionths, rounded up as Kubernetes does, or undefined if it is invalid. Negative
 * values are invalid, as in the schema.
 */
export function parseQuantityNanos(text: string | number): bigint | undefined {
  const [, whole = "", part = "", exponent = "0", unit = ""] = QUANTITY.exec(String(text)) ?? [];
  const factor = BILLIONTHS.get(unit);
  if (factor === undefined || whole + part === "") return undefined;
  const power = Number(exponent) - part.length;
  const [number, scale] = [BigInt(whole + part) * factor, 10n ** BigInt(Math.abs(power))];
  return power >= 0 ? number * scale : (number + scale - 1n) / scale;
}

/**
 * Returns the quantity as the smallest possible integer with a unit. Users normally write it that way, so
 * most values are unchanged. Invalid text is returned as it is.
 */
export function canonicaliseQuantity(text: string | number): string {
  const exact = parseQuantityNanos(text);
  if (exact === undefined || exact === 0n) return exact === undefined ? String(text) : "0";
  let [unit, number] = ["n", exact];
  for (const [name, factor] of BILLIONTHS)
    if (exact % factor === 0n && exact / factor < number) [unit, number] = [name, exact / factor];
  return `${number}${unit}`;
}

/** Returns a memory or storage quantity in bytes. @throws Error if the text is not a quantity. */
export function parseQuantity(text: string | number): number {
  const exact = parseQuantityNanos(text);
  if (exact === undefined)
    throw new Error(`invalid quantity "${text}": use a number followed by Ki, Mi, Gi or Ti`);
  return Number(exact / 10n ** 9n);
}

/** Returns the bytes of a mysqld size ("20G", "512m", "1048576"), or undefined if it is invalid. */
export function parseMysqlSize(text: string): number | undefined {
  const match = /^(\d+)([kmgtpe])?$/i.exec(text.trim());
  if (match === null) return undefined;
  return Number(match[1]) * 1024 ** (MYSQL.indexOf((match[2] ?? "").toUpperCase()) + 1);
}

/** Rounds down to whole gigabytes, or to whole megabytes below 4G. */
export function formatMysqlSize(bytes: number): string {
  const gigabytes = Math.floor(bytes / 1024 ** 3);
  return gigabytes >= 4 ? `${gigabytes}G` : `${Math.floor(bytes / 1024 ** 2)}M`;
}

/** Bytes as a Kubernetes quantity, rounded down to a tenth of the largest unit: "8.2Gi". */
export function formatQuantity(bytes: number): string {
  for (let power = BINARY.length; power >= 1; power -= 1) {
    if (bytes >= 1024 ** power)
      return `${Math.floor((bytes / 1024 ** power) * 10) / 10}${BINARY[power - 1] ?? ""}`;
  }
  return String(Math.floor(bytes));
}
