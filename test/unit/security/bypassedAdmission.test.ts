/**
 * If an invalid spec is stored while the webhooks are down, the controller runs the same validation, reports
 * the error in the status and leaves the existing resources unchanged.
 */
import { beforeEach, describe, expect, test, vi } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { formatValidationProblem, rejectField } from "../../../api/kinds/problem";
import { buildSampleCluster } from "../../kit/controller/fakes";
import { ClusterTestHarness } from "../../kit/controller/clusterHarness";
import { reviewClusterChange, validateCluster } from "../../../webhooks/mysqlcluster/validate";

let world: ClusterTestHarness;
beforeEach(() => {
  world = new ClusterTestHarness();
  world.ports = { ...world.ports, rules: (cluster, previous) => validateCluster(cluster, previous) };
});

const unsupported = { logs: { resources: { limits: { cpu: "1" } } } } as unknown as MySQLClusterSpec;

test("a new cluster with an invalid spec is Stalled with the admission error and gets no resources", async () => {
  world.kube.put(buildSampleCluster(unsupported));
  await world.run();
  const stalled = world.condition("Stalled");
  expect(stalled).toMatchObject({ status: "True", reason: "Refused" });
  expect(stalled.message).toContain("spec.logs.resources");
  expect(stalled.message).toContain("has no effect");
  expect(world.cluster().status?.phase).toBe("Failed");
  expect(world.events("Refused")).toEqual([stalled.message]);
  expect([...world.kube.objects.keys()].filter((key) => !/^(MySQLCluster|Event) /.test(key))).toEqual([]);
  await world.run();
  expect(world.events("Refused")).toHaveLength(1);
});

test("a running cluster with an invalid spec is left unchanged and resumes after a revert", async () => {
  await world.createReadyCluster();
  const untouched = () =>
    JSON.stringify([...world.kube.objects].filter(([key]) => !/^(MySQLCluster|Event) /.test(key)));
  const before = untouched();
  const intents = [...world.agents.intents.values()].flat().length;
  world.applySpec({ ...unsupported, instances: 5 });
  await world.run();
  expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "Refused" });
  expect(world.cluster().status?.phase).toBe("Ready");
  expect(world.condition("Available").status).toBe("True");
  expect(world.condition("Ready").status).toBe("False");
  expect(untouched()).toBe(before);
  expect([...world.agents.intents.values()].flat()).toHaveLength(intents);
  world.applySpec({});
  world.simulateHealthyMembers(["shop-0", "shop-1", "shop-2"]);
  await world.run();
  expect(world.condition("Stalled").status).toBe("False");
});

test("a running cluster with an invalid spec still has its certificates renewed", async () => {
  await world.createReadyCluster();
  const certificate = () => JSON.stringify(world.kube.find("Secret retail/shop-agent"));
  const before = certificate();
  world.applySpec({ ...unsupported });
  await world.run();
  expect(certificate()).toBe(before);
  world.nowMs += 80 * 24 * 3_600_000;
  await world.run();
  expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "Refused" });
  expect(certificate()).not.toBe(before);
});

