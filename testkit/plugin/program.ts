/** Runs the real `kubectl porpoise`, with the plugin on the PATH. */
import { execFile } from "node:child_process";
import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pageDefinition } from "../../cli/console/bundle";
import { loginsAlone } from "../../cli/plugin/loginsAlone";
import { bundleOne } from "../../images/bundle";
import { CHECKOUT } from "../../scripts/lib/directories";
import type { Admin } from "../../sandbox/kube";

const FOLDER = join("out", "plugin");

/** Bundles the current sources and returns the directory to add to the PATH. */
export async function buildPlugin(): Promise<string> {
  const folder = join(CHECKOUT, FOLDER);
  // These options match those of the npm package (scripts/package.ts).
  const form = { define: await pageDefinition(), plugins: [loginsAlone] };
  await bundleOne(CHECKOUT, "cli/plugin/main.ts", join(FOLDER, "plugin.js"), form);
  const program = join(folder, "kubectl-porpoise");
  await writeFile(program, `#!/bin/sh\nexec "${process.execPath}" "${folder}/plugin.js" "$@"\n`);
  await chmod(program, 0o755);
  return folder;
}

export interface Typed {
  readonly out: string;
  readonly err: string;
  readonly code: number;
}

export type Type = (...line: readonly string[]) => Promise<Typed>;

/** Returns a function that runs `kubectl porpoise` with the given arguments, without a terminal. */
export async function pluginOf({ kubeconfig, kubectl }: Admin, limitMs = 60_000): Promise<Type> {
  const PATH = `${await buildPlugin()}:${process.env["PATH"]}`;
  const options = { env: { ...process.env, KUBECONFIG: kubeconfig, PATH, TZ: "UTC" }, timeout: limitMs };
  return (...line) =>
    new Promise((told) => {
      const child = execFile(kubectl, ["porpoise", ...line], options, (error, out, err) =>
        told({ out, err, code: error ? Number(error.code ?? 128) : 0 }),
      );
      child.stdin?.end();
    });
}
