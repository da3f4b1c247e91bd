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

type Ports = ReturnType<typeof withDisruptionGuard>;

const DISRUPTIONS: Readonly<Record<string, (ports: Ports) => Promise<unknown>>> = {
  "the removal of shop-1": ({ kube }) => kube.delete(pod("shop-1")),
  "the removal of shop-2": ({ kube }) => kube.delete(claim("shop-2")),
  "the removal of shop-3": ({ kube }) => kube.delete(set("shop-3")),
  "the shutdown of pods": ({ kube }) => kube.patch(set("shop-1"), { spec: { replicas: 0 } }),
  "the change of spec.stopped": ({ kube }) => kube.patch(cluster, { spec: { stopped: true } }),
  "the switchover from shop-0": ({ agents }) =>
    agents.transfer(address("shop-0"), credentials, { reason: "test" }),
  "the agent update on shop-2": ({ agents }) => agents.upgradeAgent(address("shop-2"), credentials, bundle),
};

interface World {
  readonly turn: DisruptionGuard;
  readonly ports: Ports;
  readonly kube: FakeKube;
  readonly done: () => readonly string[];
}

function world(): World {
  const [kube, agents, turn] = [new FakeKube(), new FakeAgents(), new DisruptionGuard()];
  for (const ref of [pod("shop-1"), claim("shop-2"), set("shop-1"), set("shop-3"), cluster])
    kube.put({ apiVersion: ref.apiVersion, kind: ref.kind, metadata: { name: ref.name, ...at } });
  return {
    turn,
    kube,
    ports: withDisruptionGuard({ kube, agents }, turn),
    done: () => [...kube.calls, ...agents.asked],
  };
}

test.each(Object.keys(DISRUPTIONS))("rejects every other disruption after %s", async (act) => {
  const { turn, ports, done } = world();
  await DISRUPTIONS[act](ports);
  expect(turn.taken).toBe(act);
  const before = done();
  for (const other of Object.keys(DISRUPTIONS).filter((one) => one !== act))
    await expect(DISRUPTIONS[other](ports), other).rejects.toThrow(SecondDisruptionError);
  expect(done()).toEqual(before);
});

test("counts a failed request as a disruption, because it may have taken effect", async () => {
  const { turn, ports } = world();
  const gone = { spec: { replicas: 0 } };
  await expect(ports.kube.patch(set("shop-9"), gone)).rejects.toThrow("not found");
  expect(turn.taken).toBe("the shutdown of pods");
});

test("allows another disruption after the API server has rejected the first", async () => {
  const { turn, ports, kube } = world();
  kube.delete = () => Promise.reject(new KubeError(403, "delete pod", "a policy forbids it"));
  await expect(ports.kube.delete(pod("shop-1"))).rejects.toThrow("a policy forbids it");
  expect(turn.taken).toBeUndefined();
  await ports.agents.transfer(address("shop-0"), credentials, { reason: "test" });
  await expect(ports.kube.delete(pod("shop-1"))).rejects.toThrow(SecondDisruptionError);
});

test("still counts a volume deletion when the pod's deletion is rejected", async () => {
  const { turn, ports, kube } = world();
  await ports.kube.delete(claim("shop-1"));
  kube.delete = () => Promise.reject(new KubeError(403, "delete pod", "a policy forbids it"));
  await expect(ports.kube.delete(pod("shop-1"))).rejects.toThrow("a policy forbids it");
  expect(turn.taken).toBe("the removal of shop-1");
});

test("counts removing one instance's objects, or stopping all pods, as one disruption", async () => {
  const one = world();
  await one.ports.kube.delete(claim("shop-1"));
  await one.ports.kube.delete(pod("shop-1"));
  await one.ports.kube.delete(set("shop-1"));
  const all = world();
  await all.ports.kube.patch(set("shop-1"), { spec: { replicas: 0 } });
  await all.ports.kube.patch(set("shop-3"), { spec: { replicas: 0 } });
});

test("does not count scaling up or deleting a Service as a disruption", async () => {
  const { turn, ports } = world();
  await ports.kube.patch(set("shop-1"), { spec: { replicas: 1 } });
  await ports.kube.delete({ apiVersion: "v1", kind: "Service", name: "shop-old", ...at });
  expect(turn.taken).toBeUndefined();
});
