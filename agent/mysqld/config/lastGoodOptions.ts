/**
 * Stores the user's my.cnf with which mysqld last started successfully, next to the data directory.
 *
 * An option that prevents mysqld from starting would keep every restarted member down while it is in the
 * spec. The member instead falls back to its previous options and reports why.
 */
import { readFile } from "node:fs/promises";
import { toBareOptionName } from "../../../api/mysql/options";
import { replaceFileAtomically } from "../../../utils/replaceFile";
import { extractUserConfig } from "./config";

const getFilePath = (datadir: string): string => `${datadir}.cnf`;

/** Returns undefined if mysqld has never started on this volume. */
export function readLastGoodConfig(datadir: string): Promise<string | undefined> {
  return readFile(getFilePath(datadir), "utf8").catch(() => undefined);
}

/** Reads the user's part of the generated my.cnf that the running mysqld was started with. */
export const readStartupUserConfig = async (configFile: string): Promise<string | undefined> =>
  extractUserConfig(await readFile(configFile, "utf8"));

/** Used when the agent adopts a running mysqld. */
export async function saveLastGoodConfigIfMissing(datadir: string, configFile: string): Promise<void> {
  if ((await readLastGoodConfig(datadir)) === undefined)
    await saveStartupConfigAsLastGood(datadir, configFile);
}

/** @throws when the volume cannot be written to */
export async function saveStartupConfigAsLastGood(datadir: string, configFile: string): Promise<void> {
  const userConfig = await readStartupUserConfig(configFile);
  if (userConfig !== undefined) await saveLastGoodConfig(datadir, userConfig);
}

/** @throws when the volume cannot be written to */
export async function saveLastGoodConfig(datadir: string, userConfig: string): Promise<void> {
  if ((await readLastGoodConfig(datadir)) === userConfig) return;
  await replaceFileAtomically(getFilePath(datadir), userConfig, { durability: "nothing" });
}

export function listChangedMysqlOptions(before: string, after: string): string[] {
  const [was, is] = [parseOptions(before), parseOptions(after)];
  return [...new Set([...was.keys(), ...is.keys()])].filter((name) => was.get(name) !== is.get(name)).sort();
}

function parseOptions(text: string): ReadonlyMap<string, string> {
  const lines = text.split("\n").filter((line) => /^\s*[a-z]/i.test(line));
  return new Map(
    lines.map((line) => {
      const [name = "", ...value] = line.split("=");
      return [toBareOptionName(name), value.join("=").trim()];
    }),
  );
}
