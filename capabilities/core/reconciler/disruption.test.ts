import { expect, test } from "vitest";
import { FakeAgents, FakeKube } from "../../../test/kit/controller/fakes";
import { withDisruptionGuard, DisruptionGuard, SecondDisruptionError } from "./disruption";
import { KubeError } from "../../../lib/kube/port";

const at = { namespace: "retail" };
const pod = (name: string) => ({ apiVersion: "v1", kind: "Pod", name: `${name}-0`, ...at });
const claim = (name: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  name: `data-${name}-0`,
  ...at,
});
const set = (name: string) => ({ apiVersion: "apps/v1", kind: "StatefulSet", name, ...at });
const cluster = { apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", name: "shop", ...at };
const address = (name: string) => ({ ip: "10.0.0.1", host: `${name}-0.shop-instances.retail.svc` });
const credentials = { certificate: "c", key: "k", authority: "a" };
const bundle = { code: Buffer.from("agent"), sha256: "new" };

type GuardedClients = ReturnType<typeof withDisruptionGuard>;

const DISRUPTIONS: Readonly<Record<string, (clients: GuardedClients) => Promise<unknown>>> = {
  "the removal of shop-1": ({ kube }) => kube.delete(pod("shop-1")),
  "the removal of shop-2": ({ kube }) => kube.delete(claim("shop-2")),
  "the removal of shop-3": ({ kube }) => kube.delete(set("shop-3")),
  "the shutdown of pods": ({ kube }) => kube.patch(set("shop-1"), { spec: { replicas: 0 } }),
  "the change of spec.stopped": ({ kube }) => kube.patch(cluster, { spec: { stopped: true } }),
  "the switchover from shop-0": ({ agents }) =>
    agents.transfer(address("shop-0"), credentials, { reason: "test" }),
  "the agent update on shop-2": ({ agents }) => agents.upgradeAgent(address("shop-2"), credentials, bundle),
};

interface DisruptionFixture {
  readonly guard: DisruptionGuard;
  readonly clients: GuardedClients;
  readonly kube: FakeKube;
  readonly listCalls: () => readonly string[];
}

function createFixture(): DisruptionFixture {
  const [kube, agents, guard] = [new FakeKube(), new FakeAgents(), new DisruptionGuard()];
  for (const ref of [pod("shop-1"), claim("shop-2"), set("shop-1"), set("shop-3"), cluster])
    kube.put({ apiVersion: ref.apiVersion, kind: ref.kind, metadata: { name: ref.name, ...at } });
  return {
    guard,
    kube,
    clients: withDisruptionGuard({ kube, agents }, guard),
    listCalls: () => [...kube.calls, ...agents.requests],
  };
}

test.each(Object.keys(DISRUPTIONS))("rejects every other disruption after %s", async (act) => {
  const { guard, clients, listCalls } = createFixture();
  await DISRUPTIONS[act](clients);
  expect(guard.inProgress).toBe(act);
  const before = listCalls();
  for (const other of Object.keys(DISRUPTIONS).filter((one) => one !== act))
    await expect(DISRUPTIONS[other](clients), other).rejects.toThrow(SecondDisruptionError);
  expect(listCalls()).toEqual(before);
});

test("counts a failed request as a disruption, because it may have taken effect", async () => {
  const { guard, clients } = createFixture();
  const gone = { spec: { replicas: 0 } };
  await expect(clients.kube.patch(set("shop-9"), gone)).rejects.toThrow("not found");
  expect(guard.inProgress).toBe("the shutdown of pods");
});

test("allows another disruption after the API server has rejected the first", async () => {
  const { guard, clients, kube } = createFixture();
  kube.delete = () => Promise.reject(new KubeError(403, "delete pod", "a policy forbids it"));
  await expect(clients.kube.delete(pod("shop-1"))).rejects.toThrow("a policy forbids it");
  expect(guard.inProgress).toBeUndefined();
  await clients.agents.transfer(address("shop-0"), credentials, { reason: "test" });
  await expect(clients.kube.delete(pod("shop-1"))).rejects.toThrow(SecondDisruptionError);
});

test("still counts a volume deletion when the pod's deletion is rejected", async () => {
  const { guard, clients, kube } = createFixture();
  await clients.kube.delete(claim("shop-1"));
  kube.delete = () => Promise.reject(new KubeError(403, "delete pod", "a policy forbids it"));
  await expect(clients.kube.delete(pod("shop-1"))).rejects.toThrow("a policy forbids it");
  expect(guard.inProgress).toBe("the removal of shop-1");
});

test("counts removing one instance's objects, or stopping all pods, as one disruption", async () => {
  const one = createFixture();
  await one.clients.kube.delete(claim("shop-1"));
  await one.clients.kube.delete(pod("shop-1"));
  await one.clients.kube.delete(set("shop-1"));
  const all = createFixture();
  await all.clients.kube.patch(set("shop-1"), { spec: { replicas: 0 } });
  await all.clients.kube.patch(set("shop-3"), { spec: { replicas: 0 } });
});

test("does not count scaling up or deleting a Service as a disruption", async () => {
  const { guard, clients } = createFixture();
  await clients.kube.patch(set("shop-1"), { spec: { replicas: 1 } });
  await clients.kube.delete({ apiVersion: "v1", kind: "Service", name: "shop-old", ...at });
  expect(guard.inProgress).toBeUndefined();
});
