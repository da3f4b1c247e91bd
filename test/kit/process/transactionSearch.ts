/** Runs `kubectl porpoise transactions` against a loopback cluster, with local processes for `kubectl exec`. */
import { basename, join } from "node:path";
import { LABEL } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { POD_ENV, POD_PATHS } from "../../../api/wire/paths";
import { startStreamingProcess } from "../../../cli/plugin/framework/processes";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { buildSampleCluster } from "../controller/fakes";
import { CliTestHarness } from "../plugin/cliHarness";
import type { LoopbackCluster, LoopbackInstance } from "./cluster";
import { POD_NODE_BINARY } from "./instance";

/** @param archiverConfig the file with the archiver's configuration, if the cluster has an archive */
export function createSearchHarness(
  cluster: LoopbackCluster,
  primary: LoopbackInstance,
  archiverConfig?: string,
): CliTestHarness {
  const harness = new CliTestHarness();
  harness.environment["TZ"] = "UTC";
  harness.nowMs = Date.now() + 3_600_000;
  const members = cluster.instances.map(({ name }) => ({
    name,
    role: name === primary.name ? "primary" : "replica",
    ready: true,
  }));
  const stores = archiverConfig === undefined ? [] : [{ name: "local", volume: { size: "1Gi" } }];
  harness.api.put({
    ...buildSampleCluster({ backup: { stores } } as never),
    status: { primary: primary.name, members },
  } as never);
  const command = [`${POD_PATHS.bin}/node`, `${POD_PATHS.bin}/backup.js`, "archive", archiverConfig];
  harness.api.put({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: "shop-archive-1",
      namespace: "retail",
      labels: { [LABEL.cluster]: "shop", [LABEL.component]: "archive" },
    },
    spec: { containers: [{ name: "backup", command }] },
    status: { phase: "Running" },
  } as never);
  harness.startProcess = (program, input) => {
    const instance = cluster.instances.find(({ name }) => program.includes(resourceNames.pod(name)));
    const environment = Object.entries(instance?.environment() ?? {}).map(
      ([name, value]) => `${name}=${value}`,
    );
    // The pod's name identifies the lock of a search, which all processes on this machine share.
    const pod = `${POD_ENV.pod}=${basename(cluster.directory)}-${instance?.name ?? "archive"}`;
    const args = program
      .slice(program.indexOf("--") + 2)
      .map((word) => word.replace(new RegExp(`^${POD_PATHS.bin}/`), join(CHECKOUT_ROOT, "dist/agent/")));
    return startStreamingProcess("env", [...environment, pod, POD_NODE_BINARY, ...args], input);
  };
  return harness;
}
