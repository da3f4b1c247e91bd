/** Sets PHP up in an unpacked root file system, as its packages' install scripts would. */
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

/** Links the command `php`, and enables each extension in the order of its priority. */
export function setUpPhp(root: string): void {
  const share = join(root, "usr/share");
  const version = /^php(\d+\.\d+)-common$/m.exec(readdirSync(share).join("\n"))?.[1];
  if (version === undefined) throw new Error(`PHP was not found in ${root}`);
  const command = join(root, "usr/bin/php");
  if (!existsSync(command)) symlinkSync(`php${version}`, command);
  const scanned = join(root, "etc/php", version, "cli/conf.d");
  mkdirSync(scanned, { recursive: true });
  for (const folder of readdirSync(share).filter((name) => name.startsWith(`php${version}-`)))
    for (const file of readdirSync(join(share, folder), { recursive: true, encoding: "utf8" })) {
      if (!file.endsWith(".ini") || basename(file).startsWith("php.ini")) continue;
      const text = readFileSync(join(share, folder, file), "utf8");
      const priority = /priority=(\d+)/.exec(text)?.[1] ?? "20";
      writeFileSync(join(scanned, `${priority}-${basename(file)}`), text);
    }
}
