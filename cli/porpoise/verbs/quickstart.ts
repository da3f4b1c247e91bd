import { table } from "../../plugin/frame/output";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { LABEL } from "../../../api/kinds/labels";
import { API_VERSION, names } from "../../../api/kinds/names";
import { refOf, type KubeObject, type Pod } from "../../../kube/objects";
import { buildNonRootBinding } from "../../../scripts/install/openshift";
import { clusterProgress } from "../../plugin/acts/clusters";
import { follow } from "../../plugin/acts/follow";
import { bad, goesOn, good } from "../../plugin/acts/progress";
import { EXIT, Failure } from "../../plugin/frame/failure";
import type { Switches } from "../../plugin/frame/switches";
import { verb, type Api, type Call, type Verb } from "../../plugin/frame/verb";
import { installedRelease, releaseText } from "../installation/release";
import type { Product } from "../product";
import { INSTANCE_REQUESTS } from "../quickstart/capacity";
import { NAMESPACE, OWN, refusal, remark } from "../quickstart/checks";
import { acknowledgedIn, CLUSTER, CONTAINER, lostRows, readersPod, writersPod } from "../quickstart/clients";
import { checkCapacity, factsText, readFacts } from "../quickstart/facts";
import { failOver, mysqldKilled, podDeleted } from "../quickstart/failures";
import { environmentOf, optionsOf, SETTINGS } from "../settings";
import { installHere } from "./install";

const SWITCHES = {
  "skip-capacity-check": {
    type: "boolean",
    help: "Continue even if the current nodes have too little free capacity for the pods.",
  },
  ...SETTINGS,
} as const satisfies Switches;
type QuickstartCall = Call<typeof SWITCHES>;

/** Allows time for pulling images and provisioning volumes. */
const READY_MS = 600_000;

export const quickstart = (product: Product): Verb =>
  verb({
    name: "quickstart",
    help: "Install Porpoise, create a demo cluster and test its failover",
    switches: SWITCHES,
    description: [
      `Creates the cluster in the namespace ${NAMESPACE}, forces two failovers and checks that no acknowledged write was lost. If Porpoise is already installed, it is left unchanged and the installation flags are not applied.`,
    ],
    examples: `
# Run the demo in the current context
porpoise quickstart
# Run it where an autoscaler adds nodes on demand
porpoise quickstart --skip-capacity-check`,
    run: (call) => run(call, product),
  }) as Verb;

async function run(call: QuickstartCall, product: Product): Promise<number> {
  const { connect, output, world } = call;
  const say = (line: string): void => output.lines([line]);
  const sinceMs = world.nowMs();
  const seconds = (): string => `${((world.nowMs() - sinceMs) / 1_000).toFixed(0)} s`;
  const { api } = await connect();
  await prepareKubernetes(call, product);
  const wanted: MySQLCluster = {
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    metadata: { name: CLUSTER, namespace: NAMESPACE },
    spec: { resources: { requests: INSTANCE_REQUESTS } },
  };
  // The cluster of an earlier run keeps its size.
  if (!(await api.get(refOf(wanted)))) await api.apply(wanted);
  const cancel = `kubectl delete namespace ${NAMESPACE}`;
  const made = await follow(call, wanted, { progressOf: clusterProgress, limitMs: READY_MS, cancel });
  if (!made) return EXIT.interrupted;
  say(made.result);
  const image = await imageOf(api);
  const writers = writersPod(image);
  try {
    await start(api, writers);
    await firstWrite(call, writers);
    say(`The first write was acknowledged ${seconds()} after the start`);
    await demonstrate(call, api, writers);
  } finally {
    await api.delete(refOf(writers));
  }
  next().forEach(say);
  return EXIT.done;
}

/** Checks the Kubernetes cluster, installs Porpoise unless it is installed, and creates the namespace. */
async function prepareKubernetes(call: QuickstartCall, product: Product): Promise<void> {
  const say = (line: string): void => call.output.lines([line]);
  const { "skip-capacity-check": skipsCapacityCheck, ...settings } = call.switches;
  const options = optionsOf(environmentOf(settings, call.world.environment));
  const { api, context } = await call.connect();
  const [facts, installed] = await Promise.all([readFacts(api), installedRelease(api)]);
  const reason =
    refusal(facts) ??
    (skipsCapacityCheck ? undefined : await checkCapacity(api, facts.nodes, Boolean(installed)));
  if (reason !== undefined) throw new Failure(reason);
  say(
    `context ${context}: ${factsText(facts)}. Using namespace pepr-system for the operator and ${NAMESPACE} for the demo cluster`,
  );
  const limits = remark(facts);
  if (limits !== undefined) say(limits);
  const openshift = facts.isOpenShift || options.openshift;
  if (installed) say(`Porpoise ${releaseText(installed)} is already installed and is left unchanged.`);
  else await installHere(call, { ...settings, openshift }, product);
  const labels = { [OWN]: "true" };
  await api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE, labels } });
  if (openshift) await api.apply(buildNonRootBinding(NAMESPACE));
}

