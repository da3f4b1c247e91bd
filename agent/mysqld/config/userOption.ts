/** Reads options from the user's my.cnf. */
import { toBareOptionName } from "../../../api/mysql/options";

/** Returns the option's last value without quotes, or undefined if it is not set. `option` has no prefix. */
export function getMyCnfOption(userConfig: string, option: string): string | undefined {
  const lines = userConfig.split("\n").map((line) => line.split("="));
  const found = lines.filter(([name = ""]) => toBareOptionName(name) === option).at(-1);
  return found
    ?.slice(1)
    .join("=")
    .trim()
    .replace(/^(["'])(.*)\1$/, "$2");
}
