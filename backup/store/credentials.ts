import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { CREDENTIAL_LINE, plainKey } from "../../api/wire/storeKeys";
import { StoreError } from "./store";

/** The entries of a user's Secret, under any of the spellings that cloud tools and other operators use. */
export interface Credentials {
  /** Returns the value of the first matching name. Names must be normalised, such as `accesskeyid`. */
  find(...names: readonly string[]): string | undefined;
  /** The keys as the user wrote them. */
  readonly names: readonly string[];
  readonly values: readonly string[];
}

/** Trims values, because `kubectl create secret --from-file` keeps a trailing newline. */
export function credentialsOf(entries: readonly (readonly [name: string, value: string])[]): Credentials {
  const whole = entries
    .map(([name, value]) => [name, value.trim()] as const)
    .filter(([, value]) => value !== "");
  const lines = whole.flatMap(([, value]) =>
    [...value.matchAll(CREDENTIAL_LINE)].map(([, name = "", one = ""]) => [name, one] as const),
  );
  const all = [...lines, ...whole];
  const byName = new Map(all.map(([name, value]) => [plainKey(name), value]));
  return {
    find: (...names) => names.map((name) => byName.get(name)).find((value) => value !== undefined),
    names: whole.map(([name]) => name),
    values: all.map(([, value]) => value),
  };
}

/** Reads a mounted Secret. Kubernetes' own links in it begin with two dots. */
export async function readCredentials(folder: string): Promise<Credentials> {
  const names = (await readdir(folder)).filter((name) => !name.startsWith(".."));
  return credentialsOf(
    await Promise.all(names.map(async (name) => [name, await readFile(join(folder, name), "utf8")] as const)),
  );
}

export const lacking = ({ names }: Credentials, wanted: string): StoreError =>
  new StoreError(
    `the store's Secret has no usable credentials (keys found: ${names.join(", ") || "none"}); add ${wanted} to it`,
  );
