/**
 * Stores the user's my.cnf with which mysqld last started successfully, next to the data directory.
 *
 * An option that prevents mysqld from starting would keep every restarted member down while it is in the
 * spec. The member instead falls back to its previous options and reports why.
 */
import { readFile } from "node:fs/promises";
import { bareOption } from "../../api/mysql/options";
import { replaceFile } from "../../api/wire/replaceFile";
import { usersPart } from "./config";

const fileOf = (datadir: string): string => `${datadir}.cnf`;

/** Returns undefined if mysqld has never started on this volume. */
export function readLastGood(datadir: string): Promise<string | undefined> {
  return readFile(fileOf(datadir), "utf8").catch(() => undefined);
}

/** Reads the user's part of the generated my.cnf that the running mysqld was started with. */
export const startedWith = async (configFile: string): Promise<string | undefined> =>
  usersPart(await readFile(configFile, "utf8"));

/** Used when the agent adopts a running mysqld. */
export async function saveRunning(datadir: string, configFile: string): Promise<void> {
  if ((await readLastGood(datadir)) === undefined) await saveStarted(datadir, configFile);
}

/** @throws when the volume cannot be written to */
export async function saveStarted(datadir: string, configFile: string): Promise<void> {
  const users = await startedWith(configFile);
  if (users !== undefined) await saveLastGood(datadir, users);
}

/** @throws when the volume cannot be written to */
export async function saveLastGood(datadir: string, userConfig: string): Promise<void> {
  if ((await readLastGood(datadir)) === userConfig) return;
  await replaceFile(fileOf(datadir), userConfig, { synced: "nothing" });
}

/** Returns the names of the options that differ between two my.cnf texts. */
export function changedOptions(before: string, after: string): string[] {
  const [was, is] = [optionsIn(before), optionsIn(after)];
  return [...new Set([...was.keys(), ...is.keys()])].filter((name) => was.get(name) !== is.get(name)).sort();
}

function optionsIn(text: string): ReadonlyMap<string, string> {
  const lines = text.split("\n").filter((line) => /^\s*[a-z]/i.test(line));
  return new Map(
    lines.map((line) => {
      const [name = "", ...value] = line.split("=");
      return [bareOption(name), value.join("=").trim()];
    }),
  );
}
