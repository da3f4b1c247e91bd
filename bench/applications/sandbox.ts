/**
 * Uses the sandbox cluster `shop` through its Kubernetes Service. The applications run in the control plane's
 * network namespace.
 */
import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { MYSQL_PORT } from "../../api/wire/agent";
import { API_VERSION, names } from "../../api/kinds/names";
import { CONTROL_PLANE } from "../../sandbox/config";
import { thawInPod, killInPod, freezeInPod } from "../../sandbox/faults";
import { applyManifests, kubectl } from "../../sandbox/kube";
import { inNetns } from "../../sandbox/daemon";
import { query } from "../../testkit/process/query";
import {
  awaitHealthy,
  readEndpoint,
  readSecret,
  serviceIp,
  type ClusterRef,
} from "../../testkit/cluster/read";
import { applyExample } from "../../testkit/cluster/create";
import { primaryPod } from "../../testkit/faults/incident";
import { install } from "../../testkit/cluster/install";
import { note, step } from "../../testkit/command/terminal";
import { sleep } from "../../testkit/waits";
import { RENEWAL, type Fault, type Undo, type Target } from "../../testkit/applications/target";

const REF: ClusterRef = { namespace: "default", name: "shop" };
const PROCESSES = ["supervisor", "agent", "mysqld"] as const;
const FROZEN_MS = 15_000;
/** The approximate time that a kubelet takes to update a mounted Secret. */
const MOUNT_MS = 60_000;
/** CA rotation gives clients five minutes to load the new CA. */
const RENEWED = "900s";
const USER = "web";

export async function sandbox(): Promise<Target> {
  await install(step);
  await applyExample(REF.namespace);
  const whole = async (): Promise<void> => void (await awaitHealthy(REF, { deadlineMs: 180_000 }));
  await step("waiting for cluster shop to become healthy", whole);
  const grants = [{ scope: "app.*", preset: "owner" }];
  await applyManifests([declared("MySQLUser", USER, { grants })]);
  await wait(`mysqluser/${USER}`, "condition=Ready", "60s");
  const { host = "", username = "", password = "", database = "", "ca.crt": ca = "" } = await secret();
  const ip = await serviceIp(REF.namespace, names.primaryService(REF.name));
  return {
    login: { username, password, database, host, ip, port: MYSQL_PORT, ca },
    listen: CONTROL_PLANE.ip,
    beside: (command) => inNetns(CONTROL_PLANE.netns, command),
    mount,
    whole,
    inject,
    async query(statement) {
      const { addresses } = await readEndpoint(REF, "primary");
      const now = await secret();
      const ssl = { ca: now["ca.crt"] ?? "", verifyIdentity: false };
      const where = { host: addresses[0], port: MYSQL_PORT, ssl };
      return query({ ...where, user: username, password: now["password"] ?? "", database }, statement);
    },
    // The cluster keeps running, as it does after `make quickstart`.
    close: () => Promise.resolve(),
  };
}

const secret = (): Promise<Record<string, string>> => readSecret(REF.namespace, `${USER}-mysql`);

async function mount(folder: string): Promise<() => void> {
  await mkdir(folder, { recursive: true });
  const bring = async (): Promise<void> => {
    const now = await secret();
    for (const key of ["password", "ca.crt"]) {
      await writeFile(join(folder, `${key}.new`), now[key] ?? "");
      await rename(join(folder, `${key}.new`), join(folder, key));
    }
  };
  await bring();
  const timer = setInterval(() => void bring().catch((error: unknown) => note(String(error))), MOUNT_MS);
  return () => clearInterval(timer);
}

async function inject(fault: Fault): Promise<Undo> {
  const pod = await primaryPod(REF);
  if (fault === "planned switchover") await operate("switchover");
  if (fault === RENEWAL) return renew(pod);
  if (fault === "mysqld killed") await killInPod(pod, "mysqld");
  if (fault !== "primary frozen") return () => Promise.resolve();
  for (const name of PROCESSES) await freezeInPod(pod, name);
  return async () => {
    await sleep(FROZEN_MS);
    for (const name of PROCESSES) await thawInPod(pod, name).catch(() => undefined);
  };
}

async function renew(pod: string): Promise<Undo> {
  const password = await operate("rotate", { rotate: { what: "passwords", accounts: [USER] } });
  const ca = await operate("rotate", { rotate: { what: "ca" } });
  await killInPod(pod, "mysqld");
  return async () => {
    for (const name of [password, ca]) await wait(`mysqloperation/${name}`, SUCCEEDED, RENEWED);
    // Gives the applications time to load the new password and CA.
    await sleep(MOUNT_MS);
  };
}

const SUCCEEDED = "jsonpath={.status.phase}=Succeeded";

const wait = (object: string, until: string, timeout: string): Promise<string> =>
  kubectl(["-n", REF.namespace, "wait", object, `--for=${until}`, `--timeout=${timeout}`], {
    timeoutMs: 1_000_000,
  });

let operations = 0;

/** Creates a MySQLOperation and returns its name. */
async function operate(type: string, details: object = {}): Promise<string> {
  const name = `applications-${Date.now()}-${(operations += 1)}`;
  await applyManifests([declared("MySQLOperation", name, { type, ...details })]);
  return name;
}

const declared = (kind: string, name: string, spec: object): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name, namespace: REF.namespace },
  spec: { cluster: REF.name, ...spec },
});
