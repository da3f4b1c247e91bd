/** Tests 500 MySQLUsers on one cluster with the installed module, a real API server and simulated agents. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { LABEL } from "../../api/kinds/labels";
import { API_VERSION } from "../../api/kinds/names";
import type { AccountResource } from "../../capabilities/accounts/users/resources";
import type { KubeObject, Secret } from "../../lib/kube/objects";
import { buildNumberedCluster, isOperatorRequest, TestInstallation } from "../kit/apiserver/installation";
import { runKubectlWithConfig } from "../kit/apiserver/start";
import { sleep, waitFor } from "../kit/waits";

const COUNT = 500;
const NAMESPACE = "bench-0";
const TIMEOUT_MS = 600_000;
/** Covers two periodic resyncs. */
const IDLE_MS = 65_000;

let installation: TestInstallation;

const user = (name: string, spec: object = {}): KubeObject & { readonly spec: object } => ({
  apiVersion: API_VERSION,
  kind: "MySQLUser",
  metadata: { name, namespace: NAMESPACE },
  spec: { cluster: "shop-0", grants: [{ scope: "orders.*", preset: "readWrite" }], ...spec },
});
const users = (): Promise<AccountResource[]> =>
  installation.kube.list({ apiVersion: API_VERSION, kind: "MySQLUser" });

const formatErrorCode = (code = 0): string | undefined => (code < 300 ? undefined : String(code));

const getStatusMessage = (status: AccountResource["status"]): string =>
  status?.conditions?.[0]?.message ?? "";

async function untilReady(count: number): Promise<void> {
  await waitFor(`${count} users Ready`, { deadlineMs: TIMEOUT_MS, intervalMs: 500 }, async () => {
    const all = await users();
    const ready = all.filter(({ status }) => status?.phase === "Ready").length;
    const [other] = all.filter(({ status }) => status?.phase !== "Ready");
    return ready >= count
      ? { value: ready }
      : `${ready} Ready; ${other?.metadata.name ?? ""}: ${getStatusMessage(other?.status)}`;
  });
}

beforeAll(async () => {
  installation = await TestInstallation.start(1);
  await installation.kube.apply(buildNumberedCluster(0));
  await installation.waitForReadyClusters(1, TIMEOUT_MS);
});
afterAll(() => installation?.stop());

