/** Deploys successive revisions of a set of objects to the sandbox with Helm 4 or with Flux's apply engine. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { dump } from "js-yaml";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildGoTestTool } from "../../../sandbox/binaries";
import { getKubectlTarget } from "../../../sandbox/kube";
import { runHostCommand, writeFileWithParents } from "../../../scripts/lib/run";
import { readDocCommands } from "../../samples/docCommands";
import { readFluxSpec } from "../../kit/gitOps/healthRules";
import { installHelm } from "../../kit/gitOps/installHelm";

const COMMAND_TIMEOUT_MS = 700_000;

export interface DeployOptions {
  /** How long to wait for the objects to become healthy. With 0, the tool does not wait. Defaults to 600. */
  readonly waitSeconds?: number;
}

export interface Release {
  /** Applies the objects, prunes the others and waits. Returns the tool's output. @throws with its error. */
  deploy(objects: readonly KubeObject[], options?: DeployOptions): Promise<string>;
  /** Removes the release, which prunes all of its objects. */
  uninstall(): Promise<string>;
}

export class HelmRelease implements Release {
  private readonly directory = mkdtempSync(join(tmpdir(), "porpoise-helm-"));

  constructor(private readonly namespace: string) {}

  /** Runs the command that docs/gitops.md prints. */
  deploy(objects: readonly KubeObject[], { waitSeconds }: DeployOptions = {}): Promise<string> {
    const chart = join(this.directory, "chart");
    writeFileWithParents(
      join(chart, "Chart.yaml"),
      dump({ apiVersion: "v2", name: "shop", version: "1.0.0" }),
    );
    const documents = objects.map((object) => dump(object, { noRefs: true }));
    writeFileWithParents(join(chart, "templates", "objects.yaml"), documents.join("---\n"));
    const [line = ""] = readDocCommands("helm", "gitops.md");
    if (waitSeconds === undefined) return this.run(line);
    return this.run(
      line.replace(/--wait --timeout \w+/, waitSeconds ? `--wait --timeout ${waitSeconds}s` : ""),
    );
  }

  uninstall(): Promise<string> {
    return this.run("helm uninstall shop");
  }

  /** Runs a shell command next to the chart. Helm uses the release's namespace. */
  async run(line: string): Promise<string> {
    const { kubeconfig, kubectl } = getKubectlTarget();
    const PATH = [dirname(await installHelm(4)), dirname(kubectl), process.env["PATH"]].join(":");
    return runHostCommand("bash", ["--norc", "-c", line], {
      cwd: this.directory,
      env: { HOME: this.directory, KUBECONFIG: kubeconfig, HELM_NAMESPACE: this.namespace, PATH },
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
  }

  deleteChart(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export class FluxRelease implements Release {
  /** Like Flux's inventory, these are the objects that the next revision may prune. */
  private inventory: readonly KubeObject[] = [];

  constructor(private readonly namespace: string) {}

  /** Uses the health rules of the example Kustomization, unless `usesHealthRules` is false. */
  async deploy(
    objects: readonly KubeObject[],
    {
      waitSeconds = 600,
      usesHealthRules = true,
    }: DeployOptions & { readonly usesHealthRules?: boolean } = {},
  ): Promise<string> {
    const { wait, healthCheckExprs } = readFluxSpec();
    const request = {
      name: "shop",
      namespace: this.namespace,
      objects,
      previous: this.inventory,
      wait: wait && waitSeconds > 0,
      healthCheckExprs: usesHealthRules ? healthCheckExprs : [],
      timeoutSeconds: waitSeconds,
    };
    // A failed revision may have created some of its objects, and may have pruned nothing.
    this.inventory = [...this.inventory, ...objects];
    const changes = await runHostCommand(await buildGoTestTool("flux"), [], {
      input: JSON.stringify(request),
      env: { KUBECONFIG: getKubectlTarget().kubeconfig },
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
    this.inventory = objects;
    return changes;
  }

  uninstall(): Promise<string> {
    return this.deploy([], { waitSeconds: 0 });
  }
}
