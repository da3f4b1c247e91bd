/** Manifests and shell commands that several installation tests share. */
import { dirname } from "node:path";
import { dump } from "js-yaml";
import { buildInstallManifests, type InstallManifestInput } from "../../cli/install/buildManifests";
import type { InstallOptions, KubernetesManifest } from "../../cli/install/manifest";
import { parseInstallOptions } from "../../cli/install/options";
import config from "../../package.json";
import { getSandboxBinaryPath } from "../../sandbox/binaries";
import { readCrds } from "../../scripts/build";
import { packBundlesForConfigMaps } from "../../scripts/images/packages";
import { runHostCommand } from "../../scripts/lib/run";
import type { TestApiServer } from "../kit/apiserver/start";
import { readSamplePeprBuild } from "../samples/peprBuild";

/** Builds an installation from a recorded `pepr build`, so that a test needs no build. */
export function buildSampleManifests(
  options: InstallOptions = parseInstallOptions({}),
  packages: InstallManifestInput["packages"] = [],
): KubernetesManifest[] {
  const parts = { generated: readSamplePeprBuild(), crds: readCrds(), rbac: config.pepr };
  return buildInstallManifests({ ...parts, revision: "of a test", packages, options });
}

export const buildSampleManifestsWithBundle = (options: InstallOptions): KubernetesManifest[] =>
  buildSampleManifests(options, [
    packBundlesForConfigMaps("module", { "pepr-porpoise.js": Buffer.from("run()") }),
  ]);

export const formatManifests = (manifests: readonly KubernetesManifest[]): string =>
  manifests.map((manifest) => dump(manifest, { noRefs: true })).join("---\n");

/** Runs a command line from the manual as the API server's administrator. */
export function runDocumentedCommand(api: TestApiServer, line: string): Promise<string> {
  const PATH = `${dirname(getSandboxBinaryPath("kubectl"))}:${process.env["PATH"] ?? ""}`;
  const env = { HOME: dirname(api.kubeconfig), KUBECONFIG: api.kubeconfig, PATH };
  return runHostCommand("bash", ["--norc", "-euo", "pipefail", "-c", line], { env, timeoutMs: 120_000 });
}
