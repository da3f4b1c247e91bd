import { formatTextTable } from "../../plugin/framework/output";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { toObjectRef } from "../../../lib/kube/objects";
import { buildNonRootBinding } from "../../install/openshift";
import { getClusterCreationProgress } from "../../plugin/actions/clusters";
import { waitForCompletion } from "../../plugin/actions/waitForCompletion";
import { CLI_EXIT_CODES, CliError } from "../../plugin/framework/errors";
import type { FlagDefinitions } from "../../plugin/framework/flags";
import { defineCommand, type CommandInvocation, type CliCommand } from "../../plugin/framework/command";
import { fetchInstalledRelease, formatOperatorRelease } from "../installation/release";
import type { InstallableRelease } from "../product";
import { QUICKSTART_INSTANCE_REQUESTS } from "../quickstart/capacity";
import {
  QUICKSTART_NAMESPACE,
  QUICKSTART_NAMESPACE_LABEL,
  findQuickstartBlocker,
  describeNodeCountLimitation,
} from "../quickstart/checks";
import { QUICKSTART_CLUSTER_NAME } from "../quickstart/clients";
import {
  checkNodeCapacity,
  describeKubernetesCluster,
  inspectKubernetesCluster,
} from "../quickstart/inspect";
import { runFailoverTest } from "../quickstart/failoverTest";
import { overrideEnvWithFlags, parseInstallSettings, INSTALL_FLAGS } from "../settings";
import { installOperator } from "./install";

const FLAGS = {
  "skip-capacity-check": {
    type: "boolean",
    help: "Continue even if no node is schedulable, or the nodes have too little free capacity for the pods.",
  },
  ...INSTALL_FLAGS,
} as const satisfies FlagDefinitions;
type QuickstartCall = CommandInvocation<typeof FLAGS>;

/** Allows time for adding nodes, pulling images and provisioning volumes. */
const READY_TIMEOUT_MS = 600_000;

export const buildQuickstartCommand = (product: InstallableRelease): CliCommand =>
  defineCommand({
    name: "quickstart",
    help: "Install Porpoise, create a demo cluster and test its failover",
    flags: FLAGS,
    description: [
      `Creates the cluster in the namespace ${QUICKSTART_NAMESPACE}, forces two failovers and checks that no acknowledged write was lost. If Porpoise is already installed, it is left unchanged and the installation flags are not applied.`,
    ],
    examples: `
# Run the demo in the current context
porpoise quickstart
# Run it where an autoscaler adds nodes on demand
porpoise quickstart --skip-capacity-check`,
    run: (call) => run(call, product),
  }) as CliCommand;

async function run(call: QuickstartCall, product: InstallableRelease): Promise<number> {
  const { connect, output, host } = call;
  const print = (line: string): void => output.printLines([line]);
  const sinceMs = host.nowMs();
  const seconds = (): string => `${((host.nowMs() - sinceMs) / 1_000).toFixed(0)} s`;
  const { api } = await connect();
  await prepareKubernetes(call, product);
  const desired: MySQLCluster = {
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    metadata: { name: QUICKSTART_CLUSTER_NAME, namespace: QUICKSTART_NAMESPACE },
    spec: { resources: { requests: QUICKSTART_INSTANCE_REQUESTS } },
  };
  // The cluster of an earlier run keeps its size.
  if (!(await api.get(toObjectRef(desired)))) await api.apply(desired);
  const cancelCommand = `kubectl delete namespace ${QUICKSTART_NAMESPACE}`;
  const created = await waitForCompletion(call, desired, {
    getProgress: getClusterCreationProgress,
    timeoutMs: READY_TIMEOUT_MS,
    cancelCommand,
  });
  if (!created) return CLI_EXIT_CODES.interrupted;
  print(created.result);
  await runFailoverTest(call, QUICKSTART_NAMESPACE, {
    print,
    onFirstWrite: () => print(`The first write was acknowledged ${seconds()} after the start`),
  });
  formatNextSteps().forEach(print);
  return CLI_EXIT_CODES.done;
}

/** Checks the Kubernetes cluster, installs Porpoise unless it is installed, and creates the namespace. */
async function prepareKubernetes(call: QuickstartCall, product: InstallableRelease): Promise<void> {
  const print = (line: string): void => call.output.printLines([line]);
  const { "skip-capacity-check": skipsCapacityCheck, ...settings } = call.flags;
  const options = parseInstallSettings(overrideEnvWithFlags(settings, call.host.environment));
  const { api, context } = await call.connect();
  const [facts, installed] = await Promise.all([inspectKubernetesCluster(api), fetchInstalledRelease(api)]);
  const reason =
    findQuickstartBlocker(facts, { addsNodes: skipsCapacityCheck }) ??
    (skipsCapacityCheck ? undefined : await checkNodeCapacity(api, facts.nodes, Boolean(installed)));
  if (reason !== undefined) throw new CliError(reason);
  print(
    `context ${context}: ${describeKubernetesCluster(facts)}. Using namespace pepr-system for the operator and ${QUICKSTART_NAMESPACE} for the demo cluster`,
  );
  const limits = skipsCapacityCheck ? undefined : describeNodeCountLimitation(facts);
  if (limits !== undefined) print(limits);
  const openshift = facts.isOpenShift || options.openshift;
  if (installed)
    print(`Porpoise ${formatOperatorRelease(installed)} is already installed and is left unchanged.`);
  else await installOperator(call, { ...settings, openshift }, product);
  const labels = { [QUICKSTART_NAMESPACE_LABEL]: "true" };
  await api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: QUICKSTART_NAMESPACE, labels } });
  if (openshift) await api.apply(buildNonRootBinding(QUICKSTART_NAMESPACE));
}

const formatNextSteps = (): string[] => [
  "",
  "The demo cluster is still running. Next steps:",
  ...formatTextTable(
    [
      [`kubectl porpoise status ${QUICKSTART_CLUSTER_NAME} -n ${QUICKSTART_NAMESPACE}`, "# show its status"],
      [`kubectl porpoise sql ${QUICKSTART_CLUSTER_NAME} -n ${QUICKSTART_NAMESPACE}`, "# open a MySQL client"],
      [`kubectl delete namespace ${QUICKSTART_NAMESPACE}`, "# delete the cluster and its data"],
      ["porpoise uninstall", "# then remove the operator"],
    ],
    "  ",
  ),
];
