import { formatTextTable } from "../../plugin/framework/output";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { LABEL } from "../../../api/kinds/labels";
import { API_VERSION, resourceNames } from "../../../api/kinds/names";
import { toObjectRef, type KubeObject, type Pod } from "../../../lib/kube/objects";
import { buildNonRootBinding } from "../../install/openshift";
import { getClusterCreationProgress } from "../../plugin/actions/clusters";
import { waitForCompletion } from "../../plugin/actions/waitForCompletion";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
} from "../../plugin/actions/progress";
import { CLI_EXIT_CODES, CliError } from "../../plugin/framework/errors";
import type { FlagDefinitions } from "../../plugin/framework/flags";
import {
  defineCommand,
  type CliKubeClient,
  type CommandInvocation,
  type CliCommand,
} from "../../plugin/framework/command";
import { fetchInstalledRelease, formatOperatorRelease } from "../installation/release";
import type { InstallableRelease } from "../product";
import { QUICKSTART_INSTANCE_REQUESTS } from "../quickstart/capacity";
import {
  QUICKSTART_NAMESPACE,
  QUICKSTART_NAMESPACE_LABEL,
  findQuickstartBlocker,
  describeNodeCountLimitation,
} from "../quickstart/checks";
import {
  parseAcknowledgedRows,
  QUICKSTART_CLUSTER_NAME,
  QUICKSTART_CLIENT_CONTAINER,
  describeLostRows,
  buildQuickstartReaderPod,
  buildQuickstartWriterPod,
} from "../quickstart/clients";
import {
  checkNodeCapacity,
  describeKubernetesCluster,
  inspectKubernetesCluster,
} from "../quickstart/inspect";
import { measureFailover, killMysqldInPod, deletePrimaryPod } from "../quickstart/failures";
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
    switches: FLAGS,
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
  const { connect, output, world } = call;
  const print = (line: string): void => output.printLines([line]);
  const sinceMs = world.nowMs();
  const seconds = (): string => `${((world.nowMs() - sinceMs) / 1_000).toFixed(0)} s`;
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
  const cancel = `kubectl delete namespace ${QUICKSTART_NAMESPACE}`;
  const created = await waitForCompletion(call, desired, {
    getProgress: getClusterCreationProgress,
    limitMs: READY_TIMEOUT_MS,
    cancel,
  });
  if (!created) return CLI_EXIT_CODES.interrupted;
  print(created.result);
  const image = await getMysqlImage(api);
  const writers = buildQuickstartWriterPod(image);
  try {
    await recreatePod(api, writers);
    await waitForFirstWrite(call, writers);
    print(`The first write was acknowledged ${seconds()} after the start`);
    await demonstrateFailovers(call, api, writers);
  } finally {
    await api.delete(toObjectRef(writers));
  }
  formatNextSteps().forEach(print);
  return CLI_EXIT_CODES.done;
}

