/** Installs the library that an encrypted cluster's mysqld preloads (fileRules.c). */
import { join } from "node:path";
import { installLibrary } from "../../utils/installLibrary";
import compiled from "./fileRules.json";

/** Returns the environment that loads it. The server must encrypt its binary log, or have none. */
export function installFileRules(directory: string): Readonly<Record<string, string>> {
  const file = installLibrary(join(directory, "fileRules.so"), compiled.libraries);
  return file === undefined ? {} : { LD_PRELOAD: file };
}
