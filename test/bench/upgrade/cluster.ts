/** The cluster of the upgrade tests, and the steps that they share. */
import { API_VERSION } from "../../../api/kinds/names";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { LOCAL_IMAGE_NAMES } from "../../../scripts/images/names";
import { connectWithCredentials } from "../../kit/clients/access";
import {
  checkDataConsistency,
  formatConsistencyReport,
  isDataConsistent,
} from "../../kit/clients/consistency";
import type { WriteLoadGenerator } from "../../kit/clients/writers";
import { readInstancePods, readSecret, waitForHealthyCluster, type ClusterRef } from "../../kit/cluster/read";
import { printCompletedStep } from "../../kit/command/terminal";
import { waitFor } from "../../kit/waits";

export const CLUSTER: ClusterRef = { namespace: "porpoise-upgrade", name: "shop" };
export const TENANT_NAMESPACE = "porpoise-upgrade-tenant";
export const STEP_TIMEOUT_MS = 300_000;
/** Without this, the installer would keep using the earlier release's image as the Node.js runtime. */
export const INSTALL_SETTINGS = { PORPOISE_NODE_IMAGE: LOCAL_IMAGE_NAMES.node };

export const waitUntilHealthy = (ref = CLUSTER, instances = 3) =>
  waitForHealthyCluster(ref, { deadlineMs: STEP_TIMEOUT_MS, instances });

/** `findProblem` describes what is still missing, or returns undefined. */
export const waitUntilNoProblem = (
  what: string,
  findProblem: () => Promise<string | undefined>,
): Promise<void> =>
  waitFor(
    what,
    { deadlineMs: STEP_TIMEOUT_MS, intervalMs: 1_000 },
    async () => (await findProblem()) ?? { value: undefined },
  );

export const patchSpec = (resource: string, spec: object, namespace = CLUSTER.namespace): Promise<string> =>
  kubectl(["-n", namespace, "patch", resource, "--type=merge", "-p", JSON.stringify({ spec })]);

/** Returns a function that logs in on every member, and gives each one's SHOW GRANTS or error code. */
export async function declareUser(
  namespace: string,
  name: string,
  spec: object,
): Promise<() => Promise<string[]>> {
  const cluster = { cluster: CLUSTER.name, clusterNamespace: CLUSTER.namespace };
  await applyManifests([
    {
      apiVersion: API_VERSION,
      kind: "MySQLUser",
      metadata: { name, namespace },
      spec: { ...cluster, ...spec },
    },
  ]);
  await kubectl(["-n", namespace, "wait", `mysqluser/${name}`, "--for=condition=Ready", "--timeout=50s"]);
  const {
    username: user = "",
    password = "",
    "ca.crt": ca = "",
  } = await readSecret(namespace, `${name}-mysql`);
  const showGrants = async (ip: string): Promise<string> => {
    const connection = await connectWithCredentials({ user, password, ca, database: "" }, ip, 10_000);
    const [rows] = await connection.query("SHOW GRANTS").finally(() => connection.destroy());
    return JSON.stringify(rows);
  };
  return async () =>
    Promise.all(
      (await readInstancePods(CLUSTER)).map(({ ip = "" }) =>
        showGrants(ip).catch((error: { code?: string }) => `${error.code}`),
      ),
    );
}

export const waitForLogins = (
  what: string,
  logIn: () => Promise<string[]>,
  isExpected: (outcome: string) => boolean,
): Promise<void> =>
  waitUntilNoProblem(what, async () => {
    const outcomes = await logIn();
    return outcomes.length === 3 && outcomes.every(isExpected)
      ? undefined
      : `the members answer: ${outcomes.join("; ")}`;
  });

/** @throws unless every member has every row that the stopped writers had acknowledged */
export async function assertNoRowLost(writers: readonly WriteLoadGenerator[]): Promise<void> {
  const report = await checkDataConsistency(
    CLUSTER,
    writers.map((one) => ({ run: one.run, entries: one.entries() })),
  );
  if (!isDataConsistent(report)) throw new Error(formatConsistencyReport(report));
  printCompletedStep(formatConsistencyReport(report));
  for (const one of writers) one.deleteLog();
}
