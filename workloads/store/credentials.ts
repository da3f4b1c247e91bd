import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { CREDENTIAL_LINE_PATTERN, normaliseCredentialKey } from "../../api/wire/storeKeys";
import { StoreError } from "./store";

/** The entries of a user's Secret, under any of the spellings that cloud tools and other operators use. */
export interface StoreCredentials {
  /** Returns the value of the first matching name. Names must be normalised, such as `accesskeyid`. */
  find(...names: readonly string[]): string | undefined;
  /** The keys as the user wrote them. */
  readonly names: readonly string[];
  readonly values: readonly string[];
}

/** Trims values, because `kubectl create secret --from-file` keeps a trailing newline. */
export function parseStoreCredentials(
  entries: readonly (readonly [name: string, value: string])[],
): StoreCredentials {
  const trimmed = entries
    .map(([name, value]) => [name, value.trim()] as const)
    .filter(([, value]) => value !== "");
  const lines = trimmed.flatMap(([, value]) =>
    [...value.matchAll(CREDENTIAL_LINE_PATTERN)].map(([, name = "", one = ""]) => [name, one] as const),
  );
  const all = [...lines, ...trimmed];
  const byName = new Map(all.map(([name, value]) => [normaliseCredentialKey(name), value]));
  return {
    find: (...names) => names.map((name) => byName.get(name)).find((value) => value !== undefined),
    names: trimmed.map(([name]) => name),
    values: all.map(([, value]) => value),
  };
}

/** Reads a mounted Secret. Kubernetes' own links in it begin with two dots. */
export async function readStoreCredentials(folder: string): Promise<StoreCredentials> {
  const names = (await readdir(folder)).filter((name) => !name.startsWith(".."));
  return parseStoreCredentials(
    await Promise.all(names.map(async (name) => [name, await readFile(join(folder, name), "utf8")] as const)),
  );
}

export const createMissingCredentialsError = (
  { names }: StoreCredentials,
  requiredKeys: string,
): StoreError =>
  new StoreError(
    `the store's Secret has no usable credentials (keys found: ${names.join(", ") || "none"}); add ${requiredKeys} to it`,
  );
