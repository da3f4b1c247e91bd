/**
 * Uses the sandbox cluster `shop` through its Kubernetes Service. The applications run in the control plane's
 * network namespace.
 */
import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { MYSQL_PORT } from "../../../api/wire/agent";
import { API_VERSION, resourceNames } from "../../../api/kinds/names";
import { SANDBOX_CONTROL_PLANE } from "../../../sandbox/config";
import { resumePodProcess, killPodProcess, freezePodProcess } from "../../../sandbox/faults";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { buildNetnsCommand } from "../../../sandbox/daemon";
import { queryOnNewConnection } from "../../kit/process/query";
import {
  waitForHealthyCluster,
  readServiceEndpoints,
  readSecret,
  readServiceIp,
  type ClusterRef,
} from "../../kit/cluster/read";
import { applyExampleCluster } from "../../kit/cluster/create";
import { readPrimaryPodKey } from "../../kit/faults/incident";
import { ensureInstalledInSandbox } from "../../kit/cluster/install";
import { printProgressLine, runTimedStep } from "../../kit/command/terminal";
import { sleep } from "../../kit/waits";
import {
  CREDENTIAL_ROTATION_FAULT,
  type ApplicationFault,
  type RevertApplicationFault,
  type ApplicationTestCluster,
} from "../../kit/applications/target";

const REF: ClusterRef = { namespace: "default", name: "shop" };
const PROCESSES = ["supervisor", "agent", "mysqld"] as const;
const FROZEN_MS = 15_000;
/** The approximate time that a kubelet takes to update a mounted Secret. */
const SECRET_SYNC_MS = 60_000;
/** CA rotation gives clients five minutes to load the new CA. */
const ROTATION_TIMEOUT = "900s";
const USER = "web";

export async function createSandboxTarget(): Promise<ApplicationTestCluster> {
  await ensureInstalledInSandbox(runTimedStep);
  await applyExampleCluster(REF.namespace);
  const waitUntilHealthy = async (): Promise<void> =>
    void (await waitForHealthyCluster(REF, { deadlineMs: 180_000 }));
  await runTimedStep("waiting for cluster shop to become healthy", waitUntilHealthy);
  const grants = [{ scope: "app.*", preset: "owner" }];
  await applyManifests([buildResource("MySQLUser", USER, { grants })]);
  await wait(`mysqluser/${USER}`, "condition=Ready", "60s");
  const {
    host = "",
    username = "",
    password = "",
    database = "",
    "ca.crt": ca = "",
  } = await readAccountSecret();
  const ip = await readServiceIp(REF.namespace, resourceNames.primaryService(REF.name));
  return {
    login: { username, password, database, host, ip, port: MYSQL_PORT, ca },
    listenAddress: SANDBOX_CONTROL_PLANE.ip,
    wrapCommand: (command) => buildNetnsCommand(SANDBOX_CONTROL_PLANE.netns, command),
    mountSecret,
    waitUntilHealthy,
    injectFault,
    async query(statement) {
      const { addresses } = await readServiceEndpoints(REF, "primary");
      const credentials = await readAccountSecret();
      const ssl = { ca: credentials["ca.crt"] ?? "", verifyIdentity: false };
      const where = { host: addresses[0], port: MYSQL_PORT, ssl };
      return queryOnNewConnection(
        { ...where, user: username, password: credentials["password"] ?? "", database },
        statement,
      );
    },
    // The cluster keeps running, as it does after `make quickstart`.
    close: () => Promise.resolve(),
  };
}

const readAccountSecret = (): Promise<Record<string, string>> => readSecret(REF.namespace, `${USER}-mysql`);

async function mountSecret(folder: string): Promise<() => void> {
  await mkdir(folder, { recursive: true });
  const syncSecret = async (): Promise<void> => {
    const credentials = await readAccountSecret();
    for (const key of ["password", "ca.crt"]) {
      await writeFile(join(folder, `${key}.new`), credentials[key] ?? "");
      await rename(join(folder, `${key}.new`), join(folder, key));
    }
  };
  await syncSecret();
  const timer = setInterval(
    () => void syncSecret().catch((error: unknown) => printProgressLine(String(error))),
    SECRET_SYNC_MS,
  );
  return () => clearInterval(timer);
}

async function injectFault(fault: ApplicationFault): Promise<RevertApplicationFault> {
  const pod = await readPrimaryPodKey(REF);
  if (fault === "planned switchover") await createOperation("switchover");
  if (fault === CREDENTIAL_ROTATION_FAULT) return rotateDuringFailover(pod);
  if (fault === "mysqld killed") await killPodProcess(pod, "mysqld");
  if (fault !== "primary frozen") return () => Promise.resolve();
  for (const name of PROCESSES) await freezePodProcess(pod, name);
  return async () => {
    await sleep(FROZEN_MS);
    for (const name of PROCESSES) await resumePodProcess(pod, name).catch(() => undefined);
  };
}

async function rotateDuringFailover(pod: string): Promise<RevertApplicationFault> {
  const password = await createOperation("rotate", { rotate: { what: "passwords", accounts: [USER] } });
  const ca = await createOperation("rotate", { rotate: { what: "ca" } });
  await killPodProcess(pod, "mysqld");
  return async () => {
    for (const name of [password, ca]) await wait(`mysqloperation/${name}`, SUCCEEDED, ROTATION_TIMEOUT);
    // Gives the applications time to load the new password and CA.
    await sleep(SECRET_SYNC_MS);
  };
}

const SUCCEEDED = "jsonpath={.status.phase}=Succeeded";

const wait = (object: string, until: string, timeout: string): Promise<string> =>
  kubectl(["-n", REF.namespace, "wait", object, `--for=${until}`, `--timeout=${timeout}`], {
    timeoutMs: 1_000_000,
  });

let operations = 0;

/** Creates a MySQLOperation and returns its name. */
async function createOperation(type: string, details: object = {}): Promise<string> {
  const name = `applications-${Date.now()}-${(operations += 1)}`;
  await applyManifests([buildResource("MySQLOperation", name, { type, ...details })]);
  return name;
}

const buildResource = (kind: string, name: string, spec: object): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name, namespace: REF.namespace },
  spec: { cluster: REF.name, ...spec },
});
