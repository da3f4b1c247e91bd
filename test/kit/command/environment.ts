/** Reads a command's settings from environment variables. */

/** Throws if the variable is set to anything but a positive number. */
export function readPositiveNumberFromEnv(name: string, fallback: number): number {
  const text = process.env[name] ?? "";
  const value = text === "" ? fallback : Number(text);
  if (!Number.isFinite(value) || value <= 0) throw new Error(`${name} must be a number above 0; got ${text}`);
  return value;
}

/** Throws if the variable is set to anything but a key of `choices`. */
export function readChoiceFromEnv<Key extends string>(
  name: string,
  fallback: Key,
  choices: Readonly<Record<Key, unknown>>,
): Key {
  const text = process.env[name] ?? "";
  if (text === "") return fallback;
  const keys = Object.keys(choices) as Key[];
  const found = keys.find((key) => key === text);
  if (found === undefined) throw new Error(`${name} must be one of ${keys.join(", ")}; got ${text}`);
  return found;
}
