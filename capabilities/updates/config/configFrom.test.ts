/** Tests `spec.configFrom`, including files that change, contain invalid lines or are deleted. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { validateCluster } from "../../../webhooks/mysqlcluster/validate";

const SPEC: MySQLClusterSpec = {
  configFrom: [{ configMap: "tuning" }, { secret: "more", key: "my.cnf" }],
  config: { wait_timeout: 60 },
};

let w: ClusterTestHarness;
beforeEach(() => {
  w = new ClusterTestHarness();
  w.ports = { ...w.ports, rules: (cluster) => validateCluster(cluster) };
});

const put = (kind: string, name: string, data: object): void =>
  w.kube.put({ apiVersion: "v1", kind, metadata: { name, namespace: "retail" }, data } as KubeObject);
const putTuningConfigMap = (...lines: readonly string[]): void =>
  put("ConfigMap", "tuning", { "my.cnf": ["[mysqld]", ...lines].join("\r\n") });
const putOptionSecret = (text: string): void =>
  put("Secret", "more", { "my.cnf": Buffer.from(text).toString("base64"), other: "" });
const readSentOption = (option: string): unknown =>
  [...w.agents.intents.values()].map((intents) => intents.at(-1)?.onlineConfig?.[option])[0];
const effective = () => w.cluster().status?.effective;

async function ready(): Promise<void> {
  putTuningConfigMap("max_connections = 300", "wait_timeout = 10", "innodb-page-cleaners=2");
  putOptionSecret("sort_buffer_size=1M\nmax_connections=400");
  await w.createReadyCluster(SPEC);
}

test("later option files override earlier ones, and spec.config overrides all files", async () => {
  await ready();
  expect(effective()).toMatchObject({
    max_connections: "400",
    wait_timeout: "60",
    innodb_page_cleaners: "2",
    sort_buffer_size: "1M",
  });
  expect(w.condition("ConfigApplied")).toMatchObject({ status: "True" });
});

test("a change to an option file is applied online or by a rolling restart", async () => {
  await ready();
  putOptionSecret("max_connections=500");
  await w.run();
  expect(readSentOption("max_connections")).toBe("500");
  expect(w.listDeleteCalls("Pod")).toEqual([]);
  putTuningConfigMap("innodb-page-cleaners=4");
  await w.run();
  expect(w.listDeleteCalls("Pod")).toEqual(["delete Pod retail/shop-2-0"]);
});

test("invalid lines of an option file are ignored and reported, and the other lines are applied", async () => {
  put("ConfigMap", "tuning", {
    "my.cnf":
      "[client]\nport=3306\n[mysqld]\nport = 3306\nmax_conections=5\nmax_connections=lots\nsql_mode=ANSI\n",
  });
  putOptionSecret("general_log=1");
  await w.createReadyCluster(SPEC);
  expect(effective()).toMatchObject({ sql_mode: "ANSI", general_log: "1", max_connections: "100" });
  expect(w.condition("ConfigApplied")).toEqual({
    status: "False",
    reason: "Rejected",
    message:
      "Ignored in ConfigMap tuning, my.cnf: line 4: port is managed by Porpoise; got 3306. Remove it. line 5: max_conections unknown to MySQL 9.7.4. Use max_connections. line 6: max_connections must be 1 to 100000; got lots. Set a whole number.",
  });
  putTuningConfigMap("sql_mode=ANSI");
  await w.run();
  expect(w.condition("ConfigApplied")).toMatchObject({ status: "True" });
});

test("a new cluster waits for a missing option file, and a running cluster keeps the file's last options", async () => {
  w.kube.put(buildSampleCluster(SPEC));
  await w.run();
  expect(w.kube.all("StatefulSet")).toEqual([]);
  expect(w.condition("Stalled")).toMatchObject({
    status: "True",
    message:
      "spec.configFrom: ConfigMap tuning does not exist; Secret more does not exist. The cluster will be created once you add it.",
  });
  await ready();
  w.kube.objects.delete("ConfigMap retail/tuning");
  for (let i = 0; i < 3; i += 1) await w.run();
  expect(effective()).toMatchObject({ max_connections: "400", innodb_page_cleaners: "2" });
  expect(w.listDeleteCalls("Pod")).toEqual([]);
  expect(w.condition("ConfigApplied")).toMatchObject({
    reason: "Rejected",
    message:
      "ConfigMap tuning does not exist: the options that were last read remain in effect. Add it, or remove it from spec.configFrom.",
  });
  w.applySpec({ config: { wait_timeout: 60 } });
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  await w.run();
  expect(effective()).toMatchObject({ max_connections: "100", wait_timeout: "60" });
});

test("an option file cannot change lower_case_table_names after initialisation", async () => {
  putTuningConfigMap("lower_case_table_names=1");
  putOptionSecret("general_log=1");
  await w.createReadyCluster(SPEC);
  for (const lines of [["lower-case-table-names=0"], []]) {
    putTuningConfigMap(...lines);
    await w.run();
    expect(effective()).toMatchObject({ lower_case_table_names: "1" });
  }
});