/** Returns the image of the MySQL container, which the nodes have already pulled. */
async function imageOf(api: Api): Promise<string> {
  const name = names.pod(names.instance(CLUSTER, 0));
  const pod = await api.get<Pod>({ apiVersion: "v1", kind: "Pod", namespace: NAMESPACE, name });
  const image = pod?.spec?.containers.find((one) => one.name === "mysql")?.image;
  if (image === undefined) throw new Failure(`pod ${name} not found in namespace ${NAMESPACE}`);
  return image;
}

/** Replaces any pod left over from an earlier run. */
async function start(api: Api, pod: Pod): Promise<void> {
  await api.delete(refOf(pod));
  for (let tries = 0; !(await api.create(pod)); tries++) {
    if (tries > 60)
      throw new Failure(
        `pod ${pod.metadata.name} from an earlier run is still terminating; try again when it is gone`,
      );
    await new Promise((wake) => setTimeout(wake, 500));
  }
}

async function linesOf(api: Api, pod: KubeObject): Promise<string[]> {
  const lines: string[] = [];
  await api.log(refOf(pod), { container: CONTAINER }, { line: (line) => void lines.push(line) });
  return lines;
}

async function firstWrite(call: QuickstartCall, pod: Pod): Promise<void> {
  const { api } = await call.connect();
  const untilMs = call.world.nowMs() + 120_000;
  while (acknowledgedIn(await linesOf(api, pod).catch(() => [])).length === 0) {
    if (call.world.signal.aborted || call.world.nowMs() > untilMs)
      throw new Failure(`no write was acknowledged: see kubectl -n ${NAMESPACE} describe pods`);
    await call.world.pause(250);
  }
}

async function demonstrate(call: QuickstartCall, api: Api, writers: Pod): Promise<void> {
  const say = (line: string): void => call.output.lines([line]);
  const ref = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND, namespace: NAMESPACE, name: CLUSTER };
  const watched = {
    cluster: async () => {
      const found = await api.get<MySQLCluster>(ref);
      if (!found) throw new Failure(`MySQLCluster ${NAMESPACE}/${CLUSTER} was deleted during the quickstart`);
      return found;
    },
    written: () => linesOf(api, writers),
  };
  const plain = { ...call, switches: {} } as Call;
  for (const [title, fault] of [
    ["Killed mysqld on the primary", mysqldKilled],
    ["Deleted the primary's pod", podDeleted],
  ] as const) {
    const { from, to, downtimeMs, recoveryMs } = await failOver(plain, fault, watched);
    const whole = (recoveryMs / 1_000).toFixed(0);
    say(`${title}: ${from} -> ${to}, ${downtimeMs} ms of write downtime, fully recovered after ${whole} s`);
  }
  await count(call, api, writers);
}

/** @throws CliError unless every instance has every acknowledged row */
async function count(call: QuickstartCall, api: Api, writers: Pod): Promise<void> {
  const rows = acknowledgedIn(await linesOf(api, writers));
  const labels = { [LABEL.cluster]: CLUSTER, [LABEL.component]: "instance" };
  const pods = await api.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace: NAMESPACE, labels });
  if (pods.length === 0) throw new Failure(`cannot verify the data: cluster ${CLUSTER} has no instance pods`);
  const hosts = Object.fromEntries(
    pods.map(({ metadata, status }) => [metadata.name.replace(/-0$/, ""), status?.podIP ?? ""]),
  );
  const readers = readersPod(await imageOf(api), hosts);
  await start(api, readers);
  try {
    const progressOf = ({ status }: Pod) => {
      if (status?.phase === "Succeeded") return good("read");
      return status?.phase === "Failed"
        ? bad("failed to read the rows from the instances")
        : goesOn("Verifying the rows on all instances");
    };
    await follow(call, readers, { progressOf, limitMs: 120_000 });
    const lost = lostRows(rows, await linesOf(api, readers));
    if (lost.length > 0) throw new Failure(`acknowledged rows are missing: ${lost.join(", ")}`);
    call.output.lines([
      `No data was lost: all ${rows.length} acknowledged rows were found on ${pods.length} of ${pods.length} instances`,
    ]);
  } finally {
    await api.delete(refOf(readers));
  }
}

const next = (): string[] => [
  "",
  "The demo cluster is still running. Next steps:",
  ...table(
    [
      [`kubectl porpoise status ${CLUSTER} -n ${NAMESPACE}`, "# show its status"],
      [`kubectl porpoise sql ${CLUSTER} -n ${NAMESPACE}`, "# open a MySQL client"],
      [`kubectl delete namespace ${NAMESPACE}`, "# delete the cluster and its data"],
      ["porpoise uninstall", "# then remove the operator"],
    ],
    "  ",
  ),
];
