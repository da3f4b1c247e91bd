/** Identifies the installed release and compares it with the one being installed. */
import type { KubeObject } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import { NAMESPACE, RELEASE, WATCHER, type Manifest } from "../../../scripts/install/manifest";
import type { DeploymentSpec } from "../../../scripts/install/workloads";

export interface Release {
  /**
   * For example "0.1.0". Absent if the release has neither a version label nor a version as its image tag.
   */
  readonly version?: string;
  /** Identifies the module, and distinguishes two builds of the same version. */
  readonly build?: string;
}

export function releaseOf(controller: Manifest): Release {
  const { template } = controller["spec"] as DeploymentSpec;
  const [container] = template.spec.containers as readonly { readonly image?: string }[];
  const tag = /:(\d+\.\d+\.\d+[^:@/]*)$/.exec(container?.image ?? "")?.[1];
  return {
    version: controller.metadata.labels?.[RELEASE] ?? tag,
    build: template.metadata.annotations?.["porpoise.dev/module"],
  };
}

/** Returns undefined if Porpoise is not installed. */
export async function installedRelease(kube: Pick<Kube, "get">): Promise<Release | undefined> {
  const ref = { apiVersion: "apps/v1", kind: "Deployment", namespace: NAMESPACE, name: WATCHER };
  const found = await kube.get<Manifest & KubeObject>(ref);
  return found && releaseOf(found);
}

/** "0.1.0 (build 1f0c6a2b)" */
export const releaseText = ({ version, build }: Release): string =>
  `${version ?? "an unknown version"}${build === undefined ? "" : ` (build ${build.slice(0, 8)})`}`;

export function changeText(from: Release | undefined, to: Release): string {
  if (!from) return `installing Porpoise ${releaseText(to)}`;
  if (from.version === to.version && from.build === to.build)
    return `Porpoise ${releaseText(to)} is already installed; reapplying its manifests`;
  if (isOlder(to.version, from.version))
    return (
      `DOWNGRADING Porpoise from ${releaseText(from)} to ${releaseText(to)}: ` +
      "values in fields that the older release does not support will be dropped"
    );
  return `upgrading Porpoise from ${releaseText(from)} to ${releaseText(to)}`;
}

const numbersOf = (version: string): number[] => version.split(/[.+-]/).slice(0, 3).map(Number);

function isOlder(version: string | undefined, than: string | undefined): boolean {
  if (version === undefined || than === undefined) return false;
  const [a, b] = [numbersOf(version), numbersOf(than)];
  const at = a.findIndex((part, i) => part !== b[i]);
  return at >= 0 && (a[at] ?? 0) < (b[at] ?? 0);
}
