/**
 * Remembers the earlier passwords of the agents' accounts. Members see a changed Secret up to minutes apart, and a
 * delayed or lagging replica applies the change any number of changes later.
 */
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { listSchema, objectSchema, parseWireMessageJson, stringSchema } from "../../../api/wire/schema";
import { replaceFileAtomically } from "../../../utils/replaceFile";
import type { Connection } from "mysql2/promise";
import { connectToMysqld } from "../connections/connect";
import { logInWithKnownPassword } from "../connections/session";
import type { AccountSecrets, MysqlCredentials } from "../options";
import { getReplicationAccount } from "../sql";

/** Newest first. */
const HISTORY = objectSchema({ system: listSchema(stringSchema), replication: listSchema(stringSchema) });

export const getPasswordHistoryPath = (runDirectory: string): string => join(runDirectory, "passwords.json");

/**
 * Adds `previousPasswords`. The history is in the pod's run directory, so it survives the agent and is in no
 * backup or volume snapshot. User names stay as first read, because the accounts are created once and a fence
 * exempts them by name.
 */
export function trackPreviousPasswords(
  read: () => Promise<AccountSecrets>,
  runDirectory: string,
): () => Promise<AccountSecrets> {
  let known: Promise<Required<Pick<AccountSecrets, "system" | "replication">>> | undefined;
  let latest = "";
  const file = getPasswordHistoryPath(runDirectory);
  const record = async (secrets: AccountSecrets, earlier: typeof known): NonNullable<typeof known> => {
    const before = await earlier;
    const parsed = parseWireMessageJson(HISTORY, await readFile(file, "utf8").catch(() => ""));
    const saved = typeof parsed === "string" ? undefined : parsed;
    const system = addHistory(secrets.system, before?.system, saved?.system);
    const replication = addHistory(getReplicationAccount(secrets), before?.replication, saved?.replication);
    const text = JSON.stringify({ system: listPasswords(system), replication: listPasswords(replication) });
    // A full disk must not prevent a login.
    if (text !== JSON.stringify(saved))
      await replaceFileAtomically(file, text, {
        durability: "nothing",
        temporaryPath: `${file}.${randomUUID()}`,
      }).catch(() => undefined);
    return { system, replication };
  };
  return async () => {
    const secrets = await read();
    const current = `${secrets.system.password}\0${getReplicationAccount(secrets).password}`;
    if (known === undefined || current !== latest) known = record(secrets, known);
    latest = current;
    return { ...secrets, ...(await known) };
  };
}

function addHistory(
  current: MysqlCredentials,
  before: MysqlCredentials | undefined,
  saved: readonly string[] = [],
): MysqlCredentials {
  const { password } = current;
  const previousPasswords = [
    ...new Set([password, ...(before ? listPasswords(before) : []), ...saved]),
  ].slice(1);
  return { username: (before ?? current).username, password, previousPasswords };
}

export const listPasswords = ({ password, previousPasswords = [] }: MysqlCredentials): string[] => [
  password,
  ...previousPasswords,
];

/** Opens a connection of the agent's account outside its sessions. @throws as `connectToMysqld` */
export const connectAsAgent = (socketPath: string, { system }: AccountSecrets): Promise<Connection> =>
  logInWithKnownPassword(system, (password) =>
    connectToMysqld({ socketPath, user: system.username, password }),
  );
