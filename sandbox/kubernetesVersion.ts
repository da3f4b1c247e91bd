/**
 * Supports another Kubernetes version, such as `KUBERNETES=1.30.14`, to test the oldest supported release.
 * Its components are built separately from a generated Go module. etcd, DNS and the provisioner do not
 * change.
 */
import { UserFacingError } from "../scripts/lib/run";

/** The binaries that another Kubernetes version replaces. */
export const KUBERNETES_BINARY_NAMES = [
  "kube-apiserver",
  "kube-controller-manager",
  "kube-proxy",
  "kube-scheduler",
  "kubectl",
  "kubelet",
] as const;

/**
 * Returns the requested version, or undefined for the default. @throws UserFacingError if it is malformed.
 */
export function parseKubernetesVersionOverride(
  defaultVersion: string,
  requested = process.env["KUBERNETES"] ?? "",
): string | undefined {
  const version = requested.trim().replace(/^v/, "");
  if (version === "" || version === defaultVersion) return undefined;
  if (/^1\.\d+\.\d+$/.test(version)) return version;
  throw new UserFacingError(`KUBERNETES must be a version such as 1.30.14; got ${JSON.stringify(requested)}`);
}

/**
 * Modules that Kubernetes requires at v0.0.0 and publishes separately. Listing a module that a version does
 * not have is harmless.
 */
const STAGING_MODULES = [
  "api apiextensions-apiserver apimachinery apiserver cli-runtime client-go cloud-provider cluster-bootstrap",
  "code-generator component-base component-helpers controller-manager cri-api cri-client csi-translation-lib",
  "dynamic-resource-allocation endpointslice externaljwt kms kube-aggregator kube-controller-manager kube-proxy",
  "kube-scheduler kubectl kubelet legacy-cloud-providers metrics mount-utils pod-security-admission",
  "sample-apiserver sample-cli-plugin sample-controller",
].flatMap((line) => line.split(" "));

export function renderKubernetesGoMod(version: string): string {
  const released = `v0.${version.slice(2)}`;
  const replace = STAGING_MODULES.map((name) => `\tk8s.io/${name} => k8s.io/${name} ${released}`);
  return [
    "module porpoise.dev/sandbox/kubernetes",
    "go 1.22",
    `require k8s.io/kubernetes v${version}`,
    `replace (\n${replace.join("\n")}\n)`,
    "",
  ].join("\n\n");
}
