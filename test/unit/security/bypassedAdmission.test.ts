/**
 * If an invalid spec is stored while the webhooks are down, the controller runs the same validation, reports
 * the error in the status and leaves the existing resources unchanged.
 */
import { beforeEach, describe, expect, test, vi } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { formatValidationProblem, rejectField } from "../../../api/kinds/problem";
import { ClusterTestHarness } from "../../kit/controller/clusterHarness";
import { reviewClusterChange, validateCluster } from "../../../webhooks/mysqlcluster/validate";

let harness: ClusterTestHarness;
beforeEach(() => {
  harness = new ClusterTestHarness();
  harness.dependencies = {
    ...harness.dependencies,
    validate: (cluster, previous) => validateCluster(cluster, previous),
  };
});

const invalid: MySQLClusterSpec = { config: { log_bin: false } };

test("a new cluster with an invalid spec is Stalled with the admission error and gets no resources", async () => {
  await harness.createCluster(invalid);
  const stalled = harness.condition("Stalled");
  expect(stalled).toMatchObject({ status: "True", reason: "Refused" });
  expect(stalled.message).toContain("spec.config.log_bin");
  expect(harness.cluster().status?.phase).toBe("Failed");
  expect(harness.events("Refused")).toEqual([stalled.message]);
  expect([...harness.kube.objects.keys()].filter((key) => !/^(MySQLCluster|Event) /.test(key))).toEqual([]);
  await harness.reconcile();
  expect(harness.events("Refused")).toHaveLength(1);
});

test("a running cluster with an invalid spec is left unchanged and resumes after a revert", async () => {
  await harness.createReadyCluster();
  const untouched = () =>
    JSON.stringify([...harness.kube.objects].filter(([key]) => !/^(MySQLCluster|Event) /.test(key)));
  const before = untouched();
  const intents = [...harness.agents.intents.values()].flat().length;
  await harness.reconcileSpec({ ...invalid, instances: 5 });
  expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "Refused" });
  expect(harness.cluster().status?.phase).toBe("Ready");
  expect(harness.condition("Available").status).toBe("True");
  expect(harness.condition("Ready").status).toBe("False");
  expect(untouched()).toBe(before);
  expect([...harness.agents.intents.values()].flat()).toHaveLength(intents);
  harness.applySpec({});
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(harness.condition("Stalled").status).toBe("False");
});

test("a running cluster with an invalid spec still has its certificates renewed", async () => {
  await harness.createReadyCluster();
  const certificate = () => JSON.stringify(harness.kube.find("Secret retail/shop-agent"));
  const before = certificate();
  await harness.reconcileSpec({ ...invalid });
  expect(certificate()).toBe(before);
  harness.nowMs += 80 * 24 * 3_600_000;
  await harness.reconcile();
  expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "Refused" });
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
    JSON.stringify([...harness.kube.objects].filter(([key]) => !/^(MySQLCluster|Event) /.test(key)));

  test.each(changes)(
    "%s is rejected, and admission allows reverting it",
    async (_, before, after, expectedMessage) => {
      await harness.createReadyCluster(before);
      const kept = untouched();
      await harness.reconcileSpec(after);
      const stalled = harness.condition("Stalled");
      expect(stalled).toMatchObject({ status: "True", reason: "Refused" });
      expect(stalled.message).toContain(expectedMessage);
      await harness.reconcile(); // The generation has been observed by now.
      expect(harness.condition("Stalled")).toEqual(stalled);
      expect(untouched()).toBe(kept);
      expect(harness.cluster().status?.phase).toBe("Ready");
      const back = { ...harness.cluster(), spec: before };
      expect(
        reviewClusterChange(back, harness.cluster()).filter(({ severity }) => severity === "error"),
      ).toEqual([]);
      harness.applySpec(before);
      harness.simulateHealthyMembers();
      await harness.reconcile();
      expect(harness.condition("Stalled").status).toBe("False");
    },
  );

  test("a revert that introduces another error is rejected", async () => {
    await harness.createReadyCluster(large);
    await harness.reconcileSpec({ storage: { size: "5Gi", storageClass: "fast" } });
    const next = (spec: MySQLClusterSpec) =>
      reviewClusterChange({ ...harness.cluster(), spec }, harness.cluster())
        .filter(({ severity }) => severity === "error")
        .map(formatValidationProblem);
    expect(next({ ...large, config: { log_bin: false } })).toHaveLength(1);
    expect(next({ ...large, version: "9.7.99" }).join()).toContain("spec.version");
  });

  test("automatically expanded volumes do not block changes to other fields", async () => {
    const storage = { ...large.storage, autoGrow: { max: "100Gi" } };
    await harness.createReadyCluster({ storage });
    harness.agents.updateAllMembers({ disk: { totalBytes: 10 * 2 ** 30, freeBytes: 0 } });
    for (let run = 0; run < 8; run++) {
      await harness.reconcile();
      harness.expandVolumes();
      harness.syncStatefulSets();
    }
    await harness.reconcileSpec({ storage, config: { max_connections: 300 } });
    expect(harness.condition("Stalled").status).toBe("False");
  });

  test("valid changes and equivalent values are accepted", async () => {
    await harness.createReadyCluster({ ...large, version: "9.7", ...pool });
    const fewer = { storage: { ...large.storage, size: "10240Mi" }, version: "9.7.4", instances: 2 };
    harness.applySpec({ ...fewer, readReplicas: [{ name: "us", storage: { size: "1Gi" } }] });
    await harness.reconcile();
    expect(harness.condition("Stalled").status).toBe("False");
  });

  test("an allowed patch downgrade still requires an image", async () => {
    await harness.createReadyCluster({ version: "9.7.4" });
    await harness.reconcileSpec({ version: "9.7.3" });
    const allowed = { metadata: { annotations: { "porpoise.dev/allow": "downgrade" } } };
    await harness.kube.patch({ ...harness.cluster(), name: "shop", namespace: "retail" }, allowed);
    await harness.reconcile();
    expect(harness.condition("Stalled").message).toBe(
      "spec.version: is not a supported MySQL version; got 9.7.3. Supported versions: 9.7, 9.7.4.",
    );
    await harness.reconcileSpec({ version: "9.7.3", image: "corp/mysql:9.7.3" });
    expect(harness.condition("Stalled").status).toBe("False");
  });

  test("a custom image's tag is not compared with the version, and an accepted spec is not validated again", async () => {
    await harness.createReadyCluster({ image: "corp/mysql:9.8.0", version: "9.7.4" });
    await harness.reconcileSpec({ image: "corp/mysql:9.7.1", version: "9.7.3" });
    expect(harness.condition("Stalled").status).toBe("False");
    await harness.reconcileSpec({ image: "localhost/porpoise/mysql:9.7.5", version: "9.7.4" });
    harness.applySpec({ image: "localhost/porpoise/mysql:9.7.5", version: "9.7.4", instances: 5 });
    await harness.reconcile();
    expect(harness.condition("Stalled").status).toBe("False");
    // A rule added by a new release applies only to the next change.
    const validate = vi.fn(() => [rejectField(["spec"], "is refused from now on", { remedy: "Wait." })]);
    harness.dependencies = { ...harness.dependencies, validate };
    await harness.reconcile();
    expect([validate.mock.calls.length, harness.condition("Stalled").status]).toEqual([0, "False"]);
    harness.applySpec({ image: "localhost/porpoise/mysql:9.7.5", version: "9.7.4", instances: 3 });
    await harness.reconcile();
    expect([validate.mock.calls.length, harness.condition("Stalled").status]).toEqual([1, "True"]);
  });
});
