/** Starts the sandbox and installs this checkout's Porpoise in it; skips what is done already. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CHECKOUT } from "../../scripts/lib/directories";
import { paths } from "../../sandbox/config";
import { admin, kubectl } from "../../sandbox/kube";
import { run } from "../../sandbox/run";
import { isUp, up } from "../../sandbox/up";
import { filesBelow } from "../../images/files";
import { buildModule } from "../../images/porpoise";

/** What goes into our image and manifests. */
const SOURCES = [
  "agent",
  "agentClient",
  "api",
  "backup",
  "capabilities",
  "crds",
  "images",
  "keyring",
  "kinds.ts",
  "kube",
  "metrics",
  "package-lock.json",
  "package.json",
  "pepr.ts",
  "proxy",
  "runtime-patches.ts",
  "scripts",
  "webhooks",
];

/** Records what is installed; in the sandbox's state, so that it goes with the sandbox. */
const marker = (): string => join(paths().state, "installed");

export type Step = <T>(name: string, work: () => Promise<T>) => Promise<T>;

/** Sandbox up, Porpoise built and deployed. `step` shows what has to be done. */
export async function install(step: Step): Promise<void> {
  if (!(await isUp())) await step("sandbox: Kubernetes on three nodes", up);
  const wanted = fingerprint();
  if (existsSync(marker()) && readFileSync(marker(), "utf8") === wanted && (await available())) return;
  await step("Porpoise built", buildModule);
  await step("Porpoise deployed", () => deploy());
  writeFileSync(marker(), wanted);
}

/**
 * Installs what a checkout builds, by its own command; `settings` are those of docs/install.md. The next
 * `install` checks everything again.
 */
export async function deploy(
  checkout = CHECKOUT,
  settings: Readonly<Record<string, string>> = {},
): Promise<void> {
  rmSync(marker(), { force: true });
  const env = { ...settings, KUBECONFIG: admin().kubeconfig };
  await run("npm", ["run", "--silent", "deploy"], { cwd: checkout, env, timeoutMs: 300_000 });
}

/** Whether all deployments of Porpoise are up. */
export async function available(): Promise<boolean> {
  const path = '{range .items[*]}{.status.availableReplicas}/{.spec.replicas}{"\\n"}{end}';
  const lines = await kubectl(["-n", "pepr-system", "get", "deployments", "-o", `jsonpath=${path}`]);
  const counts = lines.trim().split("\n");
  return counts.every((count) => /^(\d+)\/\1$/.test(count));
}

/** A hash of all sources: the same sources give the same image. */
export function fingerprint(): string {
  const hash = createHash("sha256");
  for (const file of SOURCES.flatMap((source) => filesBelow(join(CHECKOUT, source)))) {
    if (!file.endsWith(".test.ts")) hash.update(file).update(readFileSync(file));
  }
  return hash.digest("hex");
}
