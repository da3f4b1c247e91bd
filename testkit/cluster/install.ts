/** Starts the sandbox and installs Porpoise from this checkout, skipping steps that are up to date. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CHECKOUT } from "../../scripts/lib/directories";
import { listPodProgramSourceFiles, moduleSources } from "../../scripts/lib/sourceFiles";
import { paths } from "../../sandbox/config";
import { admin, kubectl } from "../../sandbox/kube";
import { run } from "../../sandbox/run";
import { isUp, up } from "../../sandbox/up";
import { filesBelow } from "../../images/files";
import { buildModule } from "../../images/porpoise";

/** Lists the inputs of the image and the manifests. */
const listInputFiles = (): readonly string[] => [
  ...moduleSources(),
  ...listPodProgramSourceFiles(),
  ...filesBelow(join(CHECKOUT, "scripts")),
  join(CHECKOUT, "package-lock.json"),
];

/** The marker holds the hash of the installed sources. It is deleted together with the sandbox's state. */
const marker = (): string => join(paths().state, "installed");

export type Step = <T>(name: string, work: () => Promise<T>) => Promise<T>;

/** Starts the sandbox, then builds and deploys Porpoise. `step` reports each step that has to run. */
export async function install(step: Step): Promise<void> {
  if (!(await isUp())) await step("sandbox: Kubernetes on three nodes", up);
  const wanted = fingerprint();
  if (existsSync(marker()) && readFileSync(marker(), "utf8") === wanted && (await available())) return;
  await step("Porpoise built", buildModule);
  await step("Porpoise deployed", () => deploy());
  writeFileSync(marker(), wanted);
}

/**
 * Deploys a checkout with its own `npm run deploy`. See docs/install.md for `settings`. The next call of
 * `ensureInstalledInSandbox` will reinstall.
 */
export async function deploy(
  checkout = CHECKOUT,
  settings: Readonly<Record<string, string>> = {},
): Promise<void> {
  rmSync(marker(), { force: true });
  const env = { ...settings, KUBECONFIG: admin().kubeconfig };
  await run("npm", ["run", "--silent", "deploy"], { cwd: checkout, env, timeoutMs: 300_000 });
}

export async function available(): Promise<boolean> {
  const path = '{range .items[*]}{.status.availableReplicas}/{.spec.replicas}{"\\n"}{end}';
  const lines = await kubectl(["-n", "pepr-system", "get", "deployments", "-o", `jsonpath=${path}`]);
  const counts = lines.trim().split("\n");
  return counts.every((count) => /^(\d+)\/\1$/.test(count));
}

/** The hash identifies the image, because the same sources always produce the same image. */
export function fingerprint(): string {
  const hash = createHash("sha256");
  for (const file of listInputFiles()) {
    if (!file.endsWith(".test.ts")) hash.update(file).update(readFileSync(file));
  }
  return hash.digest("hex");
}
