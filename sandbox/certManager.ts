/** Runs cert-manager's controllers for the tests that need them. `up` does not start them. */
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildGoTestTool } from "./binaries";
import { SANDBOX_CONTROL_PLANE } from "./config";
import { applyManifests, kubectl } from "./kube";
import { SANDBOX_PKI_FILES } from "./pki";
import { findDaemonPid } from "./processes";
import { startSandboxDaemon } from "./daemon";
import { pollUntilTrue } from "../scripts/lib/run";

const NAME = "cert-manager";
/** The namespace that holds the Secrets of ClusterIssuers. */
export const CLUSTER_ISSUER_NAMESPACE = NAME;

/** Starts cert-manager unless it is running. The first call builds it, which takes minutes. */
export async function startCertManager(): Promise<void> {
  const program = await buildGoTestTool(NAME);
  if (findDaemonPid(NAME) !== undefined) return;
  const crds = listCrdFileArgs(program);
  // One CRD is too large for the annotation that a client-side apply adds.
  await kubectl(["apply", "--server-side", ...crds]);
  await kubectl(["wait", "--for=condition=Established", "--timeout=30s", ...crds]);
  await applyManifests([
    { apiVersion: "v1", kind: "Namespace", metadata: { name: CLUSTER_ISSUER_NAMESPACE } },
  ]);
  startSandboxDaemon({
    name: NAME,
    netns: SANDBOX_CONTROL_PLANE.netns,
    command: [program, `--kubeconfig=${SANDBOX_PKI_FILES.kubeconfig("addons")}`],
  });
}

/** Stops cert-manager and deletes its CRDs and their objects. */
export async function removeCertManager(): Promise<void> {
  const crds = listCrdFileArgs(await buildGoTestTool(NAME));
  await kubectl(["delete", "--ignore-not-found", ...crds], { timeoutMs: 120_000 });
  const pid = findDaemonPid(NAME);
  if (pid === undefined) return;
  process.kill(pid, "SIGTERM");
  await pollUntilTrue("cert-manager to exit", 30_000, () => findDaemonPid(NAME) === undefined);
}

function listCrdFileArgs(program: string): string[] {
  const folder = join(dirname(program), "deploy/crds");
  if (!existsSync(folder)) throw new Error(`${folder} is missing; delete ${dirname(program)} to rebuild it`);
  const files = readdirSync(folder).filter((file) => file.endsWith(".yaml"));
  return files.flatMap((file) => ["-f", join(folder, file)]);
}