/** Checks the Kubernetes cluster, installs Porpoise unless it is installed, and creates the namespace. */
async function prepareKubernetes(call: QuickstartCall, product: InstallableRelease): Promise<void> {
  const print = (line: string): void => call.output.printLines([line]);
  const { "skip-capacity-check": skipsCapacityCheck, ...settings } = call.switches;
  const options = parseInstallSettings(overrideEnvWithFlags(settings, call.world.environment));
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

/** Returns the image of the MySQL container, which the nodes have already pulled. */
async function getMysqlImage(api: CliKubeClient): Promise<string> {
  const name = resourceNames.pod(resourceNames.instance(QUICKSTART_CLUSTER_NAME, 0));
  const pod = await api.get<Pod>({ apiVersion: "v1", kind: "Pod", namespace: QUICKSTART_NAMESPACE, name });
  const image = pod?.spec?.containers.find((one) => one.name === "mysql")?.image;
  if (image === undefined) throw new CliError(`pod ${name} not found in namespace ${QUICKSTART_NAMESPACE}`);
  return image;
}

/** Replaces any pod left over from an earlier run. */
async function recreatePod(api: CliKubeClient, pod: Pod): Promise<void> {
  await api.delete(toObjectRef(pod));
  for (let tries = 0; !(await api.create(pod)); tries++) {
    if (tries > 60)
      throw new CliError(
        `pod ${pod.metadata.name} from an earlier run is still terminating; try again when it is gone`,
      );
    await new Promise((wake) => setTimeout(wake, 500));
  }
}

async function readPodLog(api: CliKubeClient, pod: KubeObject): Promise<string[]> {
  const lines: string[] = [];
  await api.log(
    toObjectRef(pod),
    { container: QUICKSTART_CLIENT_CONTAINER },
    { line: (line) => void lines.push(line) },
  );
  return lines;
}

async function waitForFirstWrite(call: QuickstartCall, pod: Pod): Promise<void> {
  const { api } = await call.connect();
  const untilMs = call.world.nowMs() + READY_TIMEOUT_MS;
  while (parseAcknowledgedRows(await readPodLog(api, pod).catch(() => [])).length === 0) {
    if (call.world.signal.aborted || call.world.nowMs() > untilMs)
      throw new CliError(`no write was acknowledged: see kubectl -n ${QUICKSTART_NAMESPACE} describe pods`);
    await call.world.pause(250);
  }
}

async function demonstrateFailovers(call: QuickstartCall, api: CliKubeClient, writers: Pod): Promise<void> {
  const print = (line: string): void => call.output.printLines([line]);
  const ref = {
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    namespace: QUICKSTART_NAMESPACE,
    name: QUICKSTART_CLUSTER_NAME,
  };
  const watched = {
    getCluster: async () => {
      const found = await api.get<MySQLCluster>(ref);
      if (!found)
        throw new CliError(
          `MySQLCluster ${QUICKSTART_NAMESPACE}/${QUICKSTART_CLUSTER_NAME} was deleted during the quickstart`,
        );
      return found;
    },
    readWriterLog: () => readPodLog(api, writers),
  };
  const plain = { ...call, switches: {} } as CommandInvocation;
  for (const [title, fault] of [
    ["Killed mysqld on the primary", killMysqldInPod],
    ["Deleted the primary's pod", deletePrimaryPod],
  ] as const) {
    const { from, to, downtimeMs, recoveryMs } = await measureFailover(plain, fault, watched);
    const recoverySeconds = (recoveryMs / 1_000).toFixed(0);
    print(
      `${title}: ${from} -> ${to}, ${downtimeMs} ms of write downtime, fully recovered after ${recoverySeconds} s`,
    );
  }
  await verifyRows(call, api, writers);
}

/** @throws CliError unless every instance has every acknowledged row */
async function verifyRows(call: QuickstartCall, api: CliKubeClient, writers: Pod): Promise<void> {
  const rows = parseAcknowledgedRows(await readPodLog(api, writers));
  const labels = { [LABEL.cluster]: QUICKSTART_CLUSTER_NAME, [LABEL.component]: "instance" };
  const pods = await api.list<Pod>({
    apiVersion: "v1",
    kind: "Pod",
    namespace: QUICKSTART_NAMESPACE,
    labels,
  });
  if (pods.length === 0)
    throw new CliError(`cannot verify the data: cluster ${QUICKSTART_CLUSTER_NAME} has no instance pods`);
  const hosts = Object.fromEntries(
    pods.map(({ metadata, status }) => [metadata.name.replace(/-0$/, ""), status?.podIP ?? ""]),
  );
  const readers = buildQuickstartReaderPod(await getMysqlImage(api), hosts);
  await recreatePod(api, readers);
  try {
    const progressOf = ({ status }: Pod) => {
      if (status?.phase === "Succeeded") return buildSucceededProgress("read");
      return status?.phase === "Failed"
        ? buildFailedProgress("failed to read the rows from the instances")
        : buildRunningProgress("Verifying the rows on all instances");
    };
    await waitForCompletion(call, readers, { getProgress: progressOf, limitMs: 120_000 });
    const lost = describeLostRows(rows, await readPodLog(api, readers));
    if (lost.length > 0) throw new CliError(`acknowledged rows are missing: ${lost.join(", ")}`);
    call.output.printLines([
      `No data was lost: all ${rows.length} acknowledged rows were found on ${pods.length} of ${pods.length} instances`,
    ]);
  } finally {
    await api.delete(toObjectRef(readers));
  }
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