describe("a change that bypassed admission is validated against the existing resources", () => {
  const large = { storage: { size: "10Gi", storageClass: "fast" } };
  const pool = { readReplicas: [{ name: "eu", storage: { size: "20Gi" } }] };
  const changes: readonly [string, MySQLClusterSpec, MySQLClusterSpec, string][] = [
    [
      "a smaller volume",
      large,
      { storage: { ...large.storage, size: "5Gi" } },
      "spec.storage.size: volumes cannot",
    ],
    [
      "a patch downgrade",
      { version: "9.7.4" },
      { version: "9.7.3" },
      "spec.version: cannot be downgraded; got 9.7.4 -> 9.7.3",
    ],
    [
      "a patch version without an image",
      {},
      { version: "9.7.99" },
      "spec.version: is not a supported MySQL version; got 9.7.99. Supported versions: 9.7, 9.7.4.",
    ],
    [
      "a pool's volume",
      pool,
      { readReplicas: [{ name: "eu", storage: { size: "10Gi" } }] },
      "got 20Gi -> 10Gi",
    ],
    [
      "setting lower_case_table_names",
      {},
      { config: { lower_case_table_names: 1 } },
      "spec.config.lower_case_table_names: cannot be changed after creation",
    ],
    [
      "removing lower_case_table_names",
      { config: { lower_case_table_names: "1" } },
      {},
      "spec.config.lower_case_table_names: cannot be changed after creation",
    ],
  ];
  const untouched = () =>
    JSON.stringify([...world.kube.objects].filter(([key]) => !/^(MySQLCluster|Event) /.test(key)));

  test.each(changes)("%s is rejected, and admission allows reverting it", async (_, before, after, says) => {
    await world.createReadyCluster(before);
    const kept = untouched();
    world.applySpec(after);
    await world.run();
    const stalled = world.condition("Stalled");
    expect(stalled).toMatchObject({ status: "True", reason: "Refused" });
    expect(stalled.message).toContain(says);
    await world.run(); // The generation has been observed by now.
    expect(world.condition("Stalled")).toEqual(stalled);
    expect(untouched()).toBe(kept);
    expect(world.cluster().status?.phase).toBe("Ready");
    const back = { ...world.cluster(), spec: before };
    expect(reviewClusterChange(back, world.cluster()).filter(({ severity }) => severity === "error")).toEqual(
      [],
    );
    world.applySpec(before);
    world.simulateHealthyMembers(["shop-0", "shop-1", "shop-2"]);
    await world.run();
    expect(world.condition("Stalled").status).toBe("False");
  });

  test("a revert that introduces another error is rejected", async () => {
    await world.createReadyCluster(large);
    world.applySpec({ storage: { size: "5Gi", storageClass: "fast" } });
    await world.run();
    const next = (spec: MySQLClusterSpec) =>
      reviewClusterChange({ ...world.cluster(), spec }, world.cluster())
        .filter(({ severity }) => severity === "error")
        .map(formatValidationProblem);
    expect(next({ ...large, config: { log_bin: false } })).toHaveLength(1);
    expect(next({ ...large, version: "9.7.99" }).join()).toContain("spec.version");
  });

  test("automatically expanded volumes do not block changes to other fields", async () => {
    const storage = { ...large.storage, autoGrow: { max: "100Gi" } };
    await world.createReadyCluster({ storage });
    for (const [name, member] of world.agents.members)
      world.agents.members.set(name, { ...member, disk: { totalBytes: 10 * 2 ** 30, freeBytes: 0 } });
    for (let run = 0; run < 8; run++) {
      await world.run();
      world.expandVolumes();
      world.syncStatefulSets();
    }
    world.applySpec({ storage, config: { max_connections: 300 } });
    await world.run();
    expect(world.condition("Stalled").status).toBe("False");
  });

  test("valid changes and equivalent values are accepted", async () => {
    await world.createReadyCluster({ ...large, version: "9.7", ...pool });
    const fewer = { storage: { ...large.storage, size: "10240Mi" }, version: "9.7.4", instances: 2 };
    world.applySpec({ ...fewer, readReplicas: [{ name: "us", storage: { size: "1Gi" } }] });
    await world.run();
    expect(world.condition("Stalled").status).toBe("False");
  });

  test("an allowed patch downgrade still requires an image", async () => {
    await world.createReadyCluster({ version: "9.7.4" });
    world.applySpec({ version: "9.7.3" });
    await world.run();
    const allowed = { metadata: { annotations: { "porpoise.dev/allow": "downgrade" } } };
    await world.kube.patch({ ...world.cluster(), name: "shop", namespace: "retail" }, allowed);
    await world.run();
    expect(world.condition("Stalled").message).toBe(
      "spec.version: is not a supported MySQL version; got 9.7.3. Supported versions: 9.7, 9.7.4.",
    );
    world.applySpec({ version: "9.7.3", image: "corp/mysql:9.7.3" });
    await world.run();
    expect(world.condition("Stalled").status).toBe("False");
  });

  test("a custom image's tag is not compared with the version, and an accepted spec is not validated again", async () => {
    await world.createReadyCluster({ image: "corp/mysql:9.8.0", version: "9.7.4" });
    world.applySpec({ image: "corp/mysql:9.7.1", version: "9.7.3" });
    await world.run();
    expect(world.condition("Stalled").status).toBe("False");
    world.applySpec({ image: "localhost/porpoise/mysql:9.7.5", version: "9.7.4" });
    await world.run();
    world.applySpec({ image: "localhost/porpoise/mysql:9.7.5", version: "9.7.4", instances: 5 });
    await world.run();
    expect(world.condition("Stalled").status).toBe("False");
    // A rule added by a new release applies only to the next change.
    const rules = vi.fn(() => [rejectField(["spec"], "is refused from now on", { remedy: "Wait." })]);
    world.ports = { ...world.ports, rules };
    await world.run();
    expect([rules.mock.calls.length, world.condition("Stalled").status]).toEqual([0, "False"]);
    world.applySpec({ image: "localhost/porpoise/mysql:9.7.5", version: "9.7.4", instances: 3 });
    await world.run();
    expect([rules.mock.calls.length, world.condition("Stalled").status]).toEqual([1, "True"]);
  });
});
