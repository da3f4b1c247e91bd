import { expect, test } from "vitest";
import { computePodRequests, findCapacityProblem, parseCpuAndMemory, subtractCapacity } from "./capacity";

const nodes = (...sizes) =>
  new Map(sizes.map(([cpu, memory], i) => [`n${i}`, parseCpuAndMemory({ cpu, memory })]));

test("fits one node of 2 CPUs and 4 GiB beside the kernel and a control plane", () => {
  const allocatable = parseCpuAndMemory({ cpu: "2", memory: "3700Mi" });
  const free = subtractCapacity(allocatable, parseCpuAndMemory({ cpu: "950m", memory: "290Mi" }));
  expect(findCapacityProblem(new Map([["only", free]]), false)).toBeUndefined();
});

test("names what is requested and what is free", () => {
  const problem = findCapacityProblem(nodes(["400m", "8Gi"]), false);
  expect(problem).toContain("requests 550m CPU and 3008Mi of memory in total");
  expect(problem).toContain("Node n0 has 400m CPU and 8192Mi of memory free.");
});

test("does not count the operator's pods again when it is installed", () => {
  expect(findCapacityProblem(nodes(["400m", "2432Mi"]), true)).toBeUndefined();
});

test("rejects nodes that have enough memory only in total", () => {
  expect(findCapacityProblem(nodes(["2", "1500Mi"], ["2", "1500Mi"]), true)).toContain(
    "too little free capacity",
  );
});

test("adds sidecars to a pod's requests, and takes an init container's if they are larger", () => {
  const container = (cpu, memory, more = {}) => ({
    name: "c",
    resources: { requests: { cpu, memory } },
    ...more,
  });
  const spec = {
    containers: [container("100m", "100Mi"), { name: "c" }],
    initContainers: [container("50m", "50Mi", { restartPolicy: "Always" }), container("10m", "1Gi")],
  };
  expect(computePodRequests(spec)).toEqual({ milliCpu: 150, memoryMiB: 1024 });
});
