/**
 * Passwords as the kubelet mounts them: a directory each, a file a key. They rotate.
 *
 * People's passwords are taken byte for byte: an application that reads the same Secret also gets the line
 * break that `echo` left at its end. Names are trimmed, and so are the agents' own passwords, on members of
 * every release.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Account, Secrets } from "./options";
import { replicationAccount } from "./sql";

/** @throws Error when `system` is missing; root and app may be. */
export async function readSecrets(directory: string): Promise<Secrets> {
  const [system, replication, root, app, database] = await Promise.all([
    account(join(directory, "system")),
    account(join(directory, "system"), "repl-"),
    account(join(directory, "root"), "", whole),
    account(join(directory, "app"), "", whole),
    key(join(directory, "app"), "database"),
  ]);
  if (system === undefined) throw new Error(`no secret at ${join(directory, "system")}`);
  return {
    system,
    replication,
    root,
    app: app === undefined || database === undefined ? undefined : { ...app, database },
  };
}

/** How old the passwords in memory may be, ms. */
const KEPT_MS = 5_000;

/**
 * The same from memory: an election asks six times for nine files, on busy CPUs. If a later read fails, the
 * last values stay. The first call reads. @throws as {@link readSecrets}
 */
export function cachedSecrets(directory: string, everyMs = KEPT_MS): () => Promise<Secrets> {
  let kept: Promise<Secrets> | undefined;
  const read = async (): Promise<Secrets> => {
    const secrets = await readSecrets(directory);
    if (isDeepStrictEqual(secrets, await kept)) return secrets;
    // Files that are read while they change are a mixture of old and new: the next look has the new ones.
    if (isDeepStrictEqual(secrets, await readSecrets(directory))) kept = Promise.resolve(secrets);
    return secrets;
  };
  setInterval(() => void read().catch(() => undefined), everyMs).unref();
  return () => kept ?? read();
}

/**
 * The same, with the previous passwords of the agents' own accounts. Members read a changed Secret up to
 * minutes apart: until the leader has brought it into mysqld, the previous passwords are the ones that work.
 * Names stay as they were first read: the accounts are made once, and a fence spares them by their names.
 */
export function withFormerPasswords(read: () => Promise<Secrets>): () => Promise<Secrets> {
  const [system, replication] = [memory(), memory()];
  return async () => {
    const secrets = await read();
    return {
      ...secrets,
      system: system(secrets.system),
      replication: replication(replicationAccount(secrets)),
    };
  };
}

function memory(): (account: Account) => Account {
  let known: Account | undefined;
  return ({ username, password }) => {
    if (known === undefined) known = { username, password };
    else if (password !== known.password) known = { ...known, password, previousPassword: known.password };
    return known;
  };
}

async function account(directory: string, prefix = "", readPassword = key): Promise<Account | undefined> {
  const [username, password] = await Promise.all([
    key(directory, `${prefix}username`),
    readPassword(directory, `${prefix}password`),
  ]);
  return username === undefined || password === undefined ? undefined : { username, password };
}

const whole = (directory: string, name: string): Promise<string | undefined> =>
  readFile(join(directory, name), "utf8").catch(() => undefined);

async function key(directory: string, name: string): Promise<string | undefined> {
  return (await whole(directory, name))?.trim();
}
