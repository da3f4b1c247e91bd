/** Runs cert-manager's controllers for the tests that need them. `up` does not start them. */
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildTool } from "./build";
import { CONTROL_PLANE } from "./config";
import { applyManifests, kubectl } from "./kube";
import { pki } from "./pki";
import { daemonPid } from "./processes";
import { startDaemon } from "./daemon";
import { until } from "./run";

const NAME = "cert-manager";
/** The namespace that holds the Secrets of ClusterIssuers. */
export const ISSUERS_NAMESPACE = NAME;

/** Starts cert-manager unless it is running. The first call builds it, which takes minutes. */
export async function startCertManager(): Promise<void> {
  const program = await buildTool(NAME);
  if (daemonPid(NAME) !== undefined) return;
  const crds = definitionsBeside(program);
  // One CRD is too large for the annotation that a client-side apply adds.
  await kubectl(["apply", "--server-side", ...crds]);
  await kubectl(["wait", "--for=condition=Established", "--timeout=30s", ...crds]);
  await applyManifests([{ apiVersion: "v1", kind: "Namespace", metadata: { name: ISSUERS_NAMESPACE } }]);
  startDaemon({
    name: NAME,
    netns: CONTROL_PLANE.netns,
    command: [program, `--kubeconfig=${pki.kubeconfig("addons")}`],
  });
}

/** Stops cert-manager and deletes its CRDs and their objects. */
export async function removeCertManager(): Promise<void> {
  const crds = definitionsBeside(await buildTool(NAME));
  await kubectl(["delete", "--ignore-not-found", ...crds], { timeoutMs: 120_000 });
  const pid = daemonPid(NAME);
  if (pid === undefined) return;
  process.kill(pid, "SIGTERM");
  await until("cert-manager to exit", 30_000, () => daemonPid(NAME) === undefined);
}

function definitionsBeside(program: string): string[] {
  const folder = join(dirname(program), "deploy/crds");
  if (!existsSync(folder)) throw new Error(`${folder} is missing; delete ${dirname(program)} to rebuild it`);
  const files = readdirSync(folder).filter((file) => file.endsWith(".yaml"));
  return files.flatMap((file) => ["-f", join(folder, file)]);
}
