/**
 * Settings from earlier releases or from Secrets that cannot be applied are reported in ConfigApplied, and do
 * not block the cluster.
 */
import { beforeEach, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatProblem } from "../../api/kinds/problem";
import { validateConfig } from "../../webhooks/mysqlcluster/config";
import { shop } from "../../webhooks/mysqlcluster/sample";
import { VOTERS, PlayedCluster } from "../../testkit/controller/playedCluster";

let w: PlayedCluster;
beforeEach(() => {
  w = new PlayedCluster();
});

const OLD: MySQLClusterSpec = { config: { replica_exec_mode: "IDEMPOTENT", max_connections: 77 } };

test("a newly reserved option is reported on an existing cluster and rejected on a new one", async () => {
  await w.ready(OLD);
  expect(w.condition("ConfigApplied")).toEqual({
    status: "False",
    reason: "Rejected",
    message:
      "Ignored in spec.config: replica_exec_mode is managed by Porpoise: a replica must not skip rows that differ. Remove this option.",
  });
  expect([w.condition("Ready").status, w.condition("Stalled").status]).toEqual(["True", "False"]);
  expect(w.events("Refused")).toHaveLength(1);
  const said = (next: MySQLClusterSpec, previous?: ReturnType<typeof shop>): string[] =>
    validateConfig({ next: shop(next), ...(previous && { previous }), facts: {} }).map(formatProblem);
  expect(said(OLD)).toEqual([
    "spec.config.replica_exec_mode: is managed by Porpoise: a replica must not skip rows that differ; got IDEMPOTENT. Remove it.",
  ]);
  const taken = shop(OLD, { metadata: { generation: 1 }, status: { observedGeneration: 1 } });
  expect(said({ ...OLD, instances: 5 }, taken)).toEqual([]);
});

test("removing a reserved option restarts no instance", async () => {
  await w.ready(OLD);
  w.change({ config: { max_connections: 77 } });
  w.serve(VOTERS);
  await w.run();
  expect(w.condition("ConfigApplied")).toMatchObject({ status: "True" });
  expect(w.deleted("Pod")).toEqual([]);
});

test("reports a removed option that an older agent cannot reset, with the remedy", async () => {
  await w.ready({ config: { wait_timeout: 60 } });
  w.change({});
  w.serve(VOTERS, { options: {} });
  await w.run();
  expect(w.condition("ConfigApplied")).toMatchObject({
    reason: "Rejected",
    message:
      "Removed options are still in effect because agents from an older release cannot reset them: wait_timeout on shop-0. Set spec.update.agent: now, or restart the instances.",
  });
  w.serve(VOTERS, { options: { takesBack: true } });
  await w.run();
  expect(w.condition("ConfigApplied")).toMatchObject({ status: "True" });
  expect(w.deleted("Pod")).toEqual([]);
});

test("reports a conflict between rootAccess: remote and an existing root account, with the remedy", async () => {
  await w.ready({ rootAccess: "remote" });
  const told = [...w.agents.intents.values()].map((intents) => intents.at(-1)?.remoteRoot);
  expect(new Set(told)).toEqual(new Set([true]));
  w.serve(VOTERS, { isRootTaken: true });
  await w.run();
  expect(w.condition("ConfigApplied")).toMatchObject({
    reason: "Rejected",
    message: expect.stringMatching(/root@'%'.*left unchanged.*rootAccess: local/),
  });
});

test("reports a reserved name in a Secret by Secret and key, without revealing the value", async () => {
  await w.ready();
  w.serve(VOTERS, { reservedNames: ["app/database", "s3cret"] });
  await w.run();
  expect(w.condition("ConfigApplied")).toEqual({
    status: "False",
    reason: "Rejected",
    message:
      "A name in Secret shop-app (database) is reserved for MySQL or Porpoise, so the account or database was not created. Choose a different name.",
  });
  expect(w.events("Refused")).toHaveLength(1);
  expect(w.condition("Ready").status).toBe("True");
});