test(`${COUNT} users are Ready, each with its Secret`, async () => {
  const before = installation.sampleUsage();
  const items = Array.from({ length: COUNT }, (_, at) => user(`u${at}`));
  const file = JSON.stringify({ apiVersion: "v1", kind: "List", items });
  await runKubectlWithConfig(installation.api.kubeconfig, ["apply", "-f", "-"], file, TIMEOUT_MS);
  const appliedMs = Date.now() - before.sampledAtMs;
  await untilReady(COUNT);
  const after = installation.sampleUsage();
  const seconds = (whose: "controller" | "admission" | "apiserver"): string =>
    ((after[whose].cpuMs - before[whose].cpuMs) / 1_000).toFixed(1);
  const counts = new Map<string, number>();
  for (const { user, verb, objectRef, responseStatus } of installation.listApiCalls(
    before,
    after,
    isOperatorRequest,
  )) {
    const who = user.username.endsWith("-watcher") ? "controller" : "admission";
    const what = [
      who,
      verb,
      objectRef?.resource,
      objectRef?.subresource,
      formatErrorCode(responseStatus?.code),
    ];
    const name = what.filter((one) => one !== undefined).join(" ");
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const often = [...counts].filter(([, count]) => count > 9);
  const memory = `${Math.round(after.controller.peakBytes / 2 ** 20)} MiB peak`;
  console.log(
    `${COUNT} users: applied in ${appliedMs} ms, Ready after ${after.sampledAtMs - before.sampledAtMs} ms`,
  );
  console.log(
    `CPU: controller ${seconds("controller")} s (${memory}), admission ${seconds("admission")} s, API server ${seconds("apiserver")} s`,
  );
  console.log(`calls: ${often.map(([what, count]) => `${count} ${what}`).join(", ")}`);
  const secrets = await installation.kube.list<Secret>({
    apiVersion: "v1",
    kind: "Secret",
    namespace: NAMESPACE,
    requiredLabels: [LABEL.user],
  });
  expect(secrets).toHaveLength(COUNT);
  // For each user, admission reads the cluster and the controller writes the Secret and the status. Neither
  // may list all users per request.
  const perUser = [...counts].filter(([what]) => !/ (list|watch) /.test(what));
  expect(perUser.reduce((sum, [, count]) => sum + count, 0)).toBeLessThanOrEqual(3.5 * COUNT);
  expect(counts.get("admission list mysqlusers") ?? 0).toBeLessThanOrEqual(2);
});

test("idle users and their Secrets cause no individual API requests", async () => {
  await sleep(10_000); // Let the remaining watch events arrive.
  const before = installation.sampleUsage();
  await sleep(IDLE_MS);
  const calls = installation.listApiCalls(before, installation.sampleUsage(), isOperatorRequest);
  const single = calls.filter(
    ({ verb, objectRef }) =>
      verb !== "list" &&
      verb !== "watch" &&
      /^(secrets|mysqlusers)$/.test(objectRef?.resource ?? "") &&
      objectRef?.namespace === NAMESPACE,
  );
  expect(single.map(({ verb, requestURI }) => `${verb} ${requestURI}`)).toEqual([]);
});

test("an edited password is applied, and an unrelated Secret is not read", async () => {
  const ref = { apiVersion: "v1", kind: "Secret", namespace: NAMESPACE, name: "u7-mysql" };
  await installation.kube.patch(ref, { stringData: { password: "edited" } });
  await waitFor(
    "the URI to contain the new password",
    { deadlineMs: TIMEOUT_MS, intervalMs: 250 },
    async () => {
      const secret = await installation.kube.get<Secret>(ref);
      const uri = Buffer.from(secret?.data?.["uri"] ?? "", "base64").toString();
      return uri.includes(":edited@") ? { value: uri } : "the URI still has the previous password";
    },
  );
  const theirs = { apiVersion: "v1", kind: "Secret", metadata: { name: "theirs", namespace: NAMESPACE } };
  await installation.kube.apply({ ...theirs, stringData: { password: "a secret" } } as KubeObject);
  await installation.kube.apply(user("curious", { password: { secretName: "theirs" } }));
  await waitFor("the refusal", { deadlineMs: TIMEOUT_MS, intervalMs: 250 }, async () => {
    const found = (await users()).find(({ metadata }) => metadata.name === "curious");
    const statusMessage = getStatusMessage(found?.status);
    return statusMessage.includes("add the label to allow this MySQLUser to read it")
      ? { value: statusMessage }
      : statusMessage;
  });
});

test("when two MySQLUsers claim one account concurrently, one wins and the other reports the owner", async () => {
  const names = ["twin-b", "twin-a"];
  const made = await Promise.allSettled(
    names.map((name) => installation.kube.apply(user(name, { name: "twin" }))),
  );
  const refused = made.flatMap((one) => (one.status === "rejected" ? [String(one.reason)] : []));
  await waitFor("a result for both users", { deadlineMs: TIMEOUT_MS, intervalMs: 250 }, async () => {
    const there = (await users()).filter(({ metadata }) => names.includes(metadata.name));
    const ready = there.filter(({ status }) => status?.phase === "Ready");
    const failures = there.flatMap(({ status }) =>
      status?.phase === "Failed" ? getStatusMessage(status) : [],
    );
    const others = [...refused, ...failures].filter((one) =>
      one.includes("twin@% in cluster shop-0 is already managed by"),
    );
    return ready.length === 1 && others.length === 1 ? { value: others } : JSON.stringify([ready, failures]);
  });
});

test("all users can be deleted", async () => {
  for (const { metadata } of await users())
    await installation.kube.delete({ ...user(metadata.name), name: metadata.name, namespace: NAMESPACE });
  await waitFor("all users to be deleted", { deadlineMs: TIMEOUT_MS, intervalMs: 500 }, async () => {
    const left = (await users()).length;
    return left === 0 ? { value: left } : `${left} are left`;
  });
});
