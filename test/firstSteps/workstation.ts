/** A new user's machine: an empty directory, the system's Node.js, and an empty prefix for `npm install -g`. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { runHostCommand } from "../../scripts/lib/run";
import { getPathWithoutNodeModules } from "../kit/systemPath";

export class FreshWorkstation {
  private readonly root = mkdtempSync(join(tmpdir(), "porpoise-user-"));
  readonly directory = join(this.root, "work");

  /** @param sandbox gives the user kubectl and a kubeconfig for that sandbox. */
  constructor(private readonly sandbox?: { readonly kubeconfig: string; readonly bin: string }) {
    mkdirSync(this.directory);
  }

  /** Runs the lines in one shell, with this repository in place of `URL`. Returns both output streams. */
  runShell(lines: readonly string[], input = ""): Promise<string> {
    const script = ["exec 2>&1", ...lines].join("\n").replaceAll(/\bURL\b/g, `file://${CHECKOUT_ROOT}`);
    const prefix = join(this.root, "global");
    const env = {
      PATH: [join(prefix, "bin"), this.sandbox?.bin, getPathWithoutNodeModules()].filter(Boolean).join(":"),
      KUBECONFIG: this.sandbox?.kubeconfig ?? "",
      npm_config_prefix: prefix,
    };
    // npx and vitest export settings that a user's shell does not have.
    const unset = ["NODE_ENV", "NODE", "npm_command", "npm_config_local_prefix"].flatMap((name) => [
      "-u",
      name,
    ]);
    const shell = ["bash", "--norc", "-euo", "pipefail", "-c", script];
    return runHostCommand("env", [...unset, ...shell], {
      cwd: this.directory,
      env,
      input,
      timeoutMs: 3_000_000,
    });
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
